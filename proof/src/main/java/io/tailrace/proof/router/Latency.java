package io.tailrace.proof.router;

import io.tailrace.embedded.harness.Statistics;
import io.tailrace.proof.Verdict;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/**
 * From a commit in PostgreSQL until a reader of committed records has the row, p99 over all other keys.
 *
 * @param beforeMs while no key is blocked
 * @param duringMs while a hot key is
 * @param wasBlocked whether it was, all the while
 */
record Latency(double beforeMs, double duringMs, boolean wasBlocked) {

    /** Most by which a blocked key may slow down the others, on a machine that has other things to do, too. */
    static final double MOST_TIMES = 5;

    /** The same where everything is fast. */
    static final double MOST_MORE_MS = 1_000;

    /** Whether other keys have flowed on: they took at most {@link #MOST_TIMES} as long, or {@link #MOST_MORE_MS} longer. */
    boolean isFlat() {
        return duringMs <= Math.max(MOST_TIMES * beforeMs, beforeMs + MOST_MORE_MS);
    }

    /** @param nanos at least one */
    static double p99Ms(Collection<Long> nanos) {
        double p99 =
                Statistics.quantile(nanos.stream().mapToLong(Long::longValue).toArray(), 0.99);
        return Math.round(p99 / 1e5) / 10.0;
    }

    void addTo(Verdict verdict) {
        verdict.put("otherKeysP99Ms", new TreeMap<>(Map.of("before", beforeMs, "during", duringMs)));
        if (!wasBlocked) {
            verdict.gap("The hot key was not blocked while the others were measured: nothing is proved of them.");
        }
        if (!isFlat()) {
            verdict.gap(
                    "Other keys waited beside the hot one: p99 %.1f ms, %.1f ms before. At most %.0f times, or %.0f ms more."
                            .formatted(duringMs, beforeMs, MOST_TIMES, MOST_MORE_MS));
        }
    }
}
