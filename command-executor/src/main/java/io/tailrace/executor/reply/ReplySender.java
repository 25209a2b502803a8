package io.tailrace.executor.reply;

import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a task's reply to the router and settles the task's offset once Kafka acknowledges it. Thread-safe.
 *
 * <p>A reply about a waiting or dead row can become stale. A stalled process may lose its partition unnoticed; the next
 * owner replies, an operator replays the dead row, and it completes. The late reply would then make it a dead letter
 * again. So a reply older than a quarter of the session timeout is dropped and the row is claimed again. That age plus
 * the timeouts of {@link ReplyProducer} does not exceed the session timeout.
 */
public final class ReplySender {

    private static final Logger LOG = LoggerFactory.getLogger(ReplySender.class);

    /** The maximum age of an unsent reply is the session timeout divided by this. */
    private static final int MAX_AGE_DIVISOR = 4;

    private final ReplyProducer producer;
    private final DeadLetterAckRecorder ackRecorder;
    private final ExecutorMetrics metrics;
    private final long maxAgeNanos;

    /** The caller remains responsible for closing the producer and the recorder. */
    public ReplySender(
            ReplyProducer producer,
            DeadLetterAckRecorder ackRecorder,
            ExecutorMetrics metrics,
            Duration sessionTimeout) {
        this.producer = producer;
        this.ackRecorder = ackRecorder;
        this.metrics = metrics;
        this.maxAgeNanos = sessionTimeout.toNanos() / MAX_AGE_DIVISOR;
    }

    /**
     * Sends a reply that cannot become stale. If sending fails, the task is resubmitted and its claim rebuilds the
     * reply.
     */
    public void send(RowTask task, ExecutorReply reply) {
        producer.send(reply, task::settle, task::resubmit);
    }

    /**
     * Like {@link #send(RowTask, ExecutorReply)}, for a reply that can become stale.
     *
     * @param asOfNanos a {@link System#nanoTime} taken before the row's transaction ended
     */
    public void send(RowTask task, ExecutorReply reply, long asOfNanos) {
        if (checkFreshOrResubmit(task, asOfNanos)) {
            send(task, reply);
        }
    }

    /** Like {@link #send(RowTask, ExecutorReply, long)}, and also records the acknowledgement on the dead row. */
    public void sendDead(RowTask task, ExecutorReply reply, int revision, long asOfNanos) {
        if (reply.kind() != RecordKind.DEAD) {
            throw new IllegalArgumentException(
                    "a reply of kind " + reply.kind() + " was passed where DEAD is required");
        }
        if (checkFreshOrResubmit(task, asOfNanos)) {
            producer.send(
                    reply,
                    () -> {
                        ackRecorder.onAcknowledged(task.record().row().id(), revision);
                        task.settle();
                    },
                    task::resubmit);
        }
    }

    /**
     * Returns true if the reply may be sent. Otherwise resubmits the task, or leaves it to the next owner of a revoked
     * partition.
     */
    private boolean checkFreshOrResubmit(RowTask task, long asOfNanos) {
        if (System.nanoTime() - asOfNanos <= maxAgeNanos && !task.isRevoked()) {
            return true;
        }
        LOG.debug("Dropping a possibly stale reply; the row will be claimed again: {}", task.record());
        metrics.recordOutdatedReply();
        task.resubmit();
        return false;
    }
}
