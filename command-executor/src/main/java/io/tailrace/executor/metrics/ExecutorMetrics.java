package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.search.Search;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.history.Activity;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Registers and updates the Micrometer meters of one channel's workers. To bound cardinality, the {@code name} tag is
 * {@value #NO_HANDLER} for all names without a handler. Thread-safe.
 */
public final class ExecutorMetrics extends HandlerMetrics {

    /** The {@code name} tag of rows without a handler. */
    public static final String NO_HANDLER = "(no handler)";

    private final AtomicInteger queued = new AtomicInteger();
    private final AtomicInteger assigned = new AtomicInteger();
    private final AtomicInteger sourceDown = new AtomicInteger();
    private final Timer dueLag;
    private final String channel;
    private final Activity activity;

    /** A {@link System#nanoTime} value; null if all rows read are finished. */
    private volatile @Nullable Long oldestUnfinishedNanos;

    /** Caches the counters that every row updates, to avoid registry lookups. */
    private final ConcurrentMap<Processed, Counter> processed = new ConcurrentHashMap<>();

    private final Set<String> unavailableNames = ConcurrentHashMap.newKeySet();

    private record Processed(String name, Outcome outcome) {}

    /** The reason why a worker retries a claim without using an attempt. */
    public enum BackoffReason {
        /** Another worker has the key or the row. */
        BUSY,
        /** The row's transaction is not visible yet. */
        UNSEEN,
        /** The row is due in less than a second. */
        EARLY,
        /** Serialization failure or deadlock. */
        CONFLICT,
        /** The database is out of disk space, memory or locks. */
        OUTAGE,
        /** The connection was lost. */
        LOST,
        /** The handler's transaction was rolled back, and a second claim stores its failure. */
        UNSTAMPED,
        /** An external run has found its lease gone when it stamped its result. */
        FENCED
    }

    /** The outcome of one claim, used as the {@code outcome} tag. */
    public enum Outcome {
        COMPLETED,
        FAILED,
        DEAD,
        SNOOZED,
        UNAVAILABLE,
        /** The row's name is paused. */
        HELD,
        BEHIND,
        EARLY,
        /** The row was already completed or cancelled. */
        SETTLED,
        /** The row had a higher revision, so its stored outcome was sent again. */
        REPEATED,
        ROW_GONE
    }

    /** Creates metrics whose history nobody records. */
    public ExecutorMetrics(MeterRegistry registry, String source, String subscription, int workers) {
        this(registry, source, subscription, workers, new Activity());
    }

    /** @param subscription a subscription's name, or {@code commands} */
    public ExecutorMetrics(MeterRegistry registry, String source, String subscription, int workers, Activity activity) {
        super(registry, source, subscription);
        this.channel = subscription;
        this.activity = activity;
        this.dueLag = Timer.builder(PREFIX + "due.lag")
                .tags(commonTags)
                .publishPercentileHistogram()
                .register(registry);
        registry.gauge(PREFIX + "queued", commonTags, queued);
        registry.gauge(PREFIX + "partitions", commonTags, assigned);
        registry.gauge(PREFIX + "source.down", commonTags, sourceDown);
        gauge("workers", "Worker threads", () -> workers, null);
        age("oldest.overdue.age", "Time since the oldest unfinished row was read", this::oldestAge);
        // These counters are exported from the start.
        List.of("handler.missing", "unreadable", "client.restarts").forEach(name -> count(name, 0));
    }

    public void registerBusyWorkers(Supplier<Number> busy, Supplier<Number> external) {
        gauge("running", "Busy workers, up to the configured number", busy, null);
        gauge("running.external", "External handlers that are running", external, null);
    }

    public void registerConsuming(BooleanSupplier isConsuming) {
        gauge("consuming", "1 while the executor reads from Kafka", () -> isConsuming.getAsBoolean() ? 1 : 0, null);
    }

    public void registerStuckHandlers(Supplier<Number> runs) {
        gauge("stuck.handlers", "Handlers still running 10 s after their timeout; each occupies a worker", runs, null);
    }

    public void registerHandlerSets(Supplier<Number> sets) {
        gauge("handler.sets", "Distinct handler sets among the executors of the source", sets, null);
    }

    public void registerPauses(Supplier<Map<String, PauseKind>> pauses) {
        activity.watchPauses(channel, pauses);
        for (PauseKind kind : PauseKind.values()) {
            registerPausedNames(
                    kind.text(), () -> Collections.frequency(pauses.get().values(), kind));
        }
    }

    public void registerPausedNames(String kind, Supplier<Number> names) {
        gauge("paused.names", "Paused names", names, null, "kind", kind);
    }

    public void registerUnavailableAge(String name, DoubleSupplier oldestSeconds) {
        String label = label(name);
        if (unavailableNames.add(label)) {
            age("unavailable.age", "Longest current wait for an unavailable dependency", oldestSeconds, "name", label);
        }
    }

    public void registerScrubLag(DoubleSupplier lagSeconds) {
        age("scrub.lag", "Age of the oldest pending scrub", lagSeconds);
        // Prometheus sees no increase in a counter that starts at 1.
        count("scrub.refused.rows", 0);
    }

    public void recordScrubbed(int rows) {
        count("scrubbed.rows", rows);
    }

    /** Counts a finished row that keeps its secrets because the database rejected the update. */
    public void recordScrubRejected() {
        count("scrub.refused.rows", 1);
    }

    public void setQueued(int rows) {
        queued.set(rows);
    }

    /** Sets the {@link System#nanoTime} at which the oldest unfinished row was read; empty if there is none. */
    public void oldestUnfinishedNanos(OptionalLong nanos) {
        oldestUnfinishedNanos = nanos.isPresent() ? nanos.getAsLong() : null;
    }

    private double oldestAge() {
        Long oldest = oldestUnfinishedNanos;
        return oldest == null ? 0 : Math.max(0, System.nanoTime() - oldest) / 1e9;
    }

    public void setAssignedPartitions(int partitions) {
        assigned.set(partitions);
    }

    public void setSourceDown(boolean down) {
        sourceDown.set(down ? 1 : 0);
    }

    /** Counts a record on an internal topic that cannot be decoded. */
    public void recordUnreadable() {
        count("unreadable", 1);
    }

    /** Counts a replacement of the Kafka consumer. */
    public void intakeRestarted() {
        count("client.restarts", 1);
    }

    /**
     * Records the time from a row's due time to the start of its handler.
     *
     * @param lagMillis for the metric, which leaves out a pause: more executors would not have shortened that
     * @param latenessMillis for the history, which includes it
     */
    public void recordDueLag(String name, long lagMillis, long latenessMillis) {
        activity.handlerStarted(channel, name, Duration.ofMillis(latenessMillis));
        dueLag.record(lagMillis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void recordDuration(String name, Duration duration) {
        super.recordDuration(name, duration);
        activity.handlerReturned(channel, name, duration);
    }

    /** Counts a run that failed, whether or not it used an attempt. */
    public void recordFailure(String name, String errorClass) {
        activity.failed(channel, name, errorClass);
    }

    public void recordOutcome(String name, Outcome outcome) {
        if (outcome == Outcome.COMPLETED) {
            activity.completed(channel, name);
        }
        processed
                .computeIfAbsent(new Processed(label(name), outcome), this::processedCounter)
                .increment();
    }

    public void recordAttempts(String name, int used) {
        count("attempts", used, "name", label(name));
    }

    /** Counts that a limit has made the rows of a name and tenant wait in this executor. */
    public void recordLimitWait(String limit) {
        count("limited", 1, "limit", limit, "action", "waited");
    }

    public void recordParked(String limit) {
        count("limited", 1, "limit", limit, "action", "parked");
    }

    public void recordMissingHandler() {
        count("handler.missing", 1);
    }

    public void recordBackoff(BackoffReason reason) {
        count("backoffs", 1, "why", tagValue(reason));
    }

    /** Counts a reply that Kafka acknowledged. */
    public void recordReply(RecordKind kind) {
        count("replies", 1, "kind", kind.text());
    }

    /** Counts a reply that failed to send and will be rebuilt. */
    public void recordFailedReply() {
        count("replies.failed", 1);
    }

    /** Counts a reply that was too old to send and will be rebuilt. */
    public void recordOutdatedReply() {
        count("replies.outdated", 1);
    }

    private Counter processedCounter(Processed key) {
        var tags = commonTags.and("name", key.name(), "outcome", tagValue(key.outcome()));
        return Counter.builder(PREFIX + "processed").tags(tags).register(registry);
    }

    private void age(String name, String description, DoubleSupplier seconds, String... tags) {
        gauge(name, description + "; 0 if there is none", seconds::getAsDouble, "seconds", tags);
    }

    private void gauge(String name, String description, Supplier<Number> value, @Nullable String unit, String... tags) {
        Gauge.builder(PREFIX + name, value)
                .description(description)
                .baseUnit(unit)
                .tags(commonTags.and(tags))
                .register(registry);
    }

    /** Removes the gauges of an executor that is being replaced, which would keep reporting its last values. */
    public static void removeGauges(MeterRegistry registry, String source) {
        Search.in(registry)
                .name(name -> name.startsWith(PREFIX))
                .tag("source", source)
                .gauges()
                .forEach(registry::remove);
    }
}
