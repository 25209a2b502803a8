package io.tailrace.router.observe;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;

/**
 * Registers and updates the {@code tailrace.router.*} metrics. They include uncommitted work, so the rows of an aborted
 * transaction are counted again. Label values are bounded: channels, reasons and unavailable topics. Thread-safe.
 */
public final class RouterMetrics {

    private static final String PREFIX = "tailrace.router.";

    /** Bucket bounds must be positive, so 0.5 is the bucket for zero attempts. */
    private static final double[] ATTEMPTS = {0.5, 1, 2, 3, 5, 10, 20};

    private final MeterRegistry registry;
    private final Timer commitToRouted;
    private final Timer lateness;
    private final Timer blocked;
    private final DistributionSummary attempts;
    private final Set<TaskLanes> tasks = ConcurrentHashMap.newKeySet();
    private final AtomicInteger destinationsDown = new AtomicInteger();
    private final AtomicInteger intakeStopped = new AtomicInteger();
    private final MultiGauge topicDown;
    /** Cached, because a registry lookup is significant next to the microseconds that a row takes. */
    private final Map<String, Counter> counters = new ConcurrentHashMap<>();

    public RouterMetrics(MeterRegistry registry) {
        this(registry, InstantSource.system());
    }

    /** Registers the meters eagerly, so that rates start from zero and include the first row. */
    public RouterMetrics(MeterRegistry registry, InstantSource clock) {
        this.registry = registry;
        this.commitToRouted = timer("commit.to.routed", "Time from a row's commit until it is routed");
        this.lateness = timer("lateness", "Time from a command's due time until it is dispatched");
        this.blocked = timer("blocked", "How long a key was blocked");
        this.attempts = DistributionSummary.builder(PREFIX + "attempts")
                .description("Failed attempts of an event before it was delivered or became a dead letter")
                .serviceLevelObjectives(ATTEMPTS)
                .register(registry);
        gauge("blocked.keys", "Keys that have waiting rows", TaskLanes::keys);
        gauge("parked.rows", "Rows that wait on lanes", TaskLanes::rows);
        gauge("parked.bytes", "Size of the rows that wait on lanes", TaskLanes::bytes);
        gauge("scheduled.commands", "Commands that are not yet due", TaskLanes::commands);
        Gauge.builder(PREFIX + "oldest.blocked.age", tasks, all -> age(oldest(all), clock.millis()))
                .description("Time since the oldest blocked key became blocked")
                .baseUnit("seconds")
                .register(registry);
        Gauge.builder(PREFIX + "destinations.down", destinationsDown, Number::doubleValue)
                .description("Unavailable destinations that rows wait for")
                .register(registry);
        for (String x : List.of(Topics.EVENTS, Topics.COMMANDS)) {
            routedCounter(x);
            retrying(x);
            for (Reason reason : Reason.values()) {
                deadLetters(x, reason);
            }
        }
        releasedOf(Topics.COMMANDS);
        Gauge.builder(PREFIX + "intake.stopped", intakeStopped, Number::doubleValue)
                .description("1 while an outage suspends the consumption of all rows")
                .register(registry);
        this.topicDown = MultiGauge.builder(PREFIX + "topic.down")
                .description("1 for each topic that cannot be written: a destination, or one of Tailrace's own")
                .register(registry);
    }

    /** Adds a task, which counts toward the gauges until it is unregistered. */
    public TaskLanes opened() {
        TaskLanes lanes = new TaskLanes(blocked);
        tasks.add(lanes);
        return lanes;
    }

    public void closed(TaskLanes lanes) {
        tasks.remove(lanes);
    }

    public void routed(String x, Duration sinceCommit) {
        routedCounter(x).increment();
        commitToRouted.record(sinceCommit);
    }

    public void due(String x, Duration late) {
        routedCounter(x).increment();
        lateness.record(late);
    }

    public void retried(String x) {
        retrying(x).increment();
    }

    public void released(String x) {
        releasedOf(x).increment();
    }

    public void deadLettered(String x, Reason reason) {
        deadLetters(x, reason).increment();
    }

    /** Records the failed attempts of an event that was delivered or became a dead letter. */
    public void settledAfter(int failedAttempts) {
        attempts.record(failedAttempts);
    }

    /** Sets the number of unavailable destinations that rows wait for. */
    public void destinationsDown(int count) {
        destinationsDown.set(count);
    }

    /**
     * Replaces the series of unwritable topics.
     *
     * @param states the {@code state} label, by topic
     */
    public void topicsDown(Map<String, String> states) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        states.forEach((topic, state) -> rows.add(MultiGauge.Row.of(Tags.of("topic", topic, "state", state), 1)));
        topicDown.register(rows, true);
    }

    public void intakeStopped(boolean isStopped) {
        intakeStopped.set(isStopped ? 1 : 0);
    }

    private Counter routedCounter(String x) {
        return counter("routed", "Rows routed", x);
    }

    private Counter retrying(String x) {
        return counter("retried", "Failed attempts that are retried", x);
    }

    private Counter releasedOf(String x) {
        return counter("released", "Rows dispatched from lanes to executors", x);
    }

    private Counter deadLetters(String x, Reason reason) {
        return counters.computeIfAbsent(
                "dead.letters " + x + ' ' + reason,
                any -> Counter.builder(PREFIX + "dead.letters")
                        .description("Rows that became dead letters")
                        .tag("x", x)
                        .tag("reason", reason.text())
                        .register(registry));
    }

    private static long oldest(Set<TaskLanes> tasks) {
        return tasks.stream().mapToLong(TaskLanes::oldest).min().orElse(Long.MAX_VALUE);
    }

    private Counter counter(String name, String description, String x) {
        return counters.computeIfAbsent(
                name + ' ' + x,
                any -> Counter.builder(PREFIX + name)
                        .description(description)
                        .tag("x", x)
                        .register(registry));
    }

    private Timer timer(String name, String description) {
        return Timer.builder(PREFIX + name)
                .description(description)
                .publishPercentileHistogram()
                .register(registry);
    }

    private void gauge(String name, String description, ToLongFunction<TaskLanes> value) {
        Gauge.builder(PREFIX + name, tasks, all -> all.stream().mapToLong(value).sum())
                .description(description)
                .register(registry);
    }

    /** The age in seconds; 0 if {@code oldest} is {@code Long.MAX_VALUE}, which means none. */
    static double age(long oldest, long now) {
        return oldest == Long.MAX_VALUE ? 0 : Math.max(0, now - oldest) / 1000.0;
    }
}
