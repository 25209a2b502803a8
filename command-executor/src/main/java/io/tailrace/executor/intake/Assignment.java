package io.tailrace.executor.intake;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/**
 * The state of one partition while it is assigned to this consumer.
 *
 * <p>A reassigned partition gets a new instance, so tasks of the old assignment cannot advance its offset. The suspect
 * fields are guarded by the lock of {@link KeyQueues}.
 */
final class Assignment {

    private static final long A_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final TopicPartition partition;
    private final Watermark watermark;

    /** Poll times, oldest first, for the age of the oldest unsettled record. Consumer thread only. */
    private final Deque<Batch> batches = new ArrayDeque<>();

    private volatile boolean revoked;
    private int suspects;
    private boolean suspected;

    Assignment(TopicPartition partition, Watermark watermark) {
        this.partition = partition;
        this.watermark = watermark;
    }

    TopicPartition partition() {
        return partition;
    }

    Watermark watermark() {
        return watermark;
    }

    boolean isRevoked() {
        return revoked;
    }

    void revoke() {
        revoked = true;
    }

    /** Returns how many more rows run in isolation because they may have crashed the previous owner. */
    int suspects() {
        return suspects;
    }

    void suspects(int rows) {
        suspects = rows;
    }

    /** Records that a crash suspect starts, and returns true for the first one. */
    boolean isFirstSuspect() {
        boolean first = !suspected;
        suspected = true;
        return first;
    }

    /**
     * Records the time of a poll that starts at this offset. Keeps about one entry per second, since a row may run for
     * days.
     */
    void read(long offset) {
        long now = System.nanoTime();
        Batch last = batches.pollLast();
        if (last != null) {
            Batch before = batches.peekLast();
            if (before == null || now - before.nanos >= A_SECOND) {
                batches.addLast(last);
            }
        }
        batches.addLast(new Batch(offset, now));
    }

    int batches() {
        return batches.size();
    }

    /** Returns the {@link System#nanoTime} at which the oldest unsettled record was polled, if there is one. */
    OptionalLong oldestOpen() {
        if (watermark.open() == 0) {
            batches.clear();
            return OptionalLong.empty();
        }
        long position = watermark.position();
        Batch oldest = batches.pollFirst();
        for (Batch next = batches.peekFirst(); next != null && next.offset <= position; next = batches.peekFirst()) {
            oldest = batches.pollFirst();
        }
        if (oldest == null) {
            return OptionalLong.empty();
        }
        batches.addFirst(oldest);
        return OptionalLong.of(oldest.nanos);
    }

    private record Batch(long offset, long nanos) {}
}
