package io.tailrace.router.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.history.Activity;
import io.tailrace.kafka.offsets.TopicLosses;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Registers and updates the {@code tailrace.router.*} metrics. They include uncommitted work, so the rows of an aborted
 * transaction are counted again. Label values are bounded: channels, reasons and unavailable topics. Thread-safe.
 */
public final class RouterMetrics {

    private static final String PREFIX = "tailrace.router.";

    /** The name of each gauge of a router begins with one of these. */
    public static final List<String> GAUGE_PREFIXES =
            List.of(PREFIX, "tailrace.pending.", "tailrace.dead.", "tailrace.oldest.");

    /** Bucket bounds must be positive, so 0.5 is the bucket for zero attempts. */
    private static final double[] ATTEMPT_BUCKETS = {0.5, 1, 2, 3, 5, 10, 20};

    /** Longer than a takeover, so that the history has no entry for each deployment. */
    private static final Duration USUAL_WAIT_FOR_ENGINE = Duration.ofSeconds(30);

    private final MeterRegistry registry;
    private final Activity activity;
    private final Timer commitToRouted;
    private final Timer lateness;
    private final Timer blocked;
    private final DistributionSummary attempts;
    private final Set<TaskLaneMetrics> tasks = ConcurrentHashMap.newKeySet();
    private final AtomicInteger destinationsDown = new AtomicInteger();
    private final AtomicInteger intakeStopped = new AtomicInteger();
    private final AtomicLong unconfirmedSchemas = new AtomicLong();
    private final Counter lostSchemaIds;
    private Map<String, String> unwritableTopics = Map.of();
    private volatile Set<String> topicsWithoutSchema = Set.of();
    private final MultiGauge topicDown;
    private final MultiGauge topicLost;
    private final MultiGauge subscriptionWaiting;
    private final InstantSource clock;
    private volatile long lastBehindAt;
    private final Map<String, DeadLetterMetrics> deadLetters = new ConcurrentHashMap<>();
    /** Cached, because a registry lookup is significant next to the microseconds that a row takes. */
    private final Map<String, Counter> counters = new ConcurrentHashMap<>();

    /** Every row increments these, so they are found without building a key. */
    private final Map<String, Counter> routedByChannel = new ConcurrentHashMap<>();

    /** Creates metrics whose history nobody records. */
    public RouterMetrics(MeterRegistry registry, InstantSource clock) {
        this(registry, clock, new Activity());
    }

    /** Registers the meters eagerly, so that rates start from zero and include the first row. */
    public RouterMetrics(MeterRegistry registry, InstantSource clock, Activity activity) {
        this.registry = registry;
        this.activity = activity;
        this.commitToRouted = timer("commit.to.routed", "Time from a row's commit until it is routed");
        this.lateness = timer("lateness", "Time from a command's due time until it is dispatched");
        this.blocked = timer("blocked", "How long a key was blocked");
        this.attempts = DistributionSummary.builder(PREFIX + "attempts")
                .description("Failed attempts of an event before it was delivered or became a dead letter")
                .serviceLevelObjectives(ATTEMPT_BUCKETS)
                .register(registry);
        gauge("blocked.keys", "Keys that have waiting rows", TaskLaneMetrics::keys);
        gauge("stopped.keys", "Blocked keys that wait for an operator", TaskLaneMetrics::stoppedKeys);
        gauge("waiting.rows", "Rows that wait on lanes", TaskLaneMetrics::rows);
        gauge("waiting.bytes", "Size of the rows that wait on lanes", TaskLaneMetrics::bytes);
        gauge("scheduled.commands", "Commands that are not yet due", TaskLaneMetrics::commands);
        Gauge.builder(PREFIX + "oldest.blocked.age", tasks, all -> age(oldest(all), clock.millis()))
                .description("Time since the oldest blocked key became blocked")
                .baseUnit("seconds")
                .register(registry);
        Gauge.builder(PREFIX + "destinations.down", () -> destinationsDown.get() + topicsWithoutSchema.size())
                .description("Unavailable destinations that rows wait for")
                .register(registry);
        Gauge.builder(PREFIX + "unconfirmed.schemas", unconfirmedSchemas, Number::doubleValue)
                .description("Schema ids in use for which the registry does not answer")
                .register(registry);
        this.lostSchemaIds = Counter.builder(PREFIX + "lost.schemas")
                .description("Schema ids that the registry has lost, or given to another schema")
                .register(registry);
        for (String channel : List.of(Topics.EVENTS, Topics.COMMANDS)) {
            routedCounter(channel);
            registerChannel(channel);
        }
        dispatchCounter(Topics.COMMANDS);
        Gauge.builder(PREFIX + "suspended", intakeStopped, Number::doubleValue)
                .description("1 while an outage suspends the consumption of all rows")
                .register(registry);
        this.topicDown = MultiGauge.builder(PREFIX + "topic.down")
                .description("1 for each topic that cannot be written: a destination, or one of Tailrace's own")
                .register(registry);
        this.topicLost = MultiGauge.builder(PREFIX + "topic.lost")
                .description("1 for each deleted internal topic whose rows have not been reconciled")
                .register(registry);
        this.subscriptionWaiting = MultiGauge.builder(PREFIX + "subscription.waiting")
                .description("1 for each subscription whose retries and dead letters wait for its topics")
                .register(registry);
        this.clock = clock;
        activity.watchAwaitedSources(this::awaitedSources);
    }

    /** A command that was captured long ago shows that the router is behind, and not an engine. */
    public void onCommandFetched(long capturedAt) {
        long now = clock.millis();
        if (now - capturedAt > USUAL_WAIT_FOR_ENGINE.toMillis()) {
            lastBehindAt = now;
        }
    }

    /** Returns the sources for whose engines commands have waited for longer than usual. */
    public List<String> awaitedSources() {
        long longAgo = clock.millis() - USUAL_WAIT_FOR_ENGINE.toMillis();
        return tasks.stream()
                .flatMap(task -> task.awaitedSources().entrySet().stream())
                .filter(wait -> Math.max(wait.getValue(), lastBehindAt) < longAgo)
                .map(Map.Entry::getKey)
                .distinct()
                .toList();
    }

    /** Returns the gauges of a channel's dead letters. The first call registers them, and the channel's counters. */
    public DeadLetterMetrics deadLetters(String channel) {
        return deadLetters.computeIfAbsent(channel, _ -> {
            registerChannel(channel);
            return new DeadLetterMetrics(registry, clock, channel);
        });
    }

    /** Registers a channel's failure counters at zero. Prometheus sees no increase in a counter that starts at 1. */
    public void registerChannel(String channel) {
        retryCounter(channel);
        for (Reason reason : Reason.values()) {
            deadLetterCounter(channel, reason);
        }
    }

    public void registerConsuming(BooleanSupplier isConsuming) {
        Gauge.builder(PREFIX + "consuming", () -> isConsuming.getAsBoolean() ? 1 : 0)
                .description("1 while the router's stream threads run")
                .register(registry);
    }

    public void registerHangingTransaction(BooleanSupplier isHanging) {
        Gauge.builder(PREFIX + "hanging.transaction", () -> isHanging.getAsBoolean() ? 1 : 0)
                .description("1 while a hanging Kafka transaction blocks one of Tailrace's topics")
                .register(registry);
    }

    /** Adds a task, which counts toward the gauges until it is unregistered. */
    public TaskLaneMetrics registerTask() {
        TaskLaneMetrics task = new TaskLaneMetrics(blocked);
        tasks.add(task);
        return task;
    }

    public void unregisterTask(TaskLaneMetrics task) {
        tasks.remove(task);
    }

    public void recordRouted(String channel, String name, Duration sinceCommit) {
        UncommittedActivity.before(activity).delivered(channel, name, sinceCommit);
        routedCounter(channel).increment();
        commitToRouted.record(sinceCommit);
    }

    public void recordDueCommand(String channel, Duration late) {
        UncommittedActivity.before(activity).passedOn(1);
        routedCounter(channel).increment();
        lateness.record(late);
    }

    public void recordFailedDelivery(String name, String errorClass) {
        UncommittedActivity.before(activity).failed(Topics.EVENTS, name, errorClass);
        recordRetry(Topics.EVENTS);
    }

    public void recordRetry(String channel) {
        retryCounter(channel).increment();
    }

    public void recordDispatch(String channel) {
        dispatchCounter(channel).increment();
    }

    public void recordDeadLetter(String channel, @Nullable String name, Reason reason) {
        String validName = RowName.command(name == null ? "" : name).match(RowName::text, _ -> Subject.INVALID);
        UncommittedActivity.before(activity).deadLetter(channel, validName, reason);
        deadLetterCounter(channel, reason).increment();
    }

    /** Records the failed attempts of an event that was delivered or became a dead letter. */
    public void recordAttempts(int failedAttempts) {
        attempts.record(failedAttempts);
    }

    /** Sets the number of unavailable destinations that rows wait for. */
    public void destinationsDown(int count) {
        destinationsDown.set(count);
    }

    /**
     * Replaces the series of unwritable topics.
     *
     * @param states the value of the label "state", by topic
     */
    public synchronized void topicsDown(Map<String, String> states) {
        unwritableTopics = Map.copyOf(states);
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        topicsWithoutSchema.forEach(
                topic -> rows.add(MultiGauge.Row.of(Tags.of("topic", topic, "state", "no-schema"), 1)));
        states.forEach((topic, state) -> rows.add(MultiGauge.Row.of(Tags.of("topic", topic, "state", state), 1)));
        topicDown.register(rows, true);
    }

    /**
     * Sets the state of the schema ids.
     *
     * @param lacking the encoded topics for which rows wait for an id; they count as down
     */
    public synchronized void schemas(Set<String> lacking, long unconfirmed) {
        unconfirmedSchemas.set(unconfirmed);
        if (!lacking.equals(topicsWithoutSchema)) {
            topicsWithoutSchema = Set.copyOf(lacking);
            topicsDown(unwritableTopics);
        }
    }

    public void recordLostSchemaId() {
        lostSchemaIds.increment();
    }

    /** Replaces the series of deleted topics. */
    public void topicsLost(List<TopicLosses.Loss> losses) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        losses.forEach(loss -> rows.add(MultiGauge.Row.of(Tags.of("topic", loss.topic(), "source", loss.source()), 1)));
        topicLost.register(rows);
    }

    /** Replaces the series of waiting subscriptions. */
    public void subscriptionsWaiting(Set<String> names) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        names.forEach(name -> rows.add(MultiGauge.Row.of(Tags.of("x", name), 1)));
        subscriptionWaiting.register(rows);
    }

    public void intakeStopped(boolean isStopped) {
        intakeStopped.set(isStopped ? 1 : 0);
    }

    private Counter routedCounter(String channel) {
        Counter known = routedByChannel.get(channel);
        return known != null
                ? known
                : routedByChannel.computeIfAbsent(channel, _ -> counter("routed", "Rows routed", channel));
    }

    private Counter retryCounter(String channel) {
        return counter("retried", "Failed attempts that are retried", channel);
    }

    private Counter dispatchCounter(String channel) {
        return counter("dispatched", "Rows dispatched from lanes to executors", channel);
    }

    private Counter deadLetterCounter(String channel, Reason reason) {
        return counters.computeIfAbsent(
                "dead.letters " + channel + ' ' + reason,
                _ -> Counter.builder(PREFIX + "dead.letters")
                        .description("Rows that became dead letters")
                        .tag("x", channel)
                        .tag("reason", reason.text())
                        .register(registry));
    }

    private static long oldest(Set<TaskLaneMetrics> tasks) {
        return tasks.stream().mapToLong(TaskLaneMetrics::oldest).min().orElse(Long.MAX_VALUE);
    }

    private Counter counter(String name, String description, String channel) {
        return counters.computeIfAbsent(
                name + ' ' + channel,
                _ -> Counter.builder(PREFIX + name)
                        .description(description)
                        .tag("x", channel)
                        .register(registry));
    }

    private Timer timer(String name, String description) {
        return Timer.builder(PREFIX + name)
                .description(description)
                .publishPercentileHistogram()
                .register(registry);
    }

    private void gauge(String name, String description, ToLongFunction<TaskLaneMetrics> value) {
        Gauge.builder(PREFIX + name, tasks, all -> all.stream().mapToLong(value).sum())
                .description(description)
                .register(registry);
    }

    /** The age in seconds; 0 if {@code oldest} is {@code Long.MAX_VALUE}, which means none. */
    static double age(long oldest, long now) {
        return oldest == Long.MAX_VALUE ? 0 : Math.max(0, now - oldest) / 1000.0;
    }
}
