package io.tailrace.proof.router;

import io.tailrace.embedded.harness.Statistics;
import io.tailrace.proof.ProofResult;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * The p99 latency from commit to consumer of other keys, before and while a hot key is blocked.
 *
 * @param wasBlocked whether the hot key stayed blocked during the whole second measurement
 */
record OtherKeysLatency(double beforeMs, double duringMs, boolean wasBlocked) {

    /** The tolerated slowdown, which allows for a busy machine. */
    static final double MAX_SLOWDOWN_FACTOR = 5;

    /** The tolerated absolute increase, for machines with a very low baseline. */
    static final double MAX_INCREASE_MS = 1_000;

    boolean isWithinLimit() {
        return duringMs <= Math.max(MAX_SLOWDOWN_FACTOR * beforeMs, beforeMs + MAX_INCREASE_MS);
    }

    /** @param nanos must not be empty */
    static double p99Ms(Collection<Long> nanos) {
        double p99 =
                Statistics.quantile(nanos.stream().mapToLong(Long::longValue).toArray(), 0.99);
        return Math.round(p99 / 1e5) / 10.0;
    }

    void addTo(ProofResult verdict) {
        verdict.put("otherKeysP99Ms", new TreeMap<>(Map.of("before", beforeMs, "during", duringMs)));
        if (!wasBlocked) {
            verdict.addGap(
                    "The hot key was not blocked during the whole measurement, so its effect on other keys is untested.");
        }
        if (!isWithinLimit()) {
            verdict.addGap(
                    "The blocked key delayed other keys: p99 %.1f ms, up from %.1f ms. Limit: %.0f times or %.0f ms more."
                            .formatted(duringMs, beforeMs, MAX_SLOWDOWN_FACTOR, MAX_INCREASE_MS));
        }
    }
}
