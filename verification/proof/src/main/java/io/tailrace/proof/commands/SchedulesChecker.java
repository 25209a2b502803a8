package io.tailrace.proof.commands;

import io.tailrace.proof.ProofResult;
import io.tailrace.proof.delivery.ViolationExamples;
import io.tailrace.proof.load.EnumCounts;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that each occurrence of a schedule took effect exactly once, not early, and without a forbidden overlap. It
 * computes the due times itself, so that it shares no code with the executor. Performs no I/O.
 */
final class SchedulesChecker {

    /**
     * A schedule that owes a run at each multiple of {@code seconds} later than {@code after}, up to {@code upTo}.
     *
     * @param waits whether an occurrence may be inserted only when the previous one has run
     */
    record Expected(String name, long seconds, boolean waits, Instant after, Instant upTo) {}

    /** A committed run, with the database's times. */
    record Run(String schedule, Instant dueAt, Instant insertedAt, Instant ranAt) {}

    private enum Violation {
        MISSING,
        DUPLICATED,
        UNEXPECTED,
        EARLY,
        OVERLAPPING
    }

    private final EnumCounts<Violation> violations = new EnumCounts<>(Violation.class);
    private final ViolationExamples examples = new ViolationExamples();
    private final int total;
    private long waited;

    SchedulesChecker(List<Expected> schedules, List<Run> runs) {
        total = runs.size();
        for (Expected schedule : schedules) {
            List<Run> own = runs.stream()
                    .filter(run -> run.schedule().equals(schedule.name()))
                    .sorted(Comparator.comparing(Run::dueAt))
                    .toList();
            checkTimes(schedule, own);
            if (schedule.waits()) {
                checkOverlap(schedule, own);
            }
        }
    }

    void addChecks(ProofResult verdict) {
        verdict.expectNonZero("occurrences", total, "No schedule ran, so schedules are untested.");
        violations.byKey().forEach((kind, count) -> verdict.addViolations(kind + "Occurrences", count));
        verdict.addExamples(examples.all());
        verdict.expectNonZero(
                "occurrencesThatWaited", waited, "No occurrence waited for an earlier one, so overlap is untested.");
    }

    private void checkTimes(Expected schedule, List<Run> runs) {
        Set<Instant> owed = new TreeSet<>();
        long last = schedule.upTo().getEpochSecond() / schedule.seconds();
        for (long n = schedule.after().getEpochSecond() / schedule.seconds() + 1; n <= last; n++) {
            owed.add(Instant.ofEpochSecond(n * schedule.seconds()));
        }
        Set<Instant> seen = new HashSet<>();
        for (Run run : runs) {
            if (!seen.add(run.dueAt())) {
                report(Violation.DUPLICATED, schedule, run.dueAt());
            } else if (!owed.remove(run.dueAt())) {
                report(Violation.UNEXPECTED, schedule, run.dueAt());
            }
            if (run.ranAt().isBefore(run.dueAt())) {
                report(Violation.EARLY, schedule, run.dueAt());
            }
        }
        owed.forEach(dueAt -> report(Violation.MISSING, schedule, dueAt));
    }

    private void checkOverlap(Expected schedule, List<Run> runs) {
        for (int i = 1; i < runs.size(); i++) {
            Instant previous = runs.get(i - 1).ranAt();
            Run run = runs.get(i);
            if (run.insertedAt().isBefore(previous)) {
                report(Violation.OVERLAPPING, schedule, run.dueAt());
            } else if (run.dueAt().isBefore(previous)) {
                waited++;
            }
        }
    }

    private void report(Violation violation, Expected schedule, Instant dueAt) {
        violations.add(violation);
        examples.add("occurrence, " + EnumCounts.key(violation), schedule.name() + " at " + dueAt);
    }
}
