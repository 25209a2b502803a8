package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.limit.Admission;
import io.tailrace.executor.limit.Limits;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ReplySender;
import io.tailrace.executor.scrub.RowScrubber;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The collaborators shared by all workers of one channel.
 *
 * @param pool supplies connections with autocommit off
 * @param peers null for a subscription, whose events are never forwarded
 * @param database pauses the workers during a database outage
 */
public record WorkerContext(
        Channel channel,
        HikariDataSource pool,
        @Nullable PeerDiscovery peers,
        RawPayloadLoader payloads,
        RowScrubber scrubber,
        DatabaseMonitor database,
        PauseManager pauses,
        Limits limits,
        ReplySender replies,
        OutcomeLog log,
        ExecutorMetrics metrics) {

    /** Asks the limits about a row, unless it only has an outcome to stamp. */
    Admission admit(RowTask task) {
        boolean mayRun = (!task.hasAttachment() || ClaimState.of(task).phase() instanceof ClaimState.Due)
                && !task.record().row().rejected();
        return mayRun ? limits.admit(task) : limits.exempt(task);
    }

    /**
     * Tells the circuit breaker of an unsuccessful run. Returns the decision to apply: a probe whose dependency is still
     * unavailable is paused again.
     */
    RowDecision reportToBreaker(Claim claim, boolean probe, HandlerOutcome outcome, RowDecision decision) {
        ErrorDetails error = decision.errorDetails();
        String key = Objects.requireNonNullElseGet(claim.requireRow().orderingKey(), claim.id()::toString);
        if (decision instanceof RowDecision.Wait wait
                && wait.outcome() == ExecutorMetrics.Outcome.UNAVAILABLE
                && error != null) {
            Duration retryAfter =
                    Duration.ofMillis(wait.retryTime().waitMillis().orElse(0));
            pauses.onUnavailable(claim, key, error.message(), retryAfter, probe);
            return probe ? new RowDecision.Pause(claim.name(), error) : decision;
        }
        if (outcome.isTimeout() && error != null) {
            // The attempt stays used, also by a probe: the row itself may be what takes too long. So may its tenant,
            // which
            // must not pause the name for the others.
            String tenant = claim.requireRow().origin().tenantId();
            pauses.onUnavailable(
                    claim,
                    Objects.requireNonNullElse(tenant, key),
                    error.message(),
                    PauseManager.FAILED_PROBE_DELAY,
                    probe);
        } else if (!(decision instanceof RowDecision.ClaimAgain)) {
            pauses.onResult(claim, probe, false);
        }
        return decision;
    }
}
