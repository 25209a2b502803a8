package io.tailrace.operations.upkeep;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.verify.VerifyReport;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of the upkeep jobs, tagged with {@code source}. The gauges of their results are NaN on an instance that
 * does not hold the upkeep lock. Thread-safe.
 */
public final class UpkeepMetrics {

    public static final String PREFIX = "tailrace.upkeep.";

    /** The periodic jobs of upkeep. */
    enum Job {
        RECONCILE,
        RETENTION;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final MeterRegistry registry;
    private final Tags tags;
    private final Counter dispatched;
    private final Counter announced;

    /** The latest result by channel; empty before the first check. */
    private final Map<String, CheckResult> results = new ConcurrentHashMap<>();

    /** By verdict; empty until this instance has read the stored alarm. */
    private final Map<Verdict, Long> wrongRows = new ConcurrentHashMap<>();

    /** The end of the last complete verification, or the start of the first; null while this instance runs none. */
    private volatile @Nullable Long verifiedNanos;

    private volatile double unknownRows = Double.NaN;
    private volatile double unsafeSettings = Double.NaN;
    private volatile double purgeBlocked = Double.NaN;
    private final Map<String, Double> tableBytes = new ConcurrentHashMap<>();

    private record CheckResult(OverdueCounts counts, boolean isLag) {}

    UpkeepMetrics(MeterRegistry registry, String source, List<String> channels, BooleanSupplier active) {
        this.registry = registry;
        this.tags = Tags.of("source", source);
        gauge("active", "1 on the active instance", null, () -> active.getAsBoolean() ? 1 : 0);
        gauge("overdue.rows", "Rows that are overdue", null, () -> aggregate(OverdueCounts::rows));
        gauge(
                "oldest.overdue.age",
                "Longest delay of an overdue row",
                "seconds",
                () -> aggregate(OverdueCounts::oldestSeconds));
        gauge("lagging", "1 if lag explains the overdue rows", null, this::lagging);
        gauge("unsafe.topic.settings", "Topic settings that can lose needed records", null, () -> unsafeSettings);
        gauge(
                "purge.blocked",
                "1 if the last purge failed or was postponed",
                null,
                () -> active.getAsBoolean() ? purgeBlocked : Double.NaN);
        this.dispatched = counter("dispatched.rows", "Rows dispatched again", tags);
        this.announced = counter("requested.dead.letters", "Dead letters requested again", tags);
        for (Job job : Job.values()) {
            failures(job);
            timer(job);
        }
        channels.forEach(channel -> recordExpired(channel, 0));
        registerVerification(active);
    }

    private void registerVerification(BooleanSupplier active) {
        for (Verdict verdict : List.of(Verdict.MISSING, Verdict.DOUBLED)) {
            Gauge.builder(
                            PREFIX + "wrong.rows",
                            () -> active.getAsBoolean() && wrongRows.containsKey(verdict)
                                    ? wrongRows.getOrDefault(verdict, 0L)
                                    : Double.NaN)
                    .description("Rows that verification has found missing or doubled, until they are mended")
                    .tags(tags.and("verdict", verdict.text()))
                    .strongReference(true)
                    .register(registry);
        }
        gauge("unknown.rows", "Rows that the last verification could not judge", null, () -> unknownRows);
        gauge("verify.age", "Time since the last complete verification", "seconds", () -> {
            Long since = verifiedNanos;
            return since == null ? Double.NaN : (System.nanoTime() - since) / 1e9;
        });
        recordUnverified(Duration.ZERO);
        verifyTimer();
    }

    void beginVerification() {
        verifiedNanos = Objects.requireNonNullElseGet(verifiedNanos, System::nanoTime);
    }

    void recordAlarm(Optional<VerifyRecords.Alarm> alarm) {
        wrongRows.put(Verdict.MISSING, alarm.map(VerifyRecords.Alarm::missing).orElse(0L));
        wrongRows.put(Verdict.DOUBLED, alarm.map(VerifyRecords.Alarm::doubled).orElse(0L));
    }

    /** @param hasBacklog whether earlier rows were left out, so that no pass counts as complete */
    void recordVerification(VerifyReport report, Duration time, boolean hasBacklog) {
        verifyTimer().record(time);
        unknownRows = (double) report.count(Verdict.UNKNOWN);
        if (!report.hasPassingGap() && !hasBacklog) {
            verifiedNanos = System.nanoTime();
        }
    }

    void recordUnverified(Duration skipped) {
        counter("unverified.seconds", "Time whose rows verification has left out", tags)
                .increment(skipped.toMillis() / 1e3);
    }

    void resetVerification() {
        wrongRows.clear();
        verifiedNanos = null;
        unknownRows = Double.NaN;
    }

    private Timer verifyTimer() {
        return Timer.builder(PREFIX + "verify.pass")
                .description("Duration of verifications")
                .tags(tags)
                .register(registry);
    }

    private double aggregate(ToDoubleFunction<OverdueCounts> field) {
        return results.values().stream()
                .map(CheckResult::counts)
                .reduce(OverdueCounts::plus)
                .map(field::applyAsDouble)
                .orElse(Double.NaN);
    }

    private double lagging() {
        return results.isEmpty() ? Double.NaN : results.values().stream().anyMatch(CheckResult::isLag) ? 1 : 0;
    }

    void recordOverdue(String channel, OverdueCounts counts, boolean lag) {
        results.put(channel, new CheckResult(counts, lag));
    }

    void retainOverdue(List<String> channels) {
        results.keySet().retainAll(channels);
    }

    void recordDispatched(OverdueCounts rows) {
        dispatched.increment((double) rows.pending());
        announced.increment((double) rows.dead());
    }

    void recordExpired(String channel, long letters) {
        counter("expired.letters", "Expired dead letters", tags.and("x", channel))
                .increment((double) letters);
    }

    void recordPurged(String table, long rows) {
        counter("purged.rows", "Deleted rows", tags.and("table", table)).increment((double) rows);
    }

    void recordPurgeBlocked(boolean isBlocked) {
        purgeBlocked = isBlocked ? 1 : 0;
    }

    void recordUnsafeSettings(int settings) {
        unsafeSettings = settings;
    }

    void recordTableSize(String table, double bytes) {
        if (tableBytes.put(table, bytes) == null) {
            Gauge.builder(PREFIX + "table.size", () -> tableBytes.getOrDefault(table, Double.NaN))
                    .description("Size of a table with its indexes and partitions")
                    .baseUnit("bytes")
                    .tags(tags.and("table", table))
                    .strongReference(true)
                    .register(registry);
        }
    }

    void recordFailure(Job job) {
        failures(job).increment();
    }

    void recordDuration(Job job, Duration time) {
        timer(job).record(time);
    }

    /** Resets the gauges to NaN, because another instance may report them now. */
    void resetGauges() {
        results.clear();
        unsafeSettings = Double.NaN;
        tableBytes.replaceAll((_, _) -> Double.NaN);
    }

    /** Prometheus has a label {@code job} of its own and renames a scraped one; {@code task} keeps its name. */
    private Tags jobTags(Job job) {
        return tags.and("task", job.text(), "job", job.text());
    }

    private Counter failures(Job job) {
        return counter("failures", "Failed passes", jobTags(job));
    }

    private Timer timer(Job job) {
        return Timer.builder(PREFIX + "pass")
                .description("Duration of passes")
                .tags(jobTags(job))
                .register(registry);
    }

    private Counter counter(String name, String description, Tags allTags) {
        return Counter.builder(PREFIX + name)
                .description(description)
                .tags(allTags)
                .register(registry);
    }

    private void gauge(String name, String description, @Nullable String unit, DoubleSupplier value) {
        Gauge.builder(PREFIX + name, value::getAsDouble)
                .description(description)
                .baseUnit(unit)
                .tags(tags)
                .strongReference(true)
                .register(registry);
    }
}
