package io.tailrace.router;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.RefusedLogins;
import io.tailrace.kafka.client.ReplicationCheck;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.history.HistoryRecorder;
import io.tailrace.kafka.offsets.CheckpointWriter;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.subscription.OlderSubscriptions;
import io.tailrace.kafka.topic.PartitionCountCheck;
import io.tailrace.kafka.topic.RouterRules;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.background.ChannelTopicMonitor;
import io.tailrace.router.background.CompactionGuard;
import io.tailrace.router.background.DeadLetterMonitor;
import io.tailrace.router.background.HangingTransactionMonitor;
import io.tailrace.router.background.RouterBacklogMonitor;
import io.tailrace.router.background.TopicTrimmer;
import io.tailrace.router.destination.ChannelStates;
import io.tailrace.router.destination.DestinationMonitor;
import io.tailrace.router.destination.DestinationMonitor.MonitoredTopics;
import io.tailrace.router.destination.DestinationRegistry;
import io.tailrace.router.destination.IntakeGate;
import io.tailrace.router.destination.SchemaMonitor;
import io.tailrace.router.flow.RouterContext;
import io.tailrace.router.flow.RowPolicies;
import io.tailrace.router.metrics.BacklogMetrics;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.RoutingDecider;
import io.tailrace.router.routing.Subscribers;
import io.tailrace.router.streams.RouterGroupMembership;
import io.tailrace.router.streams.RunningTopology;
import io.tailrace.router.streams.StoppingRouters;
import io.tailrace.router.streams.StreamsPropertiesValidator;
import io.tailrace.router.topology.RouterOffsetInitializer;
import io.tailrace.router.topology.RouterTopology;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the Kafka Streams topology that routes captured rows from the raw topics. It publishes events to their
 * destinations, dispatches due commands, schedules retries and writes dead letters.
 *
 * <p>Any number of instances can share the partitions of a namespace. Thread-safe.
 */
public final class OutboxRouter implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(OutboxRouter.class);

    private static final Duration START_RETRY_INTERVAL = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final Topics topics;
    private final RouterMetrics metrics;
    private final HistoryRecorder history;

    private final BacklogMetrics pending;
    private final HangingTransactionMonitor hanging;
    private final Clock clock;
    private final RouterState state = new RouterState();
    private final StopSignal closing = new StopSignal();

    /** Run in reverse order. Guarded by itself, because {@link #close} can race with a start. */
    private final Deque<Runnable> closeActions = new ArrayDeque<>();

    /** Describes the unavailable destinations and subscription topics that rows wait for, if any. */
    private volatile Supplier<Optional<String>> destinationProblems = Optional::empty;

    /** Names the row on which a stream thread is stuck, if any. */
    private volatile Supplier<Optional<String>> stuckRow = Optional::empty;

    /** Null before the start. */
    private volatile @Nullable RulesKeeper rulesKeeper;

    /** Suspends consumption during an outage that affects all rows. */
    private final IntakeGate gate;

    /** Creates a router. It opens no connections before {@link #start}. */
    public OutboxRouter(TailraceConfig config, MeterRegistry registry, Clock clock) {
        this.config = config;
        this.hanging = new HangingTransactionMonitor(config);
        this.topics = config.topicNames();
        this.history = new HistoryRecorder(config, this);
        this.metrics = new RouterMetrics(registry, clock, history.activity());
        metrics.registerConsuming(
                () -> state.health().isReady() && stuckRow.get().isEmpty());
        metrics.registerHangingTransaction(() -> hanging.problem().isPresent());
        config.channels().forEach(metrics::deadLetters);
        Map<String, String> sources = new LinkedHashMap<>();
        config.eachSource()
                .forEach(sourceConfig -> sources.put(
                        sourceConfig.ceSource(), sourceConfig.source().name()));
        this.pending = new BacklogMetrics(registry, clock, sources);
        this.gate = new IntakeGate(metrics);
        this.clock = clock;
    }

    @Override
    public String name() {
        return "router";
    }

    @Override
    public void start() {
        StreamsPropertiesValidator.requireValid(config.kafka());
        RulesKeeper rules = new RulesKeeper(config, clock, () -> state.health().state() == State.FAILED);
        state.start();
        rulesKeeper = rules;
        history.activity().watchAwaitedServices(rules::awaitedServices);
        history.start(() -> startOrRetry(rules));
    }

    private void startOrRetry(RulesKeeper rules) {
        register(SharedKafka.hold(config.kafka()), Shared::close);
        register(rules, RulesKeeper::withdraw);
        try {
            attemptStart(rules);
        } catch (KafkaException e) {
            if (FailureKinds.needsOperator(e) && !RefusedLogins.mayPass(e, config.kafka())) {
                String refusal = "The router cannot start. " + describe(e);
                state.transitionTo(State.FAILED, refusal);
                throw new StartRefused(refusal);
            }
            String reason = describe(e);
            LOG.warn("Router cannot start yet and keeps retrying. {}", reason);
            state.transitionTo(State.STARTING, reason);
            Daemons.start("tailrace-router-start", () -> retryStart(rules));
        }
    }

    /**
     * Replaces the routes of all routers, unless they were replaced before and another router confirms the recorded
     * ones. They apply to new rows, and to waiting rows at their next attempt. Has no effect before {@link #start}.
     *
     * @param changed only its routes and retry policy are used
     * @throws StartRefused listing all problems, if the routes are invalid; the current routes stay in effect
     */
    @Override
    public void reload(RouterConfig changed) {
        RulesKeeper current = rulesKeeper;
        if (current != null) {
            current.reload(changed);
        }
    }

    @Override
    public Health health() {
        Health health = state.health();
        if (!health.isReady() && health.state() != State.STARTING && health.state() != State.WAITING) {
            return health;
        }
        // The topic checks identify the cause more precisely than a stream thread's exception does.
        Optional<String> problem = stuckRow.get()
                .or(gate::pauseReason)
                .or(hanging::problem)
                .or(health.state() == State.STARTING ? Optional::empty : destinationProblems);
        RulesKeeper rules = rulesKeeper;
        return gate.throttling()
                .addTo(problem.map(detail -> new Health(State.WAITING, detail))
                        .orElse(rules == null ? health : rules.addTo(health)));
    }

    @Override
    public void close() {
        history.stop(() -> {
            state.transitionTo(State.STOPPED, "");
            closing.stop();
            closeDownTo(0);
        });
    }

    private int openedCount() {
        synchronized (closeActions) {
            return closeActions.size();
        }
    }

    private void closeDownTo(int count) {
        while (true) {
            Runnable last;
            synchronized (closeActions) {
                last = closeActions.size() > count ? closeActions.pollLast() : null;
            }
            if (last == null) {
                return;
            }
            // Run outside the lock, because a terminating stream thread calls back. A failure must not skip the other
            // actions.
            try {
                last.run();
            } catch (KafkaException e) {
                LOG.warn("Failed to close a router resource; shutdown continues", e);
            }
        }
    }

    private String describe(KafkaException e) {
        return e instanceof StoppingRouters.StillStopping
                ? String.valueOf(e.getMessage())
                : KafkaErrors.describeAtStart(e, config.kafka());
    }

    /** Closes the resources that it opened if it fails, so it can be retried. */
    private void attemptStart(RulesKeeper rules) {
        StoppingRouters.requireNone(config);
        int before = openedCount();
        try {
            Admin admin = register(KafkaClients.admin(config.kafka()), each -> each.close(Duration.ofSeconds(1)));
            List<TopicSpec> specs = new TopicCatalog(topics, config.topics()).routerTopics(config.subscriptionNames());
            // Also verifies the size limits of the changelog topics: Streams creates those once and never updates them.
            ensureTopics(admin, specs, List.of());
            keeper(admin).awaitTopicIds(List.of(topics.operations()));
            ReplicationCheck.logOnce(config.kafka());
            RouterOffsetInitializer firstOffsets = new RouterOffsetInitializer(admin, config);
            firstOffsets.ensureOffsets();
            new OlderSubscriptions(config, admin).enrollAll();
            startComponents(admin, rules, firstOffsets);
        } catch (StartRefused e) {
            closeDownTo(0);
            state.transitionTo(State.FAILED, String.valueOf(e.getMessage()));
            throw e;
        } catch (RuntimeException failed) {
            closeDownTo(before);
            throw failed;
        }
    }

    private void retryStart(RulesKeeper rules) {
        try {
            while (!closing.isStoppedWithin(START_RETRY_INTERVAL)) {
                try {
                    attemptStart(rules);
                    return;
                } catch (KafkaException e) {
                    LOG.debug("Kafka still cannot be reached", e);
                    // Retry authentication errors too: a starting cluster rejects logins until it has loaded its users.
                    state.transitionTo(State.STARTING, describe(e));
                }
            }
        } catch (StartRefused refused) {
            LOG.error("Router failed to start: {}", refused.getMessage());
        } catch (RuntimeException bug) {
            LOG.error("Router failed to start", bug);
            state.transitionTo(State.FAILED, "the router failed to start: " + bug);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void startComponents(Admin admin, RulesKeeper rules, RouterOffsetInitializer firstOffsets) {
        TopicCatalog catalog = new TopicCatalog(config);
        ChannelStates channels = firstOffsets.channelStates();
        MonitoredTopics watched = new MonitoredTopics(
                catalog.routerOutputTopics(List.of()),
                channels::wrongSettingsOf,
                catalog::destination,
                config.topics().autoCreate(),
                config.kafka());
        RouterGroupMembership membership = new RouterGroupMembership(admin, config);
        // Use a separate client: a topic creation quota throttles the whole connection.
        Admin creationAdmin =
                register(SharedKafka.separateAdmin(config.kafka()), each -> each.close(Duration.ofSeconds(1)));
        register(
                new ChannelTopicMonitor(admin, config, keeper(creationAdmin), channels, metrics).start(),
                BackgroundLoop::close);
        DestinationRegistry registry = register(new DestinationRegistry(config), DestinationRegistry::close);
        DestinationMonitor destinations = register(
                new DestinationMonitor(
                        admin, watched, keeper(creationAdmin), registry, membership::checkCoordinator, gate, metrics),
                DestinationMonitor::close);
        SchemaMonitor schemas = register(new SchemaMonitor(config, metrics, clock), SchemaMonitor::close);
        destinationProblems = () -> Stream.of(
                        destinations.describeUnavailable(), schemas.describeUnavailable(), channels.describeWaiting())
                .flatMap(Optional::stream)
                .reduce((one, other) -> one + "; " + other);
        RoutingDecider decider =
                new RoutingDecider(rules.routes(), destinations, schemas.contractCheck(), Subscribers.of(config));
        RowPolicies policies = RowPolicies.of(config);
        RouterContext context = new RouterContext(
                topics, config.subscriptionNames(), decider, policies, metrics, clock, channels::canDispatch);
        stuckRow = context.watch()::problem;
        register(context.watch().sampler().start(), BackgroundLoop::close);
        startMetricCollectors(admin, channels);
        register(hanging.start(admin), BackgroundLoop::close);
        register(new CompactionGuard(config, channels::channels, clock).start(), CompactionGuard::close);
        register(new CheckpointWriter(config), CheckpointWriter::close);
        Function<String, Set<String>> begun =
                topic -> GroupOffsetInitializer.groupsReading(topic, config.kafka(), topics.operations());
        register(
                new TopicTrimmer(
                                admin,
                                () -> TopicTrimmer.topicsToTrim(config, channels.usableSubscriptions()),
                                begun,
                                TopicTrimmer.MIN_RECORD_AGE,
                                clock)
                        .start(),
                TopicTrimmer::close);
        Supplier<RunningTopology> starter = () -> new RunningTopology(
                context,
                config,
                admin,
                destinations,
                firstOffsets,
                startupChecks(admin, firstOffsets),
                (next, detail) -> {
                    // A router that joins may have brought new rules.
                    rules.wake();
                    state.transitionTo(next, detail);
                });
        Consumer<RouterRules> onChange = changed -> {
            destinations.onRoutesChanged(changed.routes(), changed.retry());
            schemas.onRoutesChanged();
        };
        TopologySwitch topology = new TopologySwitch(starter, state);
        register(rules.start(onChange, topology), loop -> {
            // In this order, because an interrupt would cut a standby's handover short.
            topology.close();
            loop.stopNow();
        });
        Daemons.start("tailrace-router-segments", () -> shortenSegments(admin));
    }

    /** Earlier releases created these topics with the cluster's long segments, which compaction reaches only after a week. */
    private void shortenSegments(Admin admin) {
        TopicProvisioner provisioner = keeper(admin);
        provisioner.shortenSegments(topics.operations());
        RouterTopology.changelogs(config).forEach(changelog -> provisioner.shortenSegments(changelog.name()));
    }

    /** Returns an action that repeats the startup checks for skipped input records and altered source topics. */
    private Runnable startupChecks(Admin admin, RouterOffsetInitializer firstOffsets) {
        Set<String> sources = Set.copyOf(RouterTopology.inputTopics(topics));
        List<TopicSpec> sourceSpecs = new TopicCatalog(topics, config.topics())
                .routerTopics(List.of()).stream()
                        .filter(spec -> sources.contains(spec.name()))
                        .toList();
        return () -> {
            ensureTopics(admin, List.of(), sourceSpecs);
            firstOffsets.ensureOffsets();
        };
    }

    private void startMetricCollectors(Admin admin, ChannelStates channels) {
        register(DeadLetterMonitor.of(config, channels, metrics), DeadLetterMonitor::close);
        Set<String> raw = Set.of(topics.rawEvents(), topics.rawCommands());
        String group = config.namespace().routerApplicationId();
        register(new RouterBacklogMonitor(admin, config.kafka(), group, raw, pending), RouterBacklogMonitor::close);
    }

    private void ensureTopics(Admin admin, List<TopicSpec> specs, List<TopicSpec> verifiedOnly) {
        new PartitionCountCheck(admin, config)
                .ensureTopics(keeper(admin), specs, verifiedOnly, RouterTopology.changelogs(config));
    }

    private TopicProvisioner keeper(Admin admin) {
        return new TopicProvisioner(
                admin, config.kafka().bootstrapServers(), config.topics().autoCreate());
    }

    /** Registers a resource for closing. If the router is already closed, closes the resource and throws. */
    private <T> T register(T resource, Consumer<T> close) {
        synchronized (closeActions) {
            if (!closing.isStopped()) {
                closeActions.addLast(() -> close.accept(resource));
                return resource;
            }
        }
        close.accept(resource);
        throw new KafkaException("the router was closed during startup");
    }
}
