package io.tailrace.localservers.harness;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Sleeps for a given time, or polls a condition until a timeout. */
public final class Wait {

    private Wait() {}

    /** A condition that may throw while it is evaluated. */
    public interface Condition<E extends Exception> {
        boolean holds() throws E;
    }

    /** Polls until the condition holds. Returns false after the timeout. */
    public static <E extends Exception> boolean until(Duration timeout, long pollMillis, Condition<E> condition)
            throws E {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            millis(pollMillis);
        }
        return true;
    }

    /** Sleeps. Returns at once for zero or less. */
    public static void millis(long millis) {
        untilNanoTime(System.nanoTime() + millis * 1_000_000);
    }

    /** Sleeps until {@link System#nanoTime} reaches the deadline. */
    public static void untilNanoTime(long deadline) {
        for (long left = deadline - System.nanoTime(); left > 0; left = deadline - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
