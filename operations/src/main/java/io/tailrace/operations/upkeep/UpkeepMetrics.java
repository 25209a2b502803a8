package io.tailrace.operations.upkeep;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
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
    private final Counter dispatched;
    private final Counter announced;

    /** The latest result by channel; empty before the first check. */
    private final Map<String, CheckResult> results = new ConcurrentHashMap<>();

    private record CheckResult(OverdueCounts counts, boolean isLag) {}

    UpkeepMetrics(MeterRegistry registry, String source, List<String> channels, BooleanSupplier active) {
        this.registry = registry;
        this.tags = Tags.of("source", source);
        gauge("on.duty", "1 on the active instance", null, () -> active.getAsBoolean() ? 1 : 0);
        gauge("overdue.rows", "Rows that are overdue", null, () -> aggregate(OverdueCounts::rows));
        gauge(
                "oldest.overdue.age",
                "Longest delay of an overdue row",
                "seconds",
                () -> aggregate(OverdueCounts::oldestSeconds));
        gauge("lagging", "1 if lag explains the overdue rows", null, this::lagging);
        this.dispatched = counter("woken.rows", "Rows dispatched again", tags);
        this.announced = counter("announced.rows", "Dead letters requested again", tags);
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
        dispatched.increment(rows.pending());
        announced.increment(rows.dead());
    }

    void recordExpired(String channel, long letters) {
        counter("expired.letters", "Expired dead letters", tags.and("x", channel))
                .increment(letters);
    }

    void recordPurged(String table, long rows) {
        counter("purged.rows", "Deleted rows", tags.and("table", table)).increment(rows);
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
