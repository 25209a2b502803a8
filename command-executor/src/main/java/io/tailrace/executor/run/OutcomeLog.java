package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the committed outcome of each row to the log, the metrics and the health check. Thread-safe. */
final class OutcomeLog {

    private static final Logger LOG = LoggerFactory.getLogger(OutcomeLog.class);

    private final WorkerContext channel;
    private final UnavailabilityTracker unavailableRows;

    OutcomeLog(WorkerContext channel) {
        this.channel = channel;
        this.unavailableRows = new UnavailabilityTracker(channel.metrics(), System::nanoTime);
    }

    void completed(Claim claim) {
        unavailableRows.clear(claim.id());
        channel.grants().onCompleted(claim.id(), claim.name());
        count(claim.name(), Outcome.COMPLETED);
    }

    void rowGone(RowTask task, Claim claim) {
        count(task.record().name(), Outcome.ROW_GONE);
        LOG.warn(
                "A due command is not in its table and becomes a dead letter; the inserting transaction is {}: {}",
                claim.detail(),
                task.record());
    }

    void stamped(ClaimedRow row, Stamp stamp, RowDecision decision, boolean stopsKey) {
        ErrorDetails trail = decision.trail();
        channel.grants().onWaiting(stamp.id(), row.name(), trail);
        count(row.name(), decision.outcome());
        if (decision.outcome() == Outcome.UNAVAILABLE && trail != null) {
            unavailableRows.record(stamp.id(), row.name(), Duration.ofMillis(stamp.waitMillis()), trail.message());
        } else {
            unavailableRows.clear(stamp.id());
        }
        String subject = channel.handling().logSubject();
        if (decision instanceof RowDecision.MarkDead dead) {
            channel.metrics().recordAttempts(label(row.name()), dead.attemptsUsed());
            LOG.warn(
                    "{} is dead{}: {} reason={} attempts={} error={}",
                    subject,
                    stopsKey ? ", and its key stops" : "",
                    describe(row, stamp),
                    dead.reason(),
                    stamp.attempts(),
                    SafeText.of(dead.trail().errorClass()));
        } else if (decision instanceof RowDecision.Wait wait) {
            channel.metrics().recordAttempts(label(row.name()), wait.attemptsUsed());
            if (wait.attemptsUsed() > 0 && trail != null) {
                LOG.info(
                        "{} failed and will be retried: {} attempt={} waitMs={} error={}; see last_error of its row",
                        subject,
                        describe(row, stamp),
                        stamp.attempts(),
                        stamp.waitMillis(),
                        SafeText.of(trail.errorClass()));
            }
        }
    }

    void count(String name, Outcome outcome) {
        channel.metrics().recordOutcome(label(name), outcome);
    }

    private String label(String name) {
        return channel.handling().hasHandler(name) ? name : ExecutorMetrics.NO_HANDLER;
    }

    private static String describe(ClaimedRow row, Stamp stamp) {
        return "rowId=" + stamp.id() + " key=" + SafeText.of(row.orderingKey()) + " name=" + SafeText.of(row.name());
    }
}
