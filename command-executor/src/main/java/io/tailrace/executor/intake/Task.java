package io.tailrace.executor.intake;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A due record that is queued or running in this executor, with its local retry state.
 *
 * <p>It stays in its key's queue until reported as finished, and holds back the partition's committed offset until
 * {@link #pass}. Used by one worker at a time; {@link #pass} and {@link #comeAgain} may be called from any thread.
 */
public final class Task {

    /** State that a {@link Work} keeps between runs of a task. Each implementation uses a single attachment class. */
    public interface Memo {}

    private final DueRecord record;
    private final Assignment assignment;
    private final KeyQueues queues;
    private @Nullable Memo memo;
    private int stepsBack;
    private boolean suspect;
    private boolean counted;

    Task(DueRecord record, Assignment assignment, KeyQueues queues) {
        this.record = record;
        this.assignment = assignment;
        this.queues = queues;
    }

    public DueRecord record() {
        return record;
    }

    public <M extends Memo> Optional<M> memo(Class<M> type) {
        return Optional.ofNullable(memo).map(type::cast);
    }

    public void memo(Memo value) {
        this.memo = value;
    }

    boolean isRemembered() {
        return memo != null;
    }

    /** Returns the number of consecutive backoffs. */
    public int stepsBack() {
        return stepsBack;
    }

    public int countStepBack() {
        return ++stepsBack;
    }

    /** Allows the committed offset to advance past this record. */
    public void pass() {
        assignment.watermark().settled(record.offset());
    }

    /**
     * Returns a finished task to the front of its queue because its reply was not delivered. The next claim rebuilds
     * the reply from the row.
     */
    public void comeAgain() {
        queues.putBack(this);
    }

    /** Whether this row may have crashed the partition's previous owner. Only one suspect runs at a time. */
    public boolean isSuspect() {
        return suspect;
    }

    void suspect(boolean isOne) {
        this.suspect = isOne;
    }

    /** Records that this suspect's handler runs. Isolation ends once enough suspects have run without a crash. */
    public void countSuspect() {
        counted = true;
    }

    boolean isCounted() {
        return counted;
    }

    /** Whether the partition is known to be revoked. The broker may have reassigned it earlier. */
    public boolean isRevoked() {
        return assignment.isRevoked();
    }

    Assignment assignment() {
        return assignment;
    }
}
