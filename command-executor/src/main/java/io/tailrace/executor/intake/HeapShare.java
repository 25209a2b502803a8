package io.tailrace.executor.intake;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Divides a heap budget for queued rows equally among all partitions that this process consumes. A backlog of large
 * payloads therefore cannot exhaust the heap, and a full partition cannot stall the others. Thread-safe.
 */
final class HeapShare {

    /** A quarter of the heap. The rest is for Kafka's buffers, running payloads and handlers. */
    static final HeapShare OF_PROCESS = new HeapShare(Runtime.getRuntime().maxMemory() / 4);

    private final long all;
    private final AtomicInteger partitions = new AtomicInteger();

    HeapShare(long all) {
        this.all = all;
    }

    void add(int more) {
        partitions.addAndGet(more);
    }

    long each() {
        return all / Math.max(1, partitions.get());
    }
}
