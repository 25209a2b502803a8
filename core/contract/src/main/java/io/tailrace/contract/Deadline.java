package io.tailrace.contract;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The end of a timeout. It follows {@link System#nanoTime}, so setting the system clock does not move it. Immutable. */
public final class Deadline {

    private final LongSupplier nanoTime;
    private final long startNanos;
    private final long timeoutNanos;

    Deadline(Duration timeout, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
        // Unlike Duration.toNanos, the conversion does not overflow.
        this.timeoutNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    }

    /** Starts the timeout now. A timeout that is zero or negative has expired at once. */
    public static Deadline after(Duration timeout) {
        return new Deadline(timeout, System::nanoTime);
    }

    public boolean isExpired() {
        return remainingNanos() == 0;
    }

    /** Zero once the deadline has expired, and never negative. */
    public Duration remaining() {
        return Duration.ofNanos(remainingNanos());
    }

    /** For {@link TimeUnit#timedWait} and {@link TimeUnit#timedJoin}, which return at once when given zero. */
    public long remainingNanos() {
        return Math.max(0, timeoutNanos - (nanoTime.getAsLong() - startNanos));
    }
}
