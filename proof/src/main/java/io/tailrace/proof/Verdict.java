package io.tailrace.proof;

import io.tailrace.proof.history.Examples;
import io.tailrace.proof.history.Findings;
import io.tailrace.proof.load.EnumCounts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of a crash test: figures in print order, violations and coverage gaps. A gap is a situation that never
 * occurred and was therefore not tested. Not thread-safe.
 */
public final class Verdict {

    private final Map<String, Object> json = new LinkedHashMap<>();
    private final List<String> examples = new ArrayList<>();
    private final List<String> gaps = new ArrayList<>();
    private final Map<String, Long> killsByPoint;
    private boolean clean = true;

    public Verdict(long seed, EnumCounts<?> kills) {
        killsByPoint = kills.byKey();
        put("seed", seed);
        put("kills", kills.total());
        put("killsByPoint", killsByPoint);
    }

    public void put(String key, Object value) {
        json.put(key, value);
    }

    /** Adds a count that must be zero. */
    public void violations(String key, long count) {
        put(key, count);
        clean &= count == 0;
    }

    /** Adds the counts of missing, duplicated and reordered rows, with their examples. */
    public void violations(Findings found) {
        violations("missing", found.missing());
        violations("duplicated", found.duplicated());
        violations("orderViolations", found.orderViolations());
        examples(found.examples());
    }

    /** Adds the attempts, by row id, that rows used without a failure of their own. */
    public void attemptsBurned(Map<String, Integer> burned) {
        violations("attemptsBurnedByOutage", burned.values().stream().reduce(0, Integer::sum));
        burned.entrySet().stream()
                .limit(Examples.LIMIT)
                .forEach(row ->
                        examples.add("%d unexpected attempts used by row %s".formatted(row.getValue(), row.getKey())));
    }

    public void examples(List<String> more) {
        examples.addAll(more);
    }

    /** Adds a count that leaves a gap if it is zero. */
    public void expect(String key, long count, String gap) {
        put(key, count);
        if (count == 0) {
            gap(gap);
        }
    }

    /** Adds a gap for each kill point that was never hit. */
    public void expectEveryPoint(String prefix) {
        killsByPoint.forEach((point, count) -> {
            if (count == 0) {
                gap("%s at %s, so that point is untested. Run again with more kills.".formatted(prefix, point));
            }
        });
    }

    public void gap(String text) {
        gaps.add(text);
    }

    public Map<String, Object> json() {
        return Collections.unmodifiableMap(json);
    }

    /** Whether there is no violation. */
    public boolean isClean() {
        return clean;
    }

    /** Whether there is neither a violation nor a gap. */
    public boolean isProved() {
        return clean && gaps.isEmpty();
    }

    /** Examples of violations, then all gaps. */
    public List<String> findings() {
        return Stream.concat(examples.stream(), gaps.stream()).toList();
    }
}
