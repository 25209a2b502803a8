package io.tailrace.executor.run;

import io.tailrace.contract.OneLine;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the committed outcome of each row to the log, the metrics and the health check. Thread-safe. */
final class OutcomeLog {

    private static final Logger LOG = LoggerFactory.getLogger(OutcomeLog.class);

    private final Channel channel;
    private final Unavailability unavailability;

    OutcomeLog(Channel channel) {
        this.channel = channel;
        this.unavailability = new Unavailability(channel.metrics(), System::nanoTime);
    }

    void completed(Claim claim) {
        unavailability.over(claim.id());
        channel.grants().completed(claim.id(), claim.name());
        count(claim.name(), Outcome.COMPLETED);
    }

    void gone(Task task, Claim claim) {
        count(task.record().name(), Outcome.ROW_GONE);
        LOG.warn("Command has no row, its transaction is {}: {}", claim.detail(), task.record());
    }

    void stamped(CommandRow row, Stamp stamp, Decision decision, boolean stopsKey) {
        ErrorTrail trail = decision.trail();
        channel.grants().waits(stamp.id(), row.name(), trail);
        count(row.name(), decision.outcome());
        if (decision.outcome() == Outcome.UNAVAILABLE && trail != null) {
            unavailability.again(stamp.id(), row.name(), Duration.ofMillis(stamp.waitMillis()), trail.message());
        } else {
            unavailability.over(stamp.id());
        }
        String noun = channel.handling().noun();
        if (decision instanceof Decision.Die die) {
            channel.metrics().attempted(label(row.name()), die.used());
            LOG.warn(
                    "{} is dead{}: {} reason={} attempts={} error={}",
                    noun,
                    stopsKey ? ", and its key stops" : "",
                    describe(row, stamp),
                    die.reason(),
                    stamp.attempts(),
                    OneLine.of(die.trail().errorClass()));
        } else if (decision instanceof Decision.Wait wait) {
            channel.metrics().attempted(label(row.name()), wait.used());
            if (wait.used() > 0 && trail != null) {
                LOG.info(
                        "{} failed and will be retried: {} attempt={} waitMs={} error={}; see last_error of its row",
                        noun,
                        describe(row, stamp),
                        stamp.attempts(),
                        stamp.waitMillis(),
                        OneLine.of(trail.errorClass()));
            }
        }
    }

    void count(String name, Outcome outcome) {
        channel.metrics().settled(label(name), outcome);
    }

    private String label(String name) {
        return channel.handling().knows(name) ? name : ExecutorMetrics.NO_HANDLER;
    }

    private static String describe(CommandRow row, Stamp stamp) {
        return "rowId=" + stamp.id() + " key=" + OneLine.of(row.orderingKey()) + " name=" + OneLine.of(row.name());
    }
}
