package io.tailrace.executor.settle;

import io.tailrace.contract.record.Kind;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.metric.ExecutorMetrics;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a task's reply to the router and settles the task's offset once Kafka acknowledges it. Thread-safe.
 *
 * <p>A reply about a waiting or dead row can become stale. A stalled process may lose its partition unnoticed; the next
 * owner replies, an operator replays the dead row, and it completes. The late reply would then make it a dead letter
 * again. So a reply older than a quarter of the session timeout is dropped and the row is claimed again. That age plus
 * the timeouts of {@link AnswerWriter} does not exceed the session timeout.
 */
public final class Replies {

    private static final Logger LOG = LoggerFactory.getLogger(Replies.class);

    /** The maximum age of an unsent reply is the session timeout divided by this. */
    private static final int FRESH_PART = 4;

    private final AnswerWriter writer;
    private final Announcer announcer;
    private final ExecutorMetrics metrics;
    private final long freshNanos;

    /** The caller remains responsible for closing the producer and the recorder. */
    public Replies(AnswerWriter writer, Announcer announcer, ExecutorMetrics metrics, Duration session) {
        this.writer = writer;
        this.announcer = announcer;
        this.metrics = metrics;
        this.freshNanos = session.toNanos() / FRESH_PART;
    }

    /**
     * Sends a reply that cannot become stale. If sending fails, the task is resubmitted and its claim rebuilds the
     * reply.
     */
    public void send(Task task, Answer answer) {
        writer.send(answer, task::pass, task::comeAgain);
    }

    /**
     * Like {@link #send(Task, Answer)}, for a reply that can become stale.
     *
     * @param asOf a {@link System#nanoTime} taken before the row's transaction ended
     */
    public void send(Task task, Answer answer, long asOf) {
        if (isTrueStill(task, asOf)) {
            send(task, answer);
        }
    }

    /** Like {@link #send(Task, Answer, long)}, and also records the acknowledgement on the dead row. */
    public void sendDead(Task task, Answer answer, int turn, long asOf) {
        if (answer.kind() != Kind.DEAD) {
            throw new IllegalArgumentException(
                    "a reply of kind " + answer.kind() + " was passed where DEAD is required");
        }
        if (isTrueStill(task, asOf)) {
            writer.send(
                    answer,
                    () -> {
                        announcer.announced(task.record().row().id(), turn);
                        task.pass();
                    },
                    task::comeAgain);
        }
    }

    /**
     * Returns true if the reply may be sent. Otherwise resubmits the task, or leaves it to the next owner of a revoked
     * partition.
     */
    private boolean isTrueStill(Task task, long asOf) {
        if (System.nanoTime() - asOf <= freshNanos && !task.isRevoked()) {
            return true;
        }
        LOG.debug("Dropping a possibly stale reply; the row will be claimed again: {}", task.record());
        metrics.answerOutdated();
        task.comeAgain();
        return false;
    }
}
