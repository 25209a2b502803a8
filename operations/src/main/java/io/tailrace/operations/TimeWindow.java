package io.tailrace.operations;

import java.time.Instant;

/**
 * A time range that selects dead letters or events.
 *
 * @param since inclusive; {@link Instant#MIN} for no lower bound
 * @param until exclusive; {@link Instant#MAX} for no upper bound
 */
public record TimeWindow(Instant since, Instant until) {

    public static final TimeWindow UNBOUNDED = new TimeWindow(Instant.MIN, Instant.MAX);

    public TimeWindow {
        if (!since.isBefore(until)) {
            throw new IllegalArgumentException("since (%s) must be before until (%s)".formatted(since, until));
        }
    }

    public boolean contains(Instant instant) {
        return !instant.isBefore(since) && instant.isBefore(until);
    }
}
