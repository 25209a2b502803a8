package io.tailrace.executor.queue;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Divides a heap budget for queued rows equally among all partitions that this process consumes. A backlog of large
 * payloads therefore cannot exhaust the heap, and a full partition cannot stall the others. Thread-safe.
 */
public final class QueueMemoryBudget {

    /** A quarter of the heap. The rest is for Kafka's buffers, running payloads and handlers. */
    public static final QueueMemoryBudget PROCESS_WIDE =
            new QueueMemoryBudget(Runtime.getRuntime().maxMemory() / 4);

    private final long totalBytes;
    private final AtomicInteger partitions = new AtomicInteger();

    QueueMemoryBudget(long totalBytes) {
        this.totalBytes = totalBytes;
    }

    public void adjustPartitionCount(int delta) {
        partitions.addAndGet(delta);
    }

    public long bytesPerPartition() {
        return totalBytes / Math.max(1, partitions.get());
    }
}
