package io.tailrace.proof;

/**
 * Settings for the crash tests of the router and the executor.
 *
 * @param seed seeds the writers and the kill times; timing still varies between runs
 * @param guarantee at-least-once selects the control run, which must find duplicates
 */
public record KillSettings(int kills, long seed, Guarantee guarantee) {

    /** What a run uses: Tailrace's guarantee, or a reader or handler that gives it up. */
    public enum Guarantee {
        EXACTLY_ONCE,
        AT_LEAST_ONCE
    }

    public KillSettings {
        if (kills < 1) {
            throw new IllegalArgumentException("kills must be at least 1, but is " + kills);
        }
    }

    public boolean isControl() {
        return guarantee == Guarantee.AT_LEAST_ONCE;
    }
}
