package io.tailrace.executor.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;

/**
 * The state of one partition while it is assigned to this consumer.
 *
 * <p>A reassigned partition gets a new instance, so tasks of the old assignment cannot advance its offset.
 */
public final class PartitionAssignment {

    private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TopicPartition partition;
    private final OffsetTracker offsetTracker;

    /** Poll times, oldest first, for the age of the oldest unsettled record. Consumer thread only. */
    private final List<PolledBatch> batches = new ArrayList<>();

    private volatile boolean revoked;
    private volatile long endAtTakeover = -1;

    public PartitionAssignment(TopicPartition partition, OffsetTracker offsetTracker) {
        this.partition = partition;
        this.offsetTracker = offsetTracker;
    }

    public TopicPartition partition() {
        return partition;
    }

    public OffsetTracker offsetTracker() {
        return offsetTracker;
    }

    /** Notes the partition's end offset at the first call. */
    public void recordEnd(LongSupplier end) {
        if (endAtTakeover < 0) {
            endAtTakeover = end.getAsLong();
        }
    }

    /** Whether the previous owner may have read this offset. */
    boolean precedesTakeover(long offset) {
        return offset < endAtTakeover;
    }

    boolean isRevoked() {
        return revoked;
    }

    void revoke() {
        revoked = true;
    }

    /**
     * Records the time of a poll that starts at this offset. Keeps about one entry per second, since a row may run for
     * days.
     */
    public void recordPoll(long offset) {
        long now = System.nanoTime();
        int size = batches.size();
        if (size >= 2 && now - batches.get(size - 2).nanos < SAMPLE_INTERVAL_NANOS) {
            batches.remove(size - 1);
        }
        batches.add(new PolledBatch(offset, now));
    }

    int batchCount() {
        return batches.size();
    }

    /** Returns the {@link System#nanoTime} at which the oldest unsettled record was polled, if there is one. */
    public OptionalLong oldestUnsettledNanos() {
        if (offsetTracker.unsettledCount() == 0) {
            batches.clear();
            return OptionalLong.empty();
        }
        long position = offsetTracker.commitOffset();
        int oldest = 0;
        while (oldest + 1 < batches.size() && batches.get(oldest + 1).offset <= position) {
            oldest++;
        }
        batches.subList(0, oldest).clear();
        return batches.isEmpty() ? OptionalLong.empty() : OptionalLong.of(batches.getFirst().nanos);
    }

    private record PolledBatch(long offset, long nanos) {}
}
