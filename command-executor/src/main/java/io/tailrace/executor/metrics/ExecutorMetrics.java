package io.tailrace.executor.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tailrace.contract.MetricNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.RecordKind;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Registers and updates the executor's Micrometer meters. Each has the tags {@code source} and {@code subscription},
 * because a process may run several executors. Thread-safe.
 *
 * <p>To bound cardinality, the {@code name} tag is {@value #NO_HANDLER} for all names without a handler. {@link NameTagLimiter}
 * also limits the names that match an event pattern.
 */
public final class ExecutorMetrics {

    /** The prefix of all meter names. */
    public static final String PREFIX = "tailrace.executor.";

    /** The {@code name} tag of rows without a handler. */
    public static final String NO_HANDLER = "(no handler)";

    private static final String SECONDS = "seconds";

    private final MeterRegistry registry;
    private final Tags commonTags;
    private final NameTagLimiter names = new NameTagLimiter();
    private final AtomicInteger queued;
    private final AtomicInteger assigned;
    private final AtomicInteger sourceDown;
    private final Timer dueLag;

    /** A {@link System#nanoTime} value; null if all rows read are finished. */
    private volatile @Nullable Long oldestUnfinishedNanos;

    private final Counter missing;
    private final Counter unreadable;
    private final List<Counter> restarts;

    /** Caches the meters that every row updates, to avoid registry lookups. */
    private final ConcurrentMap<String, Timer> durations = new ConcurrentHashMap<>();

    private final ConcurrentMap<Processed, Counter> processed = new ConcurrentHashMap<>();
    private final ConcurrentMap<String, List<Gauge>> unavailable = new ConcurrentHashMap<>();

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
        /** An external run lost its claim, and its result was discarded. */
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

    /** Creates the meters for commands. */
    public ExecutorMetrics(MeterRegistry registry, String source, int workers) {
        this(registry, source, Topics.COMMANDS, workers);
    }

    /** @param subscription a subscription's name, or {@code commands} */
    public ExecutorMetrics(MeterRegistry registry, String source, String subscription, int workers) {
        this.registry = registry;
        this.commonTags = Tags.of("source", source, "subscription", subscription);
        this.queued =
                Objects.requireNonNull(registry.gauge("tailrace.executor.queued", commonTags, new AtomicInteger()));
        this.assigned =
                Objects.requireNonNull(registry.gauge("tailrace.executor.partitions", commonTags, new AtomicInteger()));
        this.sourceDown = Objects.requireNonNull(
                registry.gauge("tailrace.executor.source.down", commonTags, new AtomicInteger()));
        gauge("tailrace.executor.workers", "Worker threads", null, commonTags, () -> workers);
        gauge(
                "tailrace.executor.oldest.overdue.age",
                "Time since the oldest unfinished row was read; 0 if there is none",
                SECONDS,
                commonTags,
                this::oldestAge);
        this.dueLag = Timer.builder("tailrace.executor.due.lag")
                .tags(commonTags)
                .publishPercentileHistogram()
                .register(registry);
        this.missing = Counter.builder("tailrace.executor.handler.missing")
                .tags(commonTags)
                .register(registry);
        this.unreadable =
                Counter.builder("tailrace.executor.unreadable").tags(commonTags).register(registry);
        this.restarts = counters("tailrace.executor.client.restarts", commonTags);
    }

    public void registerBusyWorkers(IntSupplier busy) {
        gauge("tailrace.executor.running", "Busy workers", null, commonTags, busy::getAsInt);
    }

    public void registerStuckHandlers(IntSupplier runs) {
        gauge(
                "tailrace.executor.stuck.handlers",
                "Handlers still running 10 s after their timeout; each occupies a worker",
                null,
                commonTags,
                runs::getAsInt);
    }

    public void registerHandlerSets(IntSupplier sets) {
        gauge(
                "tailrace.executor.handler.sets",
                "Distinct handler sets among the executors of the source",
                null,
                commonTags,
                sets::getAsInt);
    }

    public void registerPausedNames(String kind, IntSupplier names) {
        gauge("tailrace.executor.paused.names", "Paused names", null, commonTags.and("kind", kind), names::getAsInt);
    }

    public void registerUnavailableAge(String name, DoubleSupplier oldestSeconds) {
        unavailable.computeIfAbsent(
                names.label(name),
                key -> gauge(
                        "tailrace.executor.unavailable.age",
                        "Longest current wait for an unavailable dependency; 0 if there is none",
                        SECONDS,
                        commonTags.and("name", key),
                        oldestSeconds::getAsDouble));
    }

    public void registerScrubLag(DoubleSupplier lagSeconds) {
        gauge(
                "tailrace.executor.scrub.lag",
                "Age of the oldest pending scrub; 0 if there is none",
                SECONDS,
                commonTags,
                lagSeconds::getAsDouble);
    }

    public void recordScrubbed(int rows) {
        Counter.builder("tailrace.executor.scrubbed.rows")
                .tags(commonTags)
                .register(registry)
                .increment(rows);
    }

    /** Counts a finished row that keeps its secrets because the database rejected the update. */
    public void recordScrubRejected() {
        Counter.builder("tailrace.executor.scrub.refused.rows")
                .tags(commonTags)
                .register(registry)
                .increment();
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
        unreadable.increment();
    }

    /** Counts a replacement of the Kafka consumer. */
    public void intakeRestarted() {
        restarts.forEach(Counter::increment);
    }

    /** Records the time from a row's due time to the start of its handler. */
    public void recordDueLag(long lagMillis) {
        dueLag.record(lagMillis, TimeUnit.MILLISECONDS);
    }

    public void recordDuration(String name, Duration duration) {
        durations
                .computeIfAbsent(
                        names.label(name),
                        key -> Timer.builder("tailrace.executor.duration")
                                .tags(commonTags.and("name", key))
                                .register(registry))
                .record(duration);
    }

    public void recordOutcome(String name, Outcome outcome) {
        processed
                .computeIfAbsent(
                        new Processed(names.label(name), outcome),
                        key -> Counter.builder("tailrace.executor.processed")
                                .tags(commonTags.and("name", key.name(), "outcome", tagValue(outcome)))
                                .register(registry))
                .increment();
    }

    public void recordAttempts(String name, int used) {
        Counter.builder("tailrace.executor.attempts")
                .tags(commonTags.and("name", names.label(name)))
                .register(registry)
                .increment(used);
    }

    public void recordMissingHandler() {
        missing.increment();
    }

    public void recordBackoff(BackoffReason reason) {
        counters("tailrace.executor.backoffs", commonTags.and("why", tagValue(reason)))
                .forEach(Counter::increment);
    }

    /** Counts a reply that Kafka acknowledged. */
    public void recordReply(RecordKind kind) {
        counters("tailrace.executor.replies", commonTags.and("kind", kind.text()))
                .forEach(Counter::increment);
    }

    /** Counts a reply that failed to send and will be rebuilt. */
    public void recordFailedReply() {
        counters("tailrace.executor.replies.failed", commonTags).forEach(Counter::increment);
    }

    /** Counts a reply that was too old to send and will be rebuilt. */
    public void recordOutdatedReply() {
        counters("tailrace.executor.replies.outdated", commonTags).forEach(Counter::increment);
    }

    private List<Counter> counters(String name, Tags tags) {
        return MetricNames.withAlias(name).stream()
                .map(each -> Counter.builder(each).tags(tags).register(registry))
                .toList();
    }

    private List<Gauge> gauge(
            String name, String description, @Nullable String unit, Tags tags, Supplier<Number> value) {
        return MetricNames.withAlias(name).stream()
                .map(each -> Gauge.builder(each, value)
                        .description(description)
                        .baseUnit(unit)
                        .tags(tags)
                        .strongReference(true)
                        .register(registry))
                .toList();
    }

    private static String tagValue(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
