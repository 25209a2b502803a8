package io.tailrace.executor.queue;

import io.tailrace.executor.queue.ReadyKeys.Reservation;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One worker's turn in a {@link KeyedWorkerPool}, which the worker may pass on to the next key without returning.
 *
 * <p>It {@linkplain #reserveNext reserves} that key, and {@linkplain #passOn passes on} once its row has committed. The
 * scheduler treats both as ordinary turns. The former key is then held: it has no turn, and gets none before {@link
 * KeyQueue#letGo}. Used by the worker's thread; the pool's lock guards its state.
 */
public final class Worker {

    private final KeyedWorkerPool pool;
    private final Scheduler scheduler;
    private Turn turn;
    private @Nullable Reservation reserved;

    Worker(KeyedWorkerPool pool, Scheduler scheduler, Turn turn) {
        this.pool = pool;
        this.scheduler = scheduler;
        this.turn = turn;
        turn.queue().worker = this;
    }

    Turn turn() {
        return turn;
    }

    /** Reserves the key whose turn is next, if its first row is wanted, and returns that row. */
    public @Nullable RowTask reserveNext(Predicate<RowTask> isWanted) {
        synchronized (pool) {
            reserved = turn.queue().canContinue() ? scheduler.reserveAfter(turn, isWanted) : null;
            return reserved == null ? null : reserved.queue().head();
        }
    }

    /** Returns the reserved key, if there is one, to its place. The pool does so too when the turn ends. */
    public void cancelReservation() {
        synchronized (pool) {
            if (reserved != null && pool.release(reserved.queue())) {
                scheduler.cancel(reserved);
            }
            reserved = null;
        }
    }

    /** Holds the present key, and starts the turn of the reserved one. Returns null and does neither if that key may no longer run. */
    public @Nullable KeyQueue passOn() {
        synchronized (pool) {
            Reservation next = Objects.requireNonNull(reserved, "bug in the executor: no key is reserved");
            if (!next.queue().canContinue()) {
                return null;
            }
            reserved = null;
            turn = scheduler.passOn(turn, next, System.nanoTime());
            next.queue().worker = this;
            return next.queue();
        }
    }
}
