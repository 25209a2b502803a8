package io.tailrace.proof;

import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.delivery.ViolationExamples;
import io.tailrace.proof.load.EnumCounts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The result of a crash test: figures in print order, violations and coverage gaps. A gap is a situation that never
 * occurred and was therefore not tested. Not thread-safe.
 */
public final class ProofResult {

    private final Map<String, Object> json = new LinkedHashMap<>();
    private final List<String> examples = new ArrayList<>();
    private final List<String> gaps = new ArrayList<>();
    private final Map<String, Long> killsByPoint;
    private boolean clean = true;

    public ProofResult(long seed, EnumCounts<?> kills) {
        killsByPoint = kills.byKey();
        put("seed", seed);
        put("kills", kills.total());
        put("killsByPoint", killsByPoint);
    }

    /** For a test without kill points. */
    public ProofResult(long seed) {
        killsByPoint = Map.of();
        put("seed", seed);
    }

    public void put(String key, Object value) {
        json.put(key, value);
    }

    /** Adds a count that must be zero. */
    public void addViolations(String key, long count) {
        put(key, count);
        clean &= count == 0;
    }

    /** Adds the counts of missing, duplicated and reordered rows, with their examples. */
    public void addViolations(DeliveryFindings found) {
        addViolations("missing", found.missing());
        addViolations("duplicated", found.duplicated());
        addViolations("orderViolations", found.orderViolations());
        addExamples(found.examples());
    }

    /** Adds the attempts, by row id, that rows used without a failure of their own. */
    public void addUnexpectedAttempts(Map<String, Integer> attemptsById) {
        addViolations("attemptsBurnedByOutage", attemptsById.values().stream().reduce(0, Integer::sum));
        attemptsById.entrySet().stream()
                .limit(ViolationExamples.LIMIT)
                .forEach(row ->
                        examples.add("%d unexpected attempts used by row %s".formatted(row.getValue(), row.getKey())));
    }

    /**
     * Adds what {@code tailrace verify} found. It shares no code with the proof's own checks, and must agree with them.
     *
     * @param deleted the ids of events whose records the proof has deleted; exactly these must be found missing
     */
    public void addVerification(VerifyReport report, Set<String> deleted) {
        long foundDeleted = report.findings().stream()
                .filter(each -> each.verdict() == Verdict.MISSING
                        && deleted.contains(each.id().toString()))
                .count();
        long missing = report.count(Verdict.MISSING) - foundDeleted;
        long overlooked = deleted.size() - foundDeleted;
        put("verifyRows", Stream.of(Verdict.values()).mapToLong(report::count).sum());
        addViolations("verifyMissing", missing);
        addViolations("verifyDoubled", report.count(Verdict.DOUBLED));
        addViolations("verifyGaps", report.gaps().size());
        if (!deleted.isEmpty()) {
            put("verifyFoundDeleted", foundDeleted);
            addViolations("verifyOverlooked", overlooked);
        }
        if (missing + overlooked + report.count(Verdict.DOUBLED) + report.gaps().size() > 0) {
            examples.add("verify: " + report.summary());
        }
    }

    public void addExamples(List<String> more) {
        examples.addAll(more);
    }

    /** Adds a count that leaves a gap if it is zero. */
    public void expectNonZero(String key, long count, String gap) {
        put(key, count);
        if (count == 0) {
            addGap(gap);
        }
    }

    /** Adds a gap for each kill point that was never hit. */
    public void expectEveryPoint(String prefix) {
        killsByPoint.forEach((point, count) -> {
            if (count == 0) {
                addGap("%s at %s, so that point is untested. Run again with more kills.".formatted(prefix, point));
            }
        });
    }

    public void addGap(String text) {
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
