package io.tailrace.proof.deployments;

import io.tailrace.proof.ProofResult;
import io.tailrace.proof.delivery.ViolationExamples;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The counts and violations of one seed. Not thread-safe. */
final class Findings {

    enum Violation {
        /** A handler lacks an event of its time, and has had a later event of that key. */
        SKIPPED("skipped"),
        /** A handler lacks an event of its time, and all later events of that key. */
        BLOCKED("blocked"),
        DUPLICATED("duplicated"),
        ORDER_VIOLATIONS("orderViolations"),
        MISROUTED("misrouted"),
        /** A wait ended in vain, or a part failed. */
        STALLED("stalled"),
        VERIFY_NOT_CLEAN("verifyNotClean");

        private final String key;

        Violation(String key) {
            this.key = key;
        }
    }

    private final long seed;
    private final Map<String, Long> counts = new LinkedHashMap<>();
    private final Map<Violation, Long> violations = new EnumMap<>(Violation.class);
    private final ViolationExamples examples = new ViolationExamples();

    Findings(long seed) {
        this.seed = seed;
    }

    void count(String key, long count) {
        counts.put(key, count);
    }

    void violation(Violation kind, String text) {
        violations.merge(kind, 1L, Long::sum);
        examples.add("seed %d, %s".formatted(seed, kind.key), text);
    }

    String summary() {
        return violations.isEmpty()
                ? "right"
                : violations.entrySet().stream()
                        .map(each -> each.getKey().key + " " + each.getValue())
                        .collect(Collectors.joining(", ", "NOT RIGHT: ", ""));
    }

    /** Adds up the findings of consecutive seeds. */
    static ProofResult total(List<Findings> all) {
        ProofResult result = new ProofResult(all.getFirst().seed);
        result.put("seeds", all.size());
        Map<String, Long> counts = new LinkedHashMap<>();
        for (Findings each : all) {
            each.counts.forEach((key, count) -> counts.merge(key, count, Long::sum));
            result.addExamples(each.examples.all());
        }
        counts.forEach(result::put);
        for (Violation kind : Violation.values()) {
            result.addViolations(
                    kind.key,
                    all.stream()
                            .mapToLong(each -> each.violations.getOrDefault(kind, 0L))
                            .sum());
        }
        return result;
    }
}
