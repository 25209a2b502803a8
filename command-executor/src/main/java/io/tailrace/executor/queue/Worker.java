package io.tailrace.executor.queue;

import io.tailrace.executor.queue.ReadyKeys.Turn;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One thread of a {@link KeyedWorkerPool}. It may take its next turn before the present one has ended, so that it can send the
 * next row's claim with the present row's commit. Used only by that thread.
 */
public final class Worker {

    private final KeyedWorkerPool pool;
    private @Nullable Turn turn;

    /** The next turn, if the scheduler has already started it. The worker runs it whatever becomes of the present turn. */
    @Nullable
    Turn successor;

    Worker(KeyedWorkerPool pool) {
        this.pool = pool;
    }

    KeyQueue begin(Turn next) {
        turn = next;
        successor = null;
        next.queue().worker = this;
        return next.queue();
    }

    Turn turn() {
        return Objects.requireNonNull(turn);
    }

    /** Takes the turn that is next if its row is wanted, and returns that row. Call this at most once in a turn. */
    public @Nullable RowTask takeSuccessor(Predicate<RowTask> isWanted) {
        successor = pool.startSuccessor(turn(), isWanted);
        return successor == null ? null : successor.head();
    }

    /** Ends the present turn without a delay, and returns the key of the successor. */
    public KeyQueue passOn() {
        return begin(Objects.requireNonNull(pool.returnQueue(this, Duration.ZERO)));
    }
}
