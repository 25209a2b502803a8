package io.tailrace.engine.debezium;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * A blocking queue that batches WAL changes between the reader thread and the publisher thread. It is bounded by count
 * and by bytes, and supports one producer and one consumer.
 *
 * <p>The bytes include the batch that is being published. A batch ends with the transaction that reaches half of them, so the reader can fill
 * the other half meanwhile.
 */
final class ChangeQueue {

    /** The server sends a transaction after its commit, so the rest of one normally follows at once. */
    private static final long COMMIT_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The empty batch after the last rows ends an open Kafka transaction, so it must come soon. */
    private static final long FIRST_EMPTY_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** Debezium confirms to the slot, and notices a stop or a failed reader, only between two batches. */
    private static final long SHORT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** After this many empty batches, Debezium has confirmed the last rows. */
    private static final int BATCHES_UNTIL_IDLE = 3;

    private static final long IDLE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * A larger change fills the queue, so the next is read only when this one is published. Decoding a row takes several
     * times its size of heap, and so can mapping it. The two must not coincide.
     */
    private static final int LARGE_CHANGE_BYTES = 8 << 20;

    private final int maxChanges;
    private final long maxBytes;
    private final int batchSize;
    private final long lingerNanos;
    private final LongSupplier nanoTime;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition batchReady = lock.newCondition();
    private final Condition notFull = lock.newCondition();
    private final ArrayDeque<WalChange> changes = new ArrayDeque<>();
    private long queuedBytes;

    /** The size of the last batch. Its consumer is done with it when it asks for the next. */
    private long takenBytes;

    /** Whether the last change has filled the queue. Used only by the producer, so that it needs no lock to ask. */
    private boolean wasFilled;

    /** When the oldest change of the next batch was added. */
    private long firstChangeNanos;

    /** Changes since the first row of the transaction that is being read; 0 between transactions. */
    private long openTransactionSize;

    /** How many empty batches were taken since the last change, up to {@link #BATCHES_UNTIL_IDLE}. */
    private int emptyBatches;

    /** Whether the consumer waits for a change that it can take. While it waits for a time, only a full batch wakes it. */
    private boolean awaitsChange;

    private boolean closed;

    /**
     * Creates an empty queue.
     *
     * @param maxBytes 0 for no limit
     * @param batchSize the maximum number of changes per batch
     * @param linger how long to wait for a full batch. It counts from the batch's first change, so it includes the
     *     time spent publishing the previous batch.
     */
    ChangeQueue(int maxChanges, long maxBytes, int batchSize, Duration linger) {
        this(maxChanges, maxBytes, batchSize, linger, System::nanoTime);
    }

    ChangeQueue(int maxChanges, long maxBytes, int batchSize, Duration linger, LongSupplier nanoTime) {
        this.maxChanges = maxChanges;
        this.maxBytes = maxBytes;
        this.batchSize = batchSize;
        this.lingerNanos = linger.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Adds a change, blocking while the queue is full. */
    void put(WalChange change) throws InterruptedException {
        put(change, false);
    }

    /** Adds a row or message of a transaction. Only a full batch separates it from the rest, whose commands are sorted
     * together. */
    void putRow(WalChange change) throws InterruptedException {
        put(change, true);
    }

    /** Marks the end of the current transaction. */
    void endTransaction() {
        lock.lock();
        try {
            openTransactionSize = 0;
            if (awaitsChange && !changes.isEmpty()) {
                batchReady.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Blocks while the queue is full. Call it before decoding a change, because {@link #put} would wait with that in memory. */
    void awaitRoom() throws InterruptedException {
        if (wasFilled) {
            lock.lockInterruptibly();
            try {
                awaitNotFull();
                wasFilled = false;
            } finally {
                lock.unlock();
            }
        }
    }

    private void awaitNotFull() throws InterruptedException {
        while (isFull() && !closed) {
            batchReady.signal();
            notFull.await();
        }
    }

    private void put(WalChange change, boolean isRow) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            awaitNotFull();
            if (closed) {
                throw new InterruptedException(
                        "no more database changes are accepted because the engine is closing its replication stream");
            }
            if (changes.isEmpty()) {
                firstChangeNanos = nanoTime.getAsLong();
            }
            changes.add(change);
            if (isRow || openTransactionSize > 0) {
                openTransactionSize++;
            }
            queuedBytes += weightOf(change);
            wasFilled = isFull();
            if (changes.size() == batchSize || hasLargeBatch() || (awaitsChange && openTransactionSize == 0)) {
                batchReady.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns a full batch at once, and a partial one after the linger time. Returns an empty one if nothing arrives.
     *
     * @param notBeforeNanos the earliest time for a partial batch
     */
    List<WalChange> take(long notBeforeNanos) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            takenBytes = 0;
            notFull.signal();
            awaitBatch(notBeforeNanos);
            int size = Math.min(changes.size(), batchSize);
            if (size < batchSize && size < maxChanges && openTransactionSize < size) {
                size -= (int) openTransactionSize;
                firstChangeNanos = nanoTime.getAsLong();
            }
            List<WalChange> batch = new ArrayList<>(size);
            while (batch.size() < size && (!isHalf(takenBytes) || wouldSplitTransaction(batch))) {
                WalChange change = changes.remove();
                takenBytes += weightOf(change);
                batch.add(change);
            }
            queuedBytes -= takenBytes;
            notFull.signal();
            emptyBatches = batch.isEmpty() ? Math.min(emptyBatches + 1, BATCHES_UNTIL_IDLE) : 0;
            return batch;
        } finally {
            lock.unlock();
        }
    }

    /** Only a transaction that fills a batch by itself may be split, because its commands are sorted together. */
    private boolean wouldSplitTransaction(List<WalChange> batch) {
        long next = changes.element().location().txId();
        return next == batch.getLast().location().txId()
                && next != batch.getFirst().location().txId();
    }

    private void awaitBatch(long notBeforeNanos) throws InterruptedException {
        long startNanos = nanoTime.getAsLong();
        while (changes.size() < batchSize && !hasLargeBatch()) {
            long now = nanoTime.getAsLong();
            awaitsChange = openTransactionSize >= changes.size();
            long remaining;
            if (changes.isEmpty()) {
                remaining = startNanos - now + Math.max(lingerNanos, emptyWaitNanos());
            } else {
                remaining = Math.max(firstChangeNanos + lingerNanos - now, notBeforeNanos - now)
                        + (awaitsChange ? COMMIT_WAIT_NANOS : 0);
            }
            if (remaining <= 0) {
                break;
            }
            batchReady.awaitNanos(remaining);
        }
        awaitsChange = false;
    }

    private long emptyWaitNanos() {
        if (emptyBatches == 0) {
            return FIRST_EMPTY_WAIT_NANOS;
        }
        return emptyBatches < BATCHES_UNTIL_IDLE || closed ? SHORT_WAIT_NANOS : IDLE_WAIT_NANOS;
    }

    /** Wakes both threads and rejects further changes. */
    void close() {
        lock.lock();
        try {
            closed = true;
            notFull.signalAll();
            batchReady.signal();
        } finally {
            lock.unlock();
        }
    }

    private boolean isFull() {
        return changes.size() >= maxChanges || (maxBytes > 0 && queuedBytes + takenBytes >= maxBytes);
    }

    /** Whether the next batch is complete although it has fewer changes than the batch size. */
    private boolean hasLargeBatch() {
        return changes.size() >= maxChanges || isHalf(queuedBytes);
    }

    private boolean isHalf(long bytes) {
        return maxBytes > 0 && 2 * bytes >= maxBytes;
    }

    private long weightOf(WalChange change) {
        return change.bytes() > LARGE_CHANGE_BYTES ? Math.max(maxBytes, change.bytes()) : change.bytes();
    }
}
