package io.tailrace.operations.upkeep;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tailrace.contract.MetricNames;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of the upkeep jobs, tagged with {@code source}. The overdue and lag gauges are NaN on an instance that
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
    private final List<Counter> dispatched;
    private final List<Counter> announced;

    /** The latest result by channel; empty before the first check. */
    private final Map<String, CheckResult> results = new ConcurrentHashMap<>();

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
        this.dispatched = counters("dispatched.rows", "Rows dispatched again", tags);
        this.announced = counters("requested.dead.letters", "Dead letters requested again", tags);
        for (Job job : Job.values()) {
            failures(job);
            timer(job);
        }
        channels.forEach(channel -> recordExpired(channel, 0));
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

    void recordDispatched(OverdueCounts rows) {
        dispatched.forEach(counter -> counter.increment((double) rows.pending()));
        announced.forEach(counter -> counter.increment((double) rows.dead()));
    }

    void recordExpired(String channel, long letters) {
        counters("expired.letters", "Expired dead letters", tags.and("x", channel))
                .forEach(counter -> counter.increment((double) letters));
    }

    void recordPurged(String table, long rows) {
        counters("purged.rows", "Deleted rows", tags.and("table", table))
                .forEach(counter -> counter.increment((double) rows));
    }

    void recordFailure(Job job) {
        failures(job).forEach(Counter::increment);
    }

    void recordDuration(Job job, Duration time) {
        timer(job).record(time);
    }

    /** Resets the gauges to NaN, because another instance may report them now. */
    void resetGauges() {
        results.clear();
    }

    /** Prometheus has a label {@code job} of its own and renames a scraped one; {@code task} keeps its name. */
    private Tags jobTags(Job job) {
        return tags.and("task", job.text(), "job", job.text());
    }

    private List<Counter> failures(Job job) {
        return counters("failures", "Failed passes", jobTags(job));
    }

    private Timer timer(Job job) {
        return Timer.builder(PREFIX + "pass")
                .description("Duration of passes")
                .tags(jobTags(job))
                .register(registry);
    }

    private List<Counter> counters(String name, String description, Tags allTags) {
        return MetricNames.withAlias(PREFIX + name).stream()
                .map(each -> Counter.builder(each)
                        .description(description)
                        .tags(allTags)
                        .register(registry))
                .toList();
    }

    private void gauge(String name, String description, @Nullable String unit, DoubleSupplier value) {
        for (String each : MetricNames.withAlias(PREFIX + name)) {
            Gauge.builder(each, value::getAsDouble)
                    .description(description)
                    .baseUnit(unit)
                    .tags(tags)
                    .strongReference(true)
                    .register(registry);
        }
    }
}
