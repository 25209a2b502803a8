package io.tailrace.executor.claim;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * The time at which a waiting row is due again, as either a delay or an instant. Exactly one is present. A delay counts
 * from the stamp, by the database clock.
 */
public record Until(OptionalLong waitMillis, OptionalLong epochMillis) {

    public static Until after(Duration wait) {
        return new Until(OptionalLong.of(wait.toMillis()), OptionalLong.empty());
    }

    public static Until at(long epochMillis) {
        return new Until(OptionalLong.empty(), OptionalLong.of(epochMillis));
    }
}
