package io.tailrace.router.lane;

import java.util.function.LongSupplier;

/**
 * Limits the rows and the time that the router spends on due work before it returns to polling and committing. Not
 * thread-safe.
 */
public final class WorkBudget {

    /** Allows no rows, so due rows wait for the next tick. Never changes and can be shared. */
    public static final WorkBudget NONE = new WorkBudget(0, 0, () -> 0);

    private final LongSupplier clock;
    private final long deadline;
    private int remainingRows;

    /**
     * Starts the time limit immediately.
     *
     * @param clock the current time in milliseconds
     */
    public WorkBudget(int remainingRows, long maxMillis, LongSupplier clock) {
        this.remainingRows = remainingRows;
        this.clock = clock;
        this.deadline = clock.getAsLong() + maxMillis;
    }

    /** Consumes one row of the budget; returns false if the rows or the time are used up. */
    public boolean tryAcquire() {
        if (remainingRows <= 0) {
            return false;
        }
        remainingRows--;
        // Check the time afterwards, so that even a slow machine processes one row per tick.
        if (clock.getAsLong() > deadline) {
            remainingRows = 0;
        }
        return true;
    }
}
