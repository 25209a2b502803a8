package io.tailrace.executor.run;

import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.claim.Until;
import io.tailrace.executor.hold.Gate;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.intake.Work.Turn;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import io.tailrace.executor.settle.Answers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.apache.kafka.common.TopicPartition;

/** Settles a claimed row that has no handler in this executor. Thread-safe. */
record MissingHandlers(Stamper stamper, Gate names) {

    private static final Decision TAKE_PLACE = new Decision.Wait(0, Until.after(Duration.ZERO), null, Outcome.SNOOZED);

    private static final Decision AWAIT_PEER = new Decision.Wait(
            0,
            Until.after(Duration.ofSeconds(1)),
            ErrorTrail.of(
                    "HandlerElsewhere",
                    "no partition is known of the executors that may have its handler; if this lasts, run fewer executors"),
            Outcome.UNAVAILABLE);

    /**
     * Forwards a command to an executor with other handlers. The command first gets a place and goes through its lane: then the
     * order guard blocks its key, and the router dispatches it again if no executor answers.
     */
    Step forward(Connection connection, Turn turn, Claim claim, Peers.Target target) throws SQLException {
        Task head = turn.head();
        if (!head.record().released() || claim.theRow().progress().place() == null) {
            return stamper.conclude(connection, turn, claim, TAKE_PLACE);
        }
        TopicPartition partition = target.partition();
        if (partition == null) {
            return stamper.conclude(connection, turn, claim, AWAIT_PEER);
        }
        connection.rollback();
        return Step.finished(
                head,
                () -> stamper.replies().send(head, Answers.forwarded(head.record(), partition, target.forwardedBy())));
    }

    /**
     * No executor is left to try.
     *
     * @param wait whether the row waits for a deployment that brings its handler
     */
    Step conclude(Connection connection, Turn turn, Claim claim, Decisions.Facts facts, boolean wait)
            throws SQLException {
        CommandRow row = claim.theRow();
        stamper.metrics().handlerMissing();
        if (claim.request().event() != null && !wait) {
            return stamper.conclude(connection, turn, claim, Decisions.missingForEvent(facts));
        }
        Decision missing = Decisions.missing(row, wait, names.whyNot(row.name()));
        if (missing instanceof Decision.Hold) {
            // With the stamp or not at all.
            names.missing(connection, row.name());
        }
        return stamper.conclude(connection, turn, claim, missing);
    }
}
