package io.tailrace.executor.claim;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * The time at which a waiting row is due again, as either a delay or an instant. Exactly one is present. A delay counts
 * from the stamp, by the database clock.
 */
public record RetryTime(OptionalLong waitMillis, OptionalLong epochMillis) {

    public static RetryTime after(Duration wait) {
        return new RetryTime(OptionalLong.of(wait.toMillis()), OptionalLong.empty());
    }

    public static RetryTime at(long epochMillis) {
        return new RetryTime(OptionalLong.empty(), OptionalLong.of(epochMillis));
    }
}
