package io.tailrace.engine.log;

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
 */
final class ChangeQueue {

    /** The server sends a transaction after its commit, so the rest of one normally follows at once. */
    private static final long UNFINISHED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int mostChanges;
    private final long mostBytes;
    private final int batchSize;
    private final long patienceNanos;
    private final LongSupplier nanoTime;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition batchIsThere = lock.newCondition();
    private final Condition roomIsThere = lock.newCondition();
    private final ArrayDeque<Change> changes = new ArrayDeque<>();
    private long bytes;

    /** When the oldest change of the next batch was added. */
    private long firstNanos;

    /** Changes since the first row of the transaction that is being read; 0 between transactions. */
    private long unfinished;

    private boolean awaitsCommit;
    private boolean closed;

    /**
     * Creates an empty queue.
     *
     * @param mostBytes 0 for no limit
     * @param batchSize the maximum number of changes per batch
     * @param patience how long to wait for a full batch. It counts from the batch's first change, so it includes the
     *     time spent publishing the previous batch.
     */
    ChangeQueue(int mostChanges, long mostBytes, int batchSize, Duration patience) {
        this(mostChanges, mostBytes, batchSize, patience, System::nanoTime);
    }

    ChangeQueue(int mostChanges, long mostBytes, int batchSize, Duration patience, LongSupplier nanoTime) {
        this.mostChanges = mostChanges;
        this.mostBytes = mostBytes;
        this.batchSize = batchSize;
        this.patienceNanos = patience.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Adds a change, blocking while the queue is full. */
    void put(Change change) throws InterruptedException {
        put(change, false);
    }

    /** Adds a row. Only a full batch separates it from the rest of its transaction, whose commands are sorted together. */
    void putRow(Change change) throws InterruptedException {
        put(change, true);
    }

    /** Marks the end of the current transaction. */
    void endTransaction() {
        lock.lock();
        try {
            unfinished = 0;
            if (awaitsCommit) {
                batchIsThere.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    private void put(Change change, boolean isRow) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            while (isFull() && !closed) {
                batchIsThere.signal();
                roomIsThere.await();
            }
            if (closed) {
                throw new InterruptedException("the change queue is closed");
            }
            if (changes.isEmpty()) {
                firstNanos = nanoTime.getAsLong();
            }
            changes.add(change);
            if (isRow || unfinished > 0) {
                unfinished++;
            }
            bytes += change.bytes();
            if (changes.size() == batchSize || isFull()) {
                batchIsThere.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Returns a full batch or, after the linger time, the available changes, which may be none. */
    List<Change> take() throws InterruptedException {
        lock.lockInterruptibly();
        try {
            long began = nanoTime.getAsLong();
            while (changes.size() < batchSize && !isFull()) {
                long waited = nanoTime.getAsLong() - (changes.isEmpty() ? began : firstNanos);
                awaitsCommit = waited >= patienceNanos && unfinished > 0 && unfinished >= changes.size();
                long left = patienceNanos - waited + (awaitsCommit ? UNFINISHED_NANOS : 0);
                if (left <= 0) {
                    break;
                }
                batchIsThere.awaitNanos(left);
            }
            int size = Math.min(changes.size(), batchSize);
            if (size < batchSize && !isFull() && unfinished < size) {
                size -= (int) unfinished;
                firstNanos = nanoTime.getAsLong();
            }
            List<Change> batch = new ArrayList<>(size);
            for (int i = 0; i < size; i++) {
                Change change = changes.remove();
                bytes -= change.bytes();
                batch.add(change);
            }
            roomIsThere.signal();
            return batch;
        } finally {
            lock.unlock();
        }
    }

    /** Wakes a blocked producer and rejects further changes. */
    void close() {
        lock.lock();
        try {
            closed = true;
            roomIsThere.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private boolean isFull() {
        return changes.size() >= mostChanges || (mostBytes > 0 && bytes >= mostBytes);
    }
}
