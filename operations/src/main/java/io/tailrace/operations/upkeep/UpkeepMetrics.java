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
    private final Tags own;
    private final Counter woken;
    private final Counter announced;

    /** The latest result by channel; empty before the first check. */
    private final Map<String, Looked> looked = new ConcurrentHashMap<>();

    private record Looked(Seen seen, boolean isLag) {}

    UpkeepMetrics(MeterRegistry registry, String source, List<String> everyX, BooleanSupplier onDuty) {
        this.registry = registry;
        this.own = Tags.of("source", source);
        gauge("on.duty", "1 on the active instance", null, () -> onDuty.getAsBoolean() ? 1 : 0);
        gauge("overdue.rows", "Rows that are overdue", null, () -> all(Seen::rows));
        gauge("oldest.overdue.age", "Longest delay of an overdue row", "seconds", () -> all(Seen::oldestSeconds));
        gauge("lagging", "1 if lag explains the overdue rows", null, this::lagging);
        this.woken = counter("woken.rows", "Rows dispatched again", own);
        this.announced = counter("announced.rows", "Dead letters requested again", own);
        for (Job job : Job.values()) {
            failures(job);
            timer(job);
        }
        everyX.forEach(x -> expired(x, 0));
    }

    private double all(ToDoubleFunction<Seen> what) {
        return looked.values().stream()
                .map(Looked::seen)
                .reduce(Seen::plus)
                .map(what::applyAsDouble)
                .orElse(Double.NaN);
    }

    private double lagging() {
        return looked.isEmpty() ? Double.NaN : looked.values().stream().anyMatch(Looked::isLag) ? 1 : 0;
    }

    void overdue(String x, Seen seen, boolean lag) {
        looked.put(x, new Looked(seen, lag));
    }

    void woken(Seen rows) {
        woken.increment(rows.pending());
        announced.increment(rows.dead());
    }

    void expired(String x, long letters) {
        counter("expired.letters", "Expired dead letters", own.and("x", x)).increment(letters);
    }

    void purged(String table, long rows) {
        counter("purged.rows", "Deleted rows", own.and("table", table)).increment(rows);
    }

    void failed(Job job) {
        failures(job).increment();
    }

    void took(Job job, Duration time) {
        timer(job).record(time);
    }

    /** Resets the gauges to NaN, because another instance may report them now. */
    void offDuty() {
        looked.clear();
    }

    /** Prometheus has a label {@code job} of its own and renames a scraped one; {@code task} keeps its name. */
    private Tags of(Job job) {
        return own.and("task", job.text(), "job", job.text());
    }

    private Counter failures(Job job) {
        return counter("failures", "Failed passes", of(job));
    }

    private Timer timer(Job job) {
        return Timer.builder(PREFIX + "pass")
                .description("Duration of passes")
                .tags(of(job))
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
                .tags(own)
                .strongReference(true)
                .register(registry);
    }
}
