package io.tailrace.engine.log;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/** Changes that were read ahead, bounded in number and in bytes. One thread puts, one takes. */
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

    /** When the queue was empty last. */
    private long firstNanos;

    /** Changes since the first row of the transaction that is being read; 0 between transactions. */
    private long unfinished;

    private boolean awaitsCommit;
    private boolean closed;

    /**
     * An empty queue.
     *
     * @param mostBytes 0 for any number
     * @param batchSize most changes that are taken at once
     * @param patience for how long changes are collected before a batch that is not full, counted from the first of them: those that
     *     came while the batch before was written have waited already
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

    /** Puts a change in, as soon as there is room. */
    void put(Change change) throws InterruptedException {
        put(change, false);
    }

    /** Puts a row in. Only a full batch separates it from the rest of its transaction, whose commands are sorted together. */
    void putRow(Change change) throws InterruptedException {
        put(change, true);
    }

    /** The transaction of the last rows has ended. */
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
                throw new InterruptedException("the run is over");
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

    /** The next changes: a full batch, or what has come when the time is over. */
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

    /** Lets go whoever waits for room; what comes now is for nobody. */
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
