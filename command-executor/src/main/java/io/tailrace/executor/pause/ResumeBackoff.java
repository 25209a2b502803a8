package io.tailrace.executor.pause;

import java.time.Duration;

/**
 * Exponential backoff for resuming a name that was paused for a missing handler. During a rolling deployment, or if one
 * version has no handler, workers pause the name again. Each resume dispatches all its rows, so repeats must slow down.
 *
 * @param atNanos the time of the last resume
 * @param delay the minimum time until the next resume
 */
record ResumeBackoff(long atNanos, Duration delay) {

    private static final Duration MIN_DELAY = Duration.ofSeconds(1);

    private static final Duration MAX_DELAY = Duration.ofMinutes(10);

    /** The backoff resets if the name stays resumed this long beyond the delay. */
    private static final Duration RESET_AFTER = Duration.ofMinutes(1);

    static ResumeBackoff first(long now) {
        return new ResumeBackoff(now, MIN_DELAY);
    }

    boolean hasElapsed(long now) {
        return now - atNanos >= delay.toNanos();
    }

    ResumeBackoff next(long now) {
        if (now - atNanos > delay.plus(RESET_AFTER).toNanos()) {
            return first(now);
        }
        Duration doubled = delay.multipliedBy(2);
        return new ResumeBackoff(now, doubled.compareTo(MAX_DELAY) > 0 ? MAX_DELAY : doubled);
    }
}
