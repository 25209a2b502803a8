package io.tailrace.contract.retry;

import java.time.Duration;
import java.util.Objects;

/**
 * An attempt limit and exponential backoff with jitter. The delay after the n-th failed attempt is {@code min(cap, base
 * * 2^(n-1) * U[0.8, 1.2])}. The jitter is drawn once and the due time is stored; a row is never retried early.
 *
 * @param base the delay after the first failure, positive
 * @param cap the maximum delay including jitter, at least {@code base}
 * @param maxAttempts attempts before the row becomes a dead letter, 1 to {@value #MOST_ATTEMPTS}
 */
public record RetryPolicy(Duration base, Duration cap, int maxAttempts) {

    /** The highest allowed attempt limit; more would amount to retrying forever. */
    public static final int MOST_ATTEMPTS = 1000;

    /** The maximum relative deviation of a delay, in either direction. */
    public static final double JITTER = 0.2;

    /** The default for events and subscriptions. */
    public static final RetryPolicy EVENTS = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(300), 5);

    /** The default for commands. */
    public static final RetryPolicy COMMANDS = new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(600), 5);

    public RetryPolicy {
        Objects.requireNonNull(base, "base");
        Objects.requireNonNull(cap, "cap");
        if (base.toMillis() < 1) {
            throw new IllegalArgumentException("retry base must be 1 ms or more, is " + base);
        }
        if (cap.compareTo(base) < 0) {
            throw new IllegalArgumentException("retry cap " + cap + " must not be below base " + base);
        }
        if (maxAttempts < 1 || maxAttempts > MOST_ATTEMPTS) {
            throw new IllegalArgumentException("max attempts must be 1 to " + MOST_ATTEMPTS + ", is " + maxAttempts);
        }
    }

    /** Whether this number of failed attempts reaches the limit. */
    public boolean isExhausted(int attempts) {
        return attempts >= maxAttempts;
    }

    /**
     * Returns the delay before the next attempt.
     *
     * @param attempts failed attempts so far, 1 or more
     * @param random uniform in [0, 1), drawn once by the caller
     */
    public Duration waitAfter(int attempts, double random) {
        if (attempts < 1) {
            throw new IllegalArgumentException(
                    "cannot compute a retry delay: the number of failed attempts must be at least 1");
        }
        double exponential = base.toMillis() * Math.pow(2, Math.min(attempts - 1, 62));
        double jittered = exponential * (1 - JITTER + 2 * JITTER * random);
        // Round up so that a retry is never early.
        return Duration.ofMillis((long) Math.min((double) cap.toMillis(), Math.ceil(jittered)));
    }
}
