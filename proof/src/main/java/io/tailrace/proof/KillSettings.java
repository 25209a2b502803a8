package io.tailrace.proof;

import io.tailrace.contract.config.RouterConfig.Guarantee;
import java.time.Duration;

/**
 * Settings for the crash tests of the router and the executor.
 *
 * @param seed seeds the writers and the kill times; timing still varies between runs
 * @param guarantee at-least-once selects the control run, which must find duplicates
 * @param timeout the timeout of every wait
 */
public record KillSettings(int kills, long seed, Guarantee guarantee, Duration timeout) {

    public KillSettings {
        if (kills < 1) {
            throw new IllegalArgumentException("kills must be at least 1, but is " + kills);
        }
    }

    public boolean isControl() {
        return guarantee == Guarantee.AT_LEAST_ONCE;
    }
}
