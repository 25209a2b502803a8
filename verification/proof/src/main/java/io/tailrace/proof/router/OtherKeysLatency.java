package io.tailrace.proof.router;

import io.tailrace.localservers.harness.Statistics;
import io.tailrace.proof.ProofResult;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * The p99 latency from commit to consumer of other keys, before and while a hot key is blocked. The times depend
 * on the machine, so they are only reported. The order of delivery decides.
 *
 * @param overtook whether rows of all other keys, written after the hot key's rows, were delivered before them
 */
record OtherKeysLatency(double beforeMs, double duringMs, boolean overtook) {

    /** @param nanos must not be empty */
    static double p99Ms(Collection<Long> nanos) {
        double p99 =
                Statistics.quantile(nanos.stream().mapToLong(Long::longValue).toArray(), 0.99);
        return Math.round(p99 / 1e5) / 10.0;
    }

    void addTo(ProofResult verdict) {
        verdict.put("otherKeysP99Ms", new TreeMap<>(Map.of("before", beforeMs, "during", duringMs)));
        if (!overtook) {
            verdict.addGap("The blocked key delayed other keys: their rows did not overtake it in any trial.");
        }
    }
}
