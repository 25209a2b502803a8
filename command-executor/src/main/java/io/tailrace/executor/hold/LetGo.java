package io.tailrace.executor.hold;

import java.time.Duration;

/**
 * Exponential backoff for resuming a name that was paused for a missing handler. During a rolling deployment, or if one
 * version has no handler, workers pause the name again. Each resume dispatches all its rows, so repeats must slow down.
 *
 * @param atNanos the time of the last resume
 * @param pause the minimum time until the next resume
 */
record LetGo(long atNanos, Duration pause) {

    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private static final Duration LONGEST = Duration.ofMinutes(10);

    /** The backoff resets if the name stays resumed this long beyond the delay. */
    private static final Duration FORGOTTEN = Duration.ofMinutes(1);

    static LetGo first(long now) {
        return new LetGo(now, SHORTEST);
    }

    boolean isOver(long now) {
        return now - atNanos >= pause.toNanos();
    }

    LetGo again(long now) {
        if (now - atNanos > pause.plus(FORGOTTEN).toNanos()) {
            return first(now);
        }
        Duration twice = pause.multipliedBy(2);
        return new LetGo(now, twice.compareTo(LONGEST) > 0 ? LONGEST : twice);
    }
}
