package io.tailrace.executor.queue;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Shares a heap budget for queued rows among all partitions that this process consumes.
 *
 * <p>Most of it goes to the partitions that have a backlog, because the rows behind a backlog run only once it is read.
 * The rest is reserved in equal parts, so a full partition cannot stall the others. Thread-safe.
 */
public final class QueueMemoryBudget {

    /** A quarter of the heap. The rest is for Kafka's buffers, running payloads and handlers. */
    public static final QueueMemoryBudget PROCESS_WIDE =
            new QueueMemoryBudget(Runtime.getRuntime().maxMemory() / 4);

    /** More than one key may take of an equal share, so that a slow key cannot fill the reserve. */
    private static final int RESERVE_DIVISOR = 4;

    private final long totalBytes;
    private final Map<PartitionAssignment, Long> used = new HashMap<>();
    private long usedBytes;
    private volatile int partitions;

    QueueMemoryBudget(long totalBytes) {
        this.totalBytes = totalBytes;
    }

    /** Records what a partition has queued, and returns whether it may read more. It counts until it is removed. */
    public boolean update(PartitionAssignment partition) {
        long bytes = partition.offsetTracker().queuedBytes();
        synchronized (this) {
            usedBytes += bytes - Objects.requireNonNullElse(used.put(partition, bytes), 0L);
            partitions = used.size();
            long reserve = totalBytes / RESERVE_DIVISOR;
            return usedBytes < totalBytes - reserve || bytes <= reserve / partitions;
        }
    }

    public synchronized void remove(PartitionAssignment partition) {
        usedBytes -= Objects.requireNonNullElse(used.remove(partition), 0L);
        partitions = used.size();
    }

    /** An equal share of the whole budget. */
    public long bytesPerPartition() {
        return totalBytes / Math.max(1, partitions);
    }
}
