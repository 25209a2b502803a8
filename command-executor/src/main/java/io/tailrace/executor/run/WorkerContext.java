package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowDecision.ClaimAgain;
import io.tailrace.executor.claim.RowDecision.Complete;
import io.tailrace.executor.claim.RowDecision.Forward;
import io.tailrace.executor.claim.RowDecision.MarkDead;
import io.tailrace.executor.claim.RowDecision.Pause;
import io.tailrace.executor.claim.RowDecision.Readmit;
import io.tailrace.executor.claim.RowDecision.Report;
import io.tailrace.executor.claim.RowDecision.RunHandler;
import io.tailrace.executor.claim.RowDecision.Wait;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.limit.Admission;
import io.tailrace.executor.limit.Limits;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.BreakerPauses;
import io.tailrace.executor.pause.FailureKind;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ReplySender;
import io.tailrace.executor.scrub.RowScrubber;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The collaborators shared by all workers of one channel.
 *
 * @param pool supplies connections with autocommit off
 * @param database pauses the workers during a database outage
 */
public record WorkerContext(
        Channel channel,
        HikariDataSource pool,
        PeerDiscovery peers,
        PayloadLoader payloads,
        RowScrubber scrubber,
        DatabaseMonitor database,
        PauseManager pauses,
        Limits limits,
        ReplySender replies,
        OutcomeLog log,
        ExecutorMetrics metrics) {

    /** Asks the limits about a row, unless it only has an outcome to stamp. */
    Admission admit(RowTask task) {
        boolean mayRun = (!task.hasAttachment() || ClaimState.of(task).isDue())
                && !task.record().row().rejected();
        return mayRun ? limits.admit(task) : limits.exempt(task);
    }

    /** Records how late the handler of a claimed row starts. */
    void recordStart(RowTask task, Claim claim) {
        long lagMillis = claim.requireRow().lagMillis();
        long now = channel.clock().millis();
        metrics.recordDueLag(claim.name(), lagMillis, now - task.record().dueSince(now, lagMillis));
    }

    /** See {@link PauseManager#isKnownToRun}. */
    boolean isKnownToRun(RowTask task) {
        return pauses.isKnownToRun(task.flow().name(), task.flow().tenant());
    }

    /**
     * Tells the circuit breakers of an unsuccessful run. Returns the decision to apply: a trial or probe whose dependency
     * is still unavailable waits until its breaker closes.
     */
    RowDecision reportToBreaker(Claim claim, @Nullable String probed, HandlerOutcome outcome, RowDecision decision) {
        ErrorDetails error = decision.errorDetails();
        String reason = error == null ? "" : error.message();
        return switch (decision) {
            case Wait wait
            when wait.outcome() == ExecutorMetrics.Outcome.UNAVAILABLE -> {
                Duration retryAfter =
                        Duration.ofMillis(wait.retryTime().waitMillis().orElse(0));
                yield pauses.breakers()
                        .onFailure(claim, probed, FailureKind.UNAVAILABLE, reason, retryAfter)
                        .<RowDecision>map(hold -> new Pause(hold, error))
                        .orElse(decision);
            }
            case Wait wait
            when wait.outcome() == ExecutorMetrics.Outcome.SNOOZED -> {
                // A snooze says that nothing is wrong, and may be the only answer that a polling handler can give at
                // first.
                pauses.breakers().onSuccess(claim);
                yield decision;
            }
            case ClaimAgain _ -> decision;
            case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _ -> {
                FailureKind kind = outcome.isTimeout() ? FailureKind.TIMEOUT : FailureKind.ORDINARY;
                var _ = pauses.breakers().onFailure(claim, probed, kind, reason, BreakerPauses.FAILED_PROBE_DELAY);
                yield decision;
            }
        };
    }
}
