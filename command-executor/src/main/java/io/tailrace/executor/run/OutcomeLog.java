package io.tailrace.executor.run;

import io.tailrace.contract.Health;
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
public final class OutcomeLog {

    private static final Logger LOG = LoggerFactory.getLogger(OutcomeLog.class);

    private final ChannelHandlers handlers;
    private final ExecutorMetrics metrics;
    private final MissingGrants grants = new MissingGrants();
    private final UnavailabilityTracker unavailableRows;

    public OutcomeLog(ChannelHandlers handlers, ExecutorMetrics metrics) {
        this.handlers = handlers;
        this.metrics = metrics;
        this.unavailableRows = new UnavailabilityTracker(metrics, System::nanoTime);
    }

    public Health health() {
        return grants.health();
    }

    void completed(Claim claim) {
        unavailableRows.clear(claim.id());
        grants.onCompleted(claim.id(), claim.name());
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
        ErrorDetails errorDetails = decision.errorDetails();
        grants.onWaiting(stamp.id(), row.name(), errorDetails);
        count(row.name(), decision.outcome());
        if (decision.outcome() == Outcome.UNAVAILABLE && errorDetails != null) {
            unavailableRows.record(
                    stamp.id(), row.name(), Duration.ofMillis(stamp.waitMillis()), errorDetails.message());
        } else {
            unavailableRows.clear(stamp.id());
        }
        String subject = handlers.isCommands() ? "Command" : "Event of " + handlers.channel();
        if (decision instanceof RowDecision.MarkDead dead) {
            metrics.recordAttempts(label(row.name()), dead.attemptsUsed());
            LOG.warn(
                    "{} is dead{}: {} reason={} attempts={} error={}",
                    subject,
                    stopsKey ? ", and its key stops" : "",
                    describe(row, stamp),
                    dead.reason(),
                    stamp.attempts(),
                    SafeText.of(dead.errorDetails().errorClass()));
        } else if (decision instanceof RowDecision.Wait wait) {
            metrics.recordAttempts(label(row.name()), wait.attemptsUsed());
            if (wait.attemptsUsed() > 0 && errorDetails != null) {
                LOG.info(
                        "{} failed and will be retried: {} attempt={} waitMs={} error={}; see last_error of its row",
                        subject,
                        describe(row, stamp),
                        stamp.attempts(),
                        stamp.waitMillis(),
                        SafeText.of(errorDetails.errorClass()));
            }
        }
    }

    void count(String name, Outcome outcome) {
        metrics.recordOutcome(label(name), outcome);
    }

    private String label(String name) {
        return handlers.hasHandler(name) ? name : ExecutorMetrics.NO_HANDLER;
    }

    private static String describe(ClaimedRow row, Stamp stamp) {
        return "rowId=" + stamp.id() + " key=" + SafeText.of(row.orderingKey()) + " name=" + SafeText.of(row.name());
    }
}
