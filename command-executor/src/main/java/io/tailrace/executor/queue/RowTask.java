package io.tailrace.executor.queue;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A due record that is queued or running in this executor, with its local retry state.
 *
 * <p>It stays in its key's queue until {@link #finish}, and holds back the partition's committed offset until
 * {@link #settle}. Used by one worker at a time; {@link #settle} and {@link #resubmit} may be called from any thread.
 */
public final class RowTask {

    private final QueuedRecord queued;
    private final PartitionAssignment assignment;
    private final KeyedWorkerPool queues;
    private final long queuedAtNanos = System.nanoTime();
    private Flow flow;

    /** Kept only while a worker has the queue. A race merely unpacks the record twice. */
    private @Nullable DueRecord unpacked;

    private @Nullable Object attachment;
    private boolean alone;
    private boolean wasRefused;
    private boolean mayBeParked = true;
    boolean suspect;
    boolean ranAsSuspect;

    /** Set if the time limit of isolation passed while this suspect waited. It no longer has to run alone. */
    boolean staysSuspect;

    int backoffs;
    boolean finished;

    RowTask(QueuedRecord queued, PartitionAssignment assignment, KeyedWorkerPool queues) {
        this.queued = queued;
        this.flow = queued.flow();
        this.assignment = assignment;
        this.queues = queues;
    }

    public DueRecord record() {
        DueRecord record = unpacked;
        if (record == null) {
            record = queued.unpack();
            unpacked = record;
        }
        return record;
    }

    public Flow flow() {
        return flow;
    }

    /** Sets the flow to that of the database row, from the next turn on. A record that an operator causes lacks the tenant. */
    public void correctFlow(Flow ofRow) {
        flow = ofRow;
    }

    boolean precedesTakeover() {
        return assignment.precedesTakeover(queued.offset());
    }

    public boolean isFromLane() {
        return queued.isFromLane();
    }

    /** See {@link QueuedRecord#userHash}. Does not unpack the record. */
    public int userHash() {
        return queued.userHash();
    }

    /** See {@link QueuedRecord#payloadBytes}. Does not unpack the record. */
    public int payloadBytes() {
        return queued.payloadBytes();
    }

    /** The rows that wait with this one if a limit refuses it. */
    public Scope scope() {
        return new Scope(flow, isFromLane());
    }

    public Duration timeInQueue() {
        return Duration.ofNanos(System.nanoTime() - queuedAtNanos);
    }

    /** Whether a limit has refused this row from a lane. Until then it has turns although its scope is suspended. */
    public boolean wasRefused() {
        return wasRefused;
    }

    public void markRefused() {
        wasRefused = true;
    }

    public boolean mayBeParked() {
        return mayBeParked;
    }

    /** Makes this row wait for its limits in the queue, however long that takes. */
    public void neverPark() {
        mayBeParked = false;
    }

    Object queueKey() {
        return queued.queueKey();
    }

    /** Frees the unpacked record, which the heap budget does not count. */
    void repack() {
        unpacked = null;
    }

    /** Returns an untried task for the same record. */
    RowTask copy() {
        return new RowTask(queued, assignment, queues);
    }

    /** The state that a worker keeps between runs of this task, created on first use. */
    public <T> T attachment(Class<T> type, Supplier<T> initial) {
        if (attachment == null) {
            attachment = initial.get();
        }
        return type.cast(attachment);
    }

    public boolean hasAttachment() {
        return attachment != null;
    }

    /** Whether this row is still untried, and cannot have crashed the partition's previous owner. */
    public boolean mayShareTransaction() {
        return !alone && !suspect && attachment == null;
    }

    /** Excludes this row from shared transactions. */
    public void runAlone() {
        alone = true;
    }

    /** Removes this row from its queue when the worker returns. */
    public void finish() {
        finished = true;
    }

    /** Allows the committed offset to advance past this record. */
    public void settle() {
        assignment.offsetTracker().settle(queued.offset());
    }

    /**
     * Returns a finished task to the front of its queue because its reply was not delivered. The next claim rebuilds
     * the reply from the row.
     */
    public void resubmit() {
        queues.resubmit(this);
    }

    /** Whether this row may have crashed the partition's previous owner. See {@link CrashIsolation}. */
    public boolean isSuspect() {
        return suspect;
    }

    /** Records that this suspect's handler runs. Isolation ends once enough suspects have run without a crash. */
    public void markSuspectRun() {
        ranAsSuspect = true;
    }

    /** Whether the partition is known to be revoked. The broker may have reassigned it earlier. */
    public boolean isRevoked() {
        return assignment.isRevoked();
    }

    PartitionAssignment assignment() {
        return assignment;
    }
}
