package io.tailrace.proof;

import io.tailrace.contract.config.RouterConfig.Guarantee;
import java.time.Duration;

/**
 * Settings of the router's and the executor's proof.
 *
 * @param seed for the writers and the kill moments; it does not fix the machine's timing
 * @param guarantee at-least-once selects the control run, which must find duplicates
 * @param patience the timeout of every wait
 */
public record KillSettings(int kills, long seed, Guarantee guarantee, Duration patience) {

    public KillSettings {
        if (kills < 1) {
            throw new IllegalArgumentException("at least one kill, not " + kills);
        }
    }

    public boolean isControl() {
        return guarantee == Guarantee.AT_LEAST_ONCE;
    }
}
