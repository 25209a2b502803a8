package io.tailrace.router.lane;

import java.util.function.LongSupplier;

/**
 * Limits the rows and the time that the router spends on due work before it returns to polling and committing. Not
 * thread-safe.
 */
public final class Budget {

    /** Allows no rows, so due rows wait for the next tick. Never changes and can be shared. */
    public static final Budget NONE = new Budget(0, 0, () -> 0);

    private final LongSupplier clock;
    private final long deadline;
    private int rows;

    /**
     * Starts the time limit immediately.
     *
     * @param clock the current time in milliseconds
     */
    public Budget(int rows, long millis, LongSupplier clock) {
        this.rows = rows;
        this.clock = clock;
        this.deadline = clock.getAsLong() + millis;
    }

    /** Consumes one row of the budget; returns false if the rows or the time are used up. */
    public boolean take() {
        if (rows <= 0) {
            return false;
        }
        rows--;
        // Check the time afterwards, so that even a slow machine processes one row per tick.
        if (clock.getAsLong() > deadline) {
            rows = 0;
        }
        return true;
    }
}
