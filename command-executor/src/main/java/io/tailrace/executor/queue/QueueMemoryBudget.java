package io.tailrace.executor.queue;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Shares a heap budget for queued rows among all partitions that this process consumes, and among their keys.
 *
 * <p>Most of it is common, and goes to the partitions that have a backlog, because the rows behind a backlog run only once
 * it is read. The rest is reserved in equal parts, so a full partition cannot stall the others.
 *
 * <p>A key is guaranteed a little less than its partition's reserve. With many partitions that is only a few rows, and a
 * quick key would mostly wait for its next rows to be read again. So a key may borrow from the common part. Borrowed bytes
 * do not count against the reserve, so a slow key that keeps them cannot stall its partition. Thread-safe.
 */
public final class QueueMemoryBudget {

    /** A quarter of the heap. The rest is for Kafka's buffers, running payloads and handlers. */
    public static final QueueMemoryBudget PROCESS_WIDE =
            new QueueMemoryBudget(Runtime.getRuntime().maxMemory() / 4);

    private static final int RESERVE_DIVISOR = 4;

    /** A key is guaranteed an equal share divided by this, so that a slow key cannot fill the reserve. */
    private static final int KEY_DIVISOR = RESERVE_DIVISOR + 1;

    /** All keys together may borrow the budget divided by this, which leaves room to read past a backlog. */
    private static final int LOANS_DIVISOR = 4;

    /** One key may have what is left to borrow divided by this, so that some is left for the next key. */
    private static final int KEY_LOAN_DIVISOR = 4;

    /** The bytes of queued rows, and how many of them are borrowed. */
    record Usage(long bytes, long borrowed) {
        private static final Usage NONE = new Usage(0, 0);
    }

    private final long totalBytes;
    private final long reserveBytes;
    private final long commonBytes;
    private final Map<PartitionAssignment, Usage> used = new HashMap<>();

    // Written under the lock.
    private volatile long usedBytes;
    private volatile long borrowedBytes;
    private volatile int partitions;

    QueueMemoryBudget(long totalBytes) {
        this.totalBytes = totalBytes;
        this.reserveBytes = totalBytes / RESERVE_DIVISOR;
        this.commonBytes = totalBytes - reserveBytes;
    }

    /** Records what a partition has queued, and returns whether it may read more. It counts until it is removed. */
    public boolean update(PartitionAssignment partition) {
        Usage usage = partition.offsetTracker().usage();
        synchronized (this) {
            replace(Objects.requireNonNullElse(used.put(partition, usage), Usage.NONE), usage);
            return usedBytes < commonBytes || usage.bytes() - usage.borrowed() <= reserveBytes / partitions;
        }
    }

    public synchronized void remove(PartitionAssignment partition) {
        replace(Objects.requireNonNullElse(used.remove(partition), Usage.NONE), Usage.NONE);
    }

    private synchronized void replace(Usage before, Usage after) {
        usedBytes += after.bytes() - before.bytes();
        borrowedBytes += after.borrowed() - before.borrowed();
        partitions = used.size();
    }

    /** Returns what a key may queue without borrowing. */
    long guaranteedBytesPerKey() {
        return totalBytes / Math.max(1, partitions) / KEY_DIVISOR;
    }

    /** Returns what a key may queue now. It falls gradually, because each sudden rise would start a reread. */
    long maxBytesPerKey() {
        long leftToBorrow = Math.min(totalBytes / LOANS_DIVISOR - borrowedBytes, commonBytes - usedBytes);
        return Math.max(guaranteedBytesPerKey(), leftToBorrow / KEY_LOAN_DIVISOR);
    }
}
