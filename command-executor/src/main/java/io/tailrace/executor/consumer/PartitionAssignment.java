package io.tailrace.executor.consumer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/**
 * The state of one partition while it is assigned to this consumer.
 *
 * <p>A reassigned partition gets a new instance, so tasks of the old assignment cannot advance its offset. The suspect
 * fields are guarded by the lock of {@link KeyedWorkerPool}.
 */
final class PartitionAssignment {

    private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TopicPartition partition;
    private final OffsetTracker offsetTracker;

    /** Poll times, oldest first, for the age of the oldest unsettled record. Consumer thread only. */
    private final Deque<PolledBatch> batches = new ArrayDeque<>();

    private volatile boolean revoked;
    private int suspects;
    private boolean suspectStarted;

    /** How many more submitted rows are excluded from shared transactions. */
    int unsharedRows;

    PartitionAssignment(TopicPartition partition, OffsetTracker offsetTracker) {
        this.partition = partition;
        this.offsetTracker = offsetTracker;
    }

    TopicPartition partition() {
        return partition;
    }

    OffsetTracker offsetTracker() {
        return offsetTracker;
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
    boolean markSuspectStarted() {
        boolean first = !suspectStarted;
        suspectStarted = true;
        return first;
    }

    /**
     * Records the time of a poll that starts at this offset. Keeps about one entry per second, since a row may run for
     * days.
     */
    void recordPoll(long offset) {
        long now = System.nanoTime();
        PolledBatch last = batches.pollLast();
        if (last != null) {
            PolledBatch previous = batches.peekLast();
            if (previous == null || now - previous.nanos >= SAMPLE_INTERVAL_NANOS) {
                batches.addLast(last);
            }
        }
        batches.addLast(new PolledBatch(offset, now));
    }

    int batchCount() {
        return batches.size();
    }

    /** Returns the {@link System#nanoTime} at which the oldest unsettled record was polled, if there is one. */
    OptionalLong oldestUnsettledNanos() {
        if (offsetTracker.unsettledCount() == 0) {
            batches.clear();
            return OptionalLong.empty();
        }
        long position = offsetTracker.commitOffset();
        PolledBatch oldest = batches.pollFirst();
        for (PolledBatch next = batches.peekFirst();
                next != null && next.offset <= position;
                next = batches.peekFirst()) {
            oldest = batches.pollFirst();
        }
        if (oldest == null) {
            return OptionalLong.empty();
        }
        batches.addFirst(oldest);
        return OptionalLong.of(oldest.nanos);
    }

    private record PolledBatch(long offset, long nanos) {}
}
