package io.tailrace.proof.commands;

import io.tailrace.proof.ProofResult;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.child.LimitedHandlers;
import io.tailrace.proof.delivery.ViolationExamples;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;

/**
 * Checks the runs that {@link LimitedHandlers} reported against their limits. It counts only what is certain, so that a
 * slow machine causes no violation. Times are microseconds since the epoch, on the clock that the executors share with
 * the database. Performs no I/O.
 */
final class LimitsChecker {

    private static final long PERIOD = TimeUnit.MICROSECONDS.convert(LimitedHandlers.PERIOD);
    private static final long LEASE = TimeUnit.MICROSECONDS.convert(ExecutorChildSettings.LEASE);

    /** How long the permits of an executor outlast its session. */
    private static final long GRACE = TimeUnit.SECONDS.toMicros(1);

    /** The server ended the executors' sessions between these times. */
    record Cut(long from, long to) {}

    /** It started between {@code claimed} and {@code entered}, and lasted at least until {@code lastSeen}. */
    private record Run(String id, String name, String tenant, long claimed, long entered, long lastSeen) {}

    /** How many runs a limit had to count together with this one, including it. */
    private record Load(Run run, long count) {}

    private final List<Run> runs;
    private final List<Cut> cuts;

    /**
     * Parses the reports, of which those of one executor must be in order.
     *
     * @param leases when each {@code <id>/<attempt>} of an external handler was claimed
     */
    LimitsChecker(List<String> reports, Map<String, Long> leases, List<Cut> cuts) {
        Map<String, Run> latest = new LinkedHashMap<>();
        for (String report : reports) {
            // A kill can cut the last line short.
            if (report.endsWith(" .")) {
                String[] field = report.split(" ", -1);
                long claimed = leases.getOrDefault(field[0], Long.valueOf(field[3]));
                Run run = new Run(
                        field[0], field[1], field[2], claimed, Long.parseLong(field[4]), Long.parseLong(field[5]));
                latest.put(run.id() + " " + run.entered(), run);
            }
        }
        this.runs = List.copyOf(latest.values());
        this.cuts = cuts;
    }

    void addChecks(ProofResult verdict) {
        List<Run> slow = named(LimitedHandlers.SLOW);
        List<Run> counted = slow.stream()
                .filter(run -> !mayHaveLostItsPermit(run))
                .sorted(Comparator.comparingLong(Run::entered))
                .toList();
        verdict.put("limitedRuns", runs.size());
        verdict.put("limitedRunsExcused", slow.size() - counted.size());
        if (counted.stream().map(Run::name).distinct().count() < 2) {
            verdict.addGap("max-running was not tested with both transactional and external handlers.");
        }
        judge(verdict, "Running", LimitedHandlers.MAX_RUNNING, running(counted, (_, _) -> true));
        judge(
                verdict,
                "RunningPerTenant",
                LimitedHandlers.MAX_RUNNING_PER_TENANT,
                running(counted, (one, other) -> one.tenant().equals(other.tenant())));
        judge(verdict, "StartsInPeriod", LimitedHandlers.RATE, starts(named(LimitedHandlers.QUICK)));
    }

    /** Sorted by claim. */
    private List<Run> named(String prefix) {
        return runs.stream()
                .filter(run -> run.name().startsWith(prefix))
                .sorted(Comparator.comparingLong(Run::claimed))
                .toList();
    }

    /** The two exceptions to {@code max-running}: the executor was frozen beyond its lease, or had lost its session. */
    private boolean mayHaveLostItsPermit(Run run) {
        return run.lastSeen() - run.claimed() > LEASE
                || cuts.stream()
                        .anyMatch(cut -> run.claimed() <= cut.to() + GRACE && run.lastSeen() >= cut.from() + GRACE);
    }

    private static List<Load> running(List<Run> byEntry, BiPredicate<Run, Run> countTogether) {
        List<Load> loads = new ArrayList<>();
        List<Run> active = new ArrayList<>();
        for (Run run : byEntry) {
            active.removeIf(other -> other.lastSeen() <= run.entered());
            active.add(run);
            loads.add(new Load(
                    run,
                    active.stream()
                            .filter(other -> countTogether.test(run, other))
                            .count()));
        }
        return loads;
    }

    /** Counts, for the period that begins with each claim, the runs that were both claimed and entered in it. */
    private static List<Load> starts(List<Run> byClaim) {
        List<Load> loads = new ArrayList<>();
        for (int i = 0; i < byClaim.size(); i++) {
            long end = byClaim.get(i).claimed() + PERIOD;
            long count = byClaim.subList(i, byClaim.size()).stream()
                    .takeWhile(run -> run.claimed() < end)
                    .filter(run -> run.entered() < end)
                    .count();
            loads.add(new Load(byClaim.get(i), count));
        }
        return loads;
    }

    private static void judge(ProofResult verdict, String what, int allowed, List<Load> loads) {
        long most = loads.stream().mapToLong(Load::count).max().orElse(0);
        List<String> above = loads.stream()
                .filter(load -> load.count() > allowed)
                .map(load -> "tooMany%s: %d instead of %d, with run %s at %s"
                        .formatted(
                                what,
                                load.count(),
                                allowed,
                                load.run().id(),
                                Instant.EPOCH.plus(load.run().entered(), ChronoUnit.MICROS)))
                .toList();
        verdict.put("most" + what, most);
        verdict.addViolations("tooMany" + what, above.size());
        verdict.addExamples(ViolationExamples.first(above));
        if (most < allowed) {
            verdict.addGap("most%s stayed below %d, so that limit is untested.".formatted(what, allowed));
        }
    }
}
