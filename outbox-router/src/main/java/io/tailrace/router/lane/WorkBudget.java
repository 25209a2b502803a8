package io.tailrace.router.lane;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Limits the rows, the time and the output that the router spends on due work before it returns to polling and committing. Not
 * thread-safe.
 */
public final class WorkBudget {

    /** Allows no rows, so due rows wait for the next tick. Never changes and can be shared. */
    public static final WorkBudget NONE = new WorkBudget(0, 0, () -> 0);

    /** A lane's timer and its first row. Each task gets these, even if its time is up, or other tasks have filled the output. */
    private static final int GUARANTEED_ROWS = 2;

    private final LongSupplier clock;
    private final BooleanSupplier isOutputFull;
    private final long deadline;
    private int remainingRows;
    private int usedRows;

    /**
     * Starts the time limit immediately.
     *
     * @param clock the current time in milliseconds
     */
    public WorkBudget(int remainingRows, long maxMillis, LongSupplier clock) {
        this(remainingRows, maxMillis, clock, () -> false);
    }

    /** @param isOutputFull whether the thread should commit before it writes more */
    public WorkBudget(int remainingRows, long maxMillis, LongSupplier clock, BooleanSupplier isOutputFull) {
        this.isOutputFull = isOutputFull;
        this.remainingRows = remainingRows;
        this.clock = clock;
        this.deadline = clock.getAsLong() + maxMillis;
    }

    /** Consumes one row of the budget; returns false if the budget is used up. */
    public boolean tryAcquire() {
        if (remainingRows <= 0 || (usedRows >= GUARANTEED_ROWS && isOutputFull.getAsBoolean())) {
            return false;
        }
        remainingRows--;
        usedRows++;
        if (usedRows >= GUARANTEED_ROWS) {
            checkTime();
        }
        return true;
    }

    /** Consumes only time, for an entry that is read and passed over; returns false if the budget is used up. */
    public boolean tryPass() {
        if (remainingRows <= 0) {
            return false;
        }
        checkTime();
        return true;
    }

    private void checkTime() {
        if (clock.getAsLong() > deadline) {
            remainingRows = 0;
        }
    }
}
