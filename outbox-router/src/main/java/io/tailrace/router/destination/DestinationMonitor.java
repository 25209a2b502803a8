package io.tailrace.router.destination;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.kafka.topic.TopicView;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.routing.BrokerRejection;
import io.tailrace.router.routing.DestinationLookup;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.DestinationStatus.State;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks in the background whether the router's output topics are writable, and creates missing destinations.
 *
 * <p>Stream threads read the cached result and never wait for the network. A destination is checked on first use and
 * then every second while it is in use. If it is deleted or forbidden, only its own rows wait. The audit feed
 * counts as a destination of the audited events. The topics that all routing depends on are always checked; the {@link IntakeGate} pauses consumption while one of them is unwritable or Kafka is
 * unreachable. Thread-safe.
 */
public final class DestinationMonitor implements DestinationLookup, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DestinationMonitor.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** Only the rows for the new topic wait for its creation. */
    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(10);

    private static final long MIN_EVICTION_MILLIS = 600_000;

    private static final long MIN_RECHECK_MILLIS = 10;

    private static final long MAX_RECHECK_MILLIS = 1_000;

    /**
     * The topics to monitor from the start, and how to create missing destinations.
     *
     * @param internalTopics topics that all routing depends on; {@code ChannelTopicMonitor} recreates some of them
     * @param wrongSettings returns why an internal topic must not be used although it is writable
     * @param specFactory returns the spec of a destination
     * @param autoCreate whether to create missing destinations
     * @param kafka the cluster
     */
    public record MonitoredTopics(
            Collection<TopicSpec> internalTopics,
            Function<String, Optional<String>> wrongSettings,
            Function<String, TopicSpec> specFactory,
            boolean autoCreate,
            KafkaConfig kafka) {}

    /** The cached state of a destination that is in use. */
    private static final class TrackedDestination {
        private volatile DestinationStatus observed = DestinationStatus.UNKNOWN;
        private volatile long unknownSince = monotonicMillis();
        private volatile long requestedAt = monotonicMillis();
        /** Whether a row needed this destination since the last check. */
        private volatile boolean requested = true;

        private volatile boolean isBeingCreated;
    }

    private final TopicView view;
    private final TopicWritabilityCheck check;
    private final Map<String, TopicSpec> internalTopics;
    private final Function<String, Optional<String>> wrongSettings;
    private final String bootstrapServers;
    private final Function<String, TopicSpec> specFactory;
    private final boolean autoCreate;
    private final DestinationRegistry registry;
    private final TopicProvisioner provisioner;
    private final Runnable coordinatorCheck;
    private final IntakeGate gate;
    private final RouterMetrics metrics;
    private final RejectionTracker rejections = new RejectionTracker(DestinationMonitor::monotonicMillis);
    private final Map<String, TrackedDestination> destinations = new ConcurrentHashMap<>();
    private volatile long evictionMillis = MIN_EVICTION_MILLIS;
    /** Woken for an early check. */
    private final BackgroundLoop loop = BackgroundLoop.paced(
            "tailrace-router-destinations",
            CHECK_INTERVAL,
            this::checkOrPause,
            bug -> LOG.error("Checking the router's output topics failed and is retried", bug));

    /**
     * Starts the monitor thread.
     *
     * @param admin closed by the caller, after this monitor
     * @param coordinatorCheck checks that the group coordinator is reachable; runs only while it answers no heartbeat
     */
    public DestinationMonitor(
            Admin admin,
            MonitoredTopics monitored,
            TopicProvisioner provisioner,
            DestinationRegistry registry,
            Runnable coordinatorCheck,
            IntakeGate gate,
            RouterMetrics metrics) {
        this.bootstrapServers = monitored.kafka().bootstrapServers();
        this.view = new TopicView(monitored.kafka(), CHECK_INTERVAL);
        this.check = new TopicWritabilityCheck(admin, bootstrapServers, _ -> false, destinations::containsKey);
        this.wrongSettings = monitored.wrongSettings();
        this.internalTopics = monitored.internalTopics().stream()
                .collect(Collectors.toUnmodifiableMap(TopicSpec::name, spec -> spec));
        this.specFactory = monitored.specFactory();
        this.autoCreate = monitored.autoCreate();
        this.registry = registry;
        this.provisioner = provisioner;
        this.coordinatorCheck = coordinatorCheck;
        this.gate = gate;
        this.metrics = metrics;
        loop.startAfter(CHECK_INTERVAL);
    }

    @Override
    public DestinationStatus of(String topic) {
        TrackedDestination tracked = destinations.get(topic);
        if (tracked == null) {
            tracked = destinations.computeIfAbsent(topic, _ -> new TrackedDestination());
            loop.wake();
        }
        tracked.requestedAt = monotonicMillis();
        DestinationStatus observed = tracked.observed;
        if (!tracked.requested) {
            tracked.requested = true;
            if (observed.state() == State.UNKNOWN) {
                loop.wake();
            }
        }
        return rejections
                .rejectionOf(topic)
                .map(reason -> DestinationStatus.down(State.FORBIDDEN, reason))
                .orElse(observed);
    }

    /** Doubles the total wait each time, because every retry rewrites the row in the store. */
    @Override
    public long recheckDelayMillis(String topic) {
        TrackedDestination tracked = destinations.get(topic);
        long waited = tracked == null ? 0 : monotonicMillis() - tracked.unknownSince;
        return Math.max(MIN_RECHECK_MILLIS, Math.min(MAX_RECHECK_MILLIS, waited));
    }

    @Override
    public Optional<BrokerRejection> rejectionOf(OutgoingRecord record) {
        return rejections.rejectionOf(record);
    }

    /** Returns the tracker to which the producers report rejected records. */
    public RejectionTracker rejections() {
        return rejections;
    }

    public DestinationRegistry registry() {
        return registry;
    }

    public IntakeGate gate() {
        return gate;
    }

    /** Describes the unavailable destinations in one line; empty if there are none. */
    public Optional<String> describeUnavailable() {
        String down = destinations.entrySet().stream()
                .filter(each -> isDown(each.getValue().observed))
                .map(each -> "%s is %s: %s"
                        .formatted(
                                each.getKey(),
                                each.getValue().observed.state(),
                                each.getValue().observed.detail()))
                .sorted()
                .collect(Collectors.joining("; "));
        return down.isEmpty()
                ? Optional.empty()
                : Optional.of("rows wait for destinations that are down; other rows are delivered: " + down);
    }

    /**
     * Forgets unavailable destinations after a route change. Those that rows still need are checked again on their next
     * use. Creates the new topics that the rules name in full, so that their consumers can start before the first event.
     *
     * @param retry the policy of the rules that have none
     */
    public void onRoutesChanged(RoutesConfig routes, RetryPolicy retry) {
        evictionMillis =
                Math.max(MIN_EVICTION_MILLIS, 2 * maxRetryDelay(routes, retry).toMillis());
        destinations.values().removeIf(tracked -> isDown(tracked.observed));
        if (autoCreate) {
            registry.forEachUnused(namedTopics(routes), this::createAhead);
        }
    }

    private static List<String> namedTopics(RoutesConfig routes) {
        return routes.rules().stream()
                .flatMap(rule -> Stream.concat(rule.topic().stream(), rule.legacyTopic().stream()))
                .filter(Topics::isLegal) // A placeholder is not.
                .distinct()
                .toList();
    }

    /** No row waits for the topic, so a failure is no fault. The first event tries again, and reports it. */
    private void createAhead(String topic) {
        provisioner.createAsync(specFactory.apply(topic), CREATE_TIMEOUT).whenComplete((_, error) -> {
            if (error != null) {
                LOG.debug("Destination {} was not created ahead of its first event", topic, error);
            }
        });
    }

    private static Duration maxRetryDelay(RoutesConfig routes, RetryPolicy retry) {
        return Stream.concat(Stream.of(retry), routes.rules().stream().flatMap(rule -> rule.retry().stream()))
                .map(RetryPolicy::cap)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    @Override
    public void close() {
        loop.stopNow();
        view.close();
    }

    private Duration checkOrPause() {
        try {
            check();
        } catch (KafkaException outage) {
            // Keep the last known states: a broker outage does not mark individual destinations as down.
            if (!loop.isStopped()) {
                String prefix =
                        FailureKinds.needsOperator(outage) ? "Kafka refuses the router: " : "Kafka does not answer: ";
                gate.pause(prefix + outage.getMessage() + KafkaErrors.advice(outage));
            }
        }
        return view.untilNextLook();
    }

    private void check() {
        destinations.values().removeIf(tracked -> monotonicMillis() - tracked.requestedAt > evictionMillis);
        Set<String> topics = new HashSet<>(internalTopics.keySet());
        topics.addAll(destinations.keySet());
        Map<String, DestinationStatus> observed = check.fetchStates(topics, view);
        Map<String, String> internalDown = new TreeMap<>();
        Map<String, String> down = new TreeMap<>();
        observed.forEach((topic, found) -> {
            DestinationStatus state = rejections
                    .rejectionOf(topic)
                    .or(() -> wrongSettings.apply(topic))
                    .map(reason -> DestinationStatus.down(State.FORBIDDEN, reason))
                    .orElse(found);
            TopicSpec spec = internalTopics.get(topic);
            if (spec != null && isDown(state)) {
                internalDown.put(topic, describe(topic, state, spec));
            }
            DestinationStatus now = spec == null ? applyResult(topic, state) : state;
            if (isDown(now)) {
                down.put(topic, now.state().name().toLowerCase(Locale.ROOT));
            }
        });
        metrics.destinationsDown(down.size() - internalDown.size());
        metrics.topicsDown(down);
        if (!gate.hasNewHeartbeat()) {
            coordinatorCheck.run();
        }
        if (internalDown.isEmpty()) {
            gate.resume();
        } else {
            gate.pause("an internal Tailrace topic cannot be written: " + String.join("; ", internalDown.values()));
        }
    }

    private String describe(String topic, DestinationStatus observed, TopicSpec spec) {
        String fix = observed.state() == State.MISSING ? ". Recreate it: " + spec.createCommand(bootstrapServers) : "";
        return "%s is %s: %s%s".formatted(topic, observed.state(), observed.detail(), fix);
    }

    /** Applies a check result, starts creating the topic if needed, and returns the resulting state. */
    private DestinationStatus applyResult(String topic, DestinationStatus state) {
        TrackedDestination tracked = destinations.get(topic);
        if (tracked == null) {
            // Evicted during the check; do not track it again.
            return DestinationStatus.UNKNOWN;
        }
        boolean requested = tracked.requested;
        tracked.requested = false;
        if (state.state() == State.WRITABLE && !registry.admit(topic, state, loop::wake)) {
            transition(topic, tracked, DestinationStatus.UNKNOWN);
        } else if (state.state() != State.MISSING) {
            transition(topic, tracked, state);
        } else if (!autoCreate) {
            String problem = "topic is missing and topics.auto-create is off: create it, for example with "
                    + specFactory.apply(topic).createCommand(bootstrapServers);
            transition(topic, tracked, DestinationStatus.down(State.MISSING, problem));
        } else if (requested && !tracked.isBeingCreated) {
            createTopic(topic, tracked);
        } else if (tracked.observed.state() == State.WRITABLE) {
            // Recreate a deleted topic only when a row needs it, or its owner could never delete it.
            transition(topic, tracked, DestinationStatus.UNKNOWN);
        }
        return tracked.observed;
    }

    /** Asynchronous, so that a slow creation does not delay the checks of other topics. */
    private void createTopic(String topic, TrackedDestination tracked) {
        tracked.isBeingCreated = true;
        provisioner.createAsync(specFactory.apply(topic), CREATE_TIMEOUT).whenComplete((_, error) -> {
            tracked.isBeingCreated = false;
            if (error == null) {
                // Check the new topic at once.
                loop.wake();
            } else {
                transition(topic, tracked, creationFailure(topic, error));
            }
        });
    }

    private static DestinationStatus creationFailure(String topic, Throwable error) {
        Throwable cause = FailureKinds.causes(error)
                .filter(KafkaException.class::isInstance)
                .findFirst()
                .orElse(error);
        if (cause instanceof AuthorizationException) {
            return DestinationStatus.down(
                    State.MISSING,
                    "topic is missing and this user may not create it. "
                            + KafkaErrors.grantAdvice("<broker>", "Create", "--topic " + topic));
        }
        if (cause instanceof InvalidTopicException) {
            // Kafka rejects a_b if a.b exists, because their metric names collide.
            return DestinationStatus.down(State.FORBIDDEN, String.valueOf(cause.getMessage()));
        }
        return FailureKinds.needsOperator(error)
                ? DestinationStatus.down(State.MISSING, "topic cannot be created: " + cause.getMessage())
                : DestinationStatus.down(State.UNAVAILABLE, "topic cannot be created now: " + cause.getMessage());
    }

    /** Sets the state, and logs once when the destination goes down and once when it recovers. */
    private static void transition(String topic, TrackedDestination tracked, DestinationStatus now) {
        DestinationStatus before = tracked.observed;
        if (now.state() == State.UNKNOWN && before.state() != State.UNKNOWN) {
            tracked.unknownSince = monotonicMillis();
        }
        tracked.observed = now;
        if (isDown(now) && !isDown(before)) {
            LOG.warn(
                    "Destination down: topic={} state={}; its rows wait without using an attempt, other rows are delivered: {}",
                    topic,
                    now.state(),
                    now.detail());
        }
        if (isDown(before) && !isDown(now)) {
            LOG.info("Destination recovered: topic={}; its waiting rows are delivered at their next retry", topic);
        }
    }

    private static boolean isDown(DestinationStatus destination) {
        return destination.state() != State.WRITABLE && destination.state() != State.UNKNOWN;
    }

    private static long monotonicMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
