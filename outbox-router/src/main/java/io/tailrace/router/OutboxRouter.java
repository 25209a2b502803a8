package io.tailrace.router;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.AddedPartitions;
import io.tailrace.broker.CheckpointWriter;
import io.tailrace.broker.Clients;
import io.tailrace.broker.Failures;
import io.tailrace.broker.GroupBeginning;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.broker.TopicSpec;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.router.deadletter.DeadLetterGuard;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.decide.LiveRoutes;
import io.tailrace.router.decide.Routes;
import io.tailrace.router.decode.Door;
import io.tailrace.router.deliver.LetterForm;
import io.tailrace.router.deliver.Redaction;
import io.tailrace.router.flow.Assembly;
import io.tailrace.router.flow.RowRules;
import io.tailrace.router.lane.LaneLimits;
import io.tailrace.router.observe.LiveLetters;
import io.tailrace.router.observe.PendingRows;
import io.tailrace.router.observe.RouterMetrics;
import io.tailrace.router.topology.DeadLetterCensus;
import io.tailrace.router.topology.DestinationWatch;
import io.tailrace.router.topology.DestinationWatch.Watched;
import io.tailrace.router.topology.FirstOffsets;
import io.tailrace.router.topology.IntakeGate;
import io.tailrace.router.topology.Membership;
import io.tailrace.router.topology.PendingWatch;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.router.topology.RunningTopology;
import io.tailrace.router.topology.StreamsProperties;
import io.tailrace.router.topology.Trimmer;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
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

    private static final Duration START_AGAIN_AFTER = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final Topics topics;
    private final RouterMetrics metrics;
    private final Map<String, LiveLetters> letters = new LinkedHashMap<>();

    private final PendingRows pending;
    private final Clock clock;
    private final LaneLimits limits;
    private final RouterState state = new RouterState();
    private final CountDownLatch closing = new CountDownLatch(1);

    /** Run in reverse order. Guarded by itself, because {@link #close} can race with a start. */
    private final Deque<Runnable> opened = new ArrayDeque<>();

    /** Describes the unavailable destinations that rows wait for, if any. */
    private volatile Supplier<Optional<String>> troubles = Optional::empty;

    /** Notified when the routes change, since an unavailable destination may no longer be needed. */
    private volatile Consumer<Duration> rerouted = longestWait -> {};

    private volatile @Nullable LiveRoutes live;

    /** Suspends consumption during an outage that affects all rows. */
    private final IntakeGate gate;

    /** Creates a router. It opens no connections before {@link #start}. */
    public OutboxRouter(TailraceConfig config, MeterRegistry registry, Clock clock) {
        this(config, registry, clock, LaneLimits.DEFAULT);
    }

    /** For tests: the lane limits are deliberately not configurable. */
    OutboxRouter(TailraceConfig config, MeterRegistry registry, Clock clock, LaneLimits limits) {
        this.limits = limits;
        this.config = config;
        this.topics = config.topicNames();
        this.metrics = new RouterMetrics(registry, clock);
        for (String x : everyX(config)) {
            letters.put(topics.deadLetters(x), new LiveLetters(registry, clock, x));
        }
        Map<String, String> sources = new LinkedHashMap<>();
        config.eachSource()
                .forEach(one -> sources.put(one.ceSource(), one.source().name()));
        this.pending = new PendingRows(registry, clock, sources);
        this.gate = new IntakeGate(metrics);
        this.clock = clock;
    }

    private static List<String> everyX(TailraceConfig config) {
        return Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), config.subscriptionNames().stream())
                .toList();
    }

    @Override
    public String name() {
        return "router";
    }

    @Override
    public void start() {
        StreamsProperties.require(config.kafka());
        LiveRoutes routes = new LiveRoutes(compile(config.router()));
        live = routes;
        state.begin();
        Admin admin = open(Clients.admin(config.kafka()), each -> each.close(Duration.ofSeconds(1)));
        try {
            startOn(admin, routes);
        } catch (KafkaException failed) {
            if (Failures.needsOperator(failed)) {
                state.become(State.FAILED, refusal(failed));
                throw new StartRefused(refusal(failed));
            }
            String why = KafkaErrors.describe(failed, config.kafka());
            LOG.warn("Router cannot start yet and keeps retrying. {}", why);
            state.become(State.STARTING, why);
            Thread starter = new Thread(() -> startWhenPossible(admin, routes), "tailrace-router-start");
            starter.setDaemon(true);
            starter.start();
        }
    }

    /**
     * Replaces the routes. They apply to new rows, and to waiting rows at their next attempt. A decision in progress
     * uses the old routes. Has no effect before {@link #start}.
     *
     * @param changed only its routes and retry policy are used
     * @throws StartRefused listing all problems, if the routes are invalid; the current routes stay in effect
     */
    @Override
    public void reload(RouterConfig changed) {
        Routes next = compile(changed);
        LiveRoutes now = live;
        if (now != null) {
            now.become(next);
            rerouted.accept(longestWait(changed));
        }
    }

    private static Duration longestWait(RouterConfig router) {
        return Stream.concat(
                        Stream.of(router.retry()),
                        router.routes().rules().stream().flatMap(rule -> rule.retry().stream()))
                .map(RetryPolicy::cap)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    private Routes compile(RouterConfig from) {
        List<String> problems = new ArrayList<>();
        Routes routes = Routes.compile(from.routes(), from.retry(), topics, config.subscriptionNames(), problems);
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        return routes;
    }

    @Override
    public Health health() {
        Health health = state.health();
        boolean isUnderWay = health.isReady() || health.state() == State.STARTING || health.state() == State.WAITING;
        if (!isUnderWay) {
            return health;
        }
        // The topic checks identify the cause more precisely than a stream thread's exception does.
        Optional<String> trouble = gate.reason().or(health.state() == State.STARTING ? Optional::empty : troubles);
        return trouble.map(what -> new Health(State.WAITING, what)).orElse(health);
    }

    @Override
    public void close() {
        state.become(State.STOPPED, "");
        closing.countDown();
        closeDownTo(0);
    }

    private int openedCount() {
        synchronized (opened) {
            return opened.size();
        }
    }

    private void closeDownTo(int count) {
        while (true) {
            Runnable last;
            synchronized (opened) {
                last = opened.size() > count ? opened.pollLast() : null;
            }
            if (last == null) {
                return;
            }
            // Run outside the lock, because a terminating stream thread calls back. A failure must not skip the other
            // actions.
            try {
                last.run();
            } catch (KafkaException failed) {
                LOG.warn("Failed to close a router resource", failed);
            }
        }
    }

    private String refusal(KafkaException failed) {
        return "The router cannot start. " + KafkaErrors.describe(failed, config.kafka());
    }

    /** Closes the resources that it opened if it fails, so it can be retried. */
    private void startOn(Admin admin, LiveRoutes routes) {
        int before = openedCount();
        try {
            List<TopicSpec> specs = new TopicCatalog(topics, config.topics()).router(config.subscriptionNames());
            // Also verifies the size limits of the changelog topics: Streams creates those once and never updates them.
            ensureTopics(admin, specs, List.of());
            FirstOffsets firstOffsets = new FirstOffsets(admin, config);
            firstOffsets.ensure();
            run(admin, routes, firstOffsets);
        } catch (StartRefused refused) {
            closeDownTo(0);
            state.become(State.FAILED, String.valueOf(refused.getMessage()));
            throw refused;
        } catch (RuntimeException failed) {
            closeDownTo(before);
            throw failed;
        }
    }

    private void startWhenPossible(Admin admin, LiveRoutes routes) {
        try {
            while (!closing.await(START_AGAIN_AFTER.toMillis(), TimeUnit.MILLISECONDS)) {
                try {
                    startOn(admin, routes);
                    return;
                } catch (KafkaException still) {
                    LOG.debug("Kafka still cannot be reached", still);
                    // Retry authentication errors too: a starting cluster rejects logins until it has loaded its users.
                    state.become(State.STARTING, KafkaErrors.describe(still, config.kafka()));
                }
            }
        } catch (StartRefused refused) {
            LOG.error("Router failed to start: {}", refused.getMessage());
        } catch (RuntimeException bug) {
            LOG.error("Router failed to start", bug);
            state.become(State.FAILED, "the router failed to start: " + bug);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void run(Admin admin, LiveRoutes routes, FirstOffsets firstOffsets) {
        TopicCatalog catalog = new TopicCatalog(topics, config.topics());
        Optional<Function<String, TopicSpec>> maker =
                config.topics().autoCreate() ? Optional.of(catalog::destination) : Optional.empty();
        Watched watched = new Watched(
                catalog.routerWrites(config.subscriptionNames()),
                maker,
                config.kafka().bootstrapServers());
        Membership membership = new Membership(admin, config);
        // Use a separate client: a topic creation quota throttles the whole connection.
        Admin forMaking = open(Clients.admin(config.kafka()), each -> each.close(Duration.ofSeconds(1)));
        DestinationWatch destinations = open(
                new DestinationWatch(admin, watched, keeper(forMaking), membership, gate, metrics),
                DestinationWatch::close);
        troubles = destinations::trouble;
        rerouted = destinations::rerouted;
        destinations.rerouted(longestWait(config.router()));
        Decider decider = new Decider(routes, destinations);
        // Leave room for the delivery headers that the router adds.
        Door door = new Door(config.topics().maxCarriedBytes() - HeaderName.MAX_DELIVERY_BYTES);
        RowRules rules = new RowRules(door, limits, redaction(), letterForm());
        Assembly assembly = new Assembly(topics, config.subscriptionNames(), decider, rules, metrics, clock);
        watch(admin);
        open(new DeadLetterGuard(config).start(), DeadLetterGuard::close);
        open(new CheckpointWriter(config), CheckpointWriter::close);
        Function<String, Set<String>> begun = topic -> GroupBeginning.of(topic, config.kafka(), topics.operations());
        open(new Trimmer(admin, RouterTopology.trimmed(config), begun, Trimmer.KEPT, clock).start(), Trimmer::close);
        open(
                new RunningTopology(
                        assembly,
                        config,
                        admin,
                        destinations,
                        firstOffsets,
                        wouldStart(admin, firstOffsets),
                        state::become),
                RunningTopology::close);
    }

    /** Returns an action that repeats the startup checks for skipped input records and altered source topics. */
    private Runnable wouldStart(Admin admin, FirstOffsets firstOffsets) {
        Set<String> sources = Set.of(RouterTopology.sources(topics, config.subscriptionNames()));
        List<TopicSpec> read = new TopicCatalog(topics, config.topics())
                .router(config.subscriptionNames()).stream()
                        .filter(spec -> sources.contains(spec.name()))
                        .toList();
        return () -> {
            ensureTopics(admin, List.of(), read);
            firstOffsets.ensure();
        };
    }

    private void watch(Admin admin) {
        open(new DeadLetterCensus(config.kafka(), letters), DeadLetterCensus::close);
        Set<String> raw = Set.of(topics.rawEvents(), topics.rawCommands());
        String group = config.namespace().routerApplicationId();
        open(new PendingWatch(admin, config.kafka(), group, raw, pending), PendingWatch::close);
    }

    private Redaction redaction() {
        return new Redaction(
                config.redact().secrets(),
                topics,
                config.topics().maxCarriedBytes(),
                config.redact().scrubs(),
                config.subscriptions());
    }

    private LetterForm letterForm() {
        return new LetterForm(config.topics().maxCarriedBytes(), config.router().streamsErrorHeaders());
    }

    private void ensureTopics(Admin admin, List<TopicSpec> specs, List<TopicSpec> madeByOthers) {
        new AddedPartitions(admin, config)
                .ensure(
                        keeper(admin),
                        specs,
                        Stream.concat(madeByOthers.stream(), RouterTopology.changelogs(config).stream())
                                .toList());
    }

    private TopicKeeper keeper(Admin admin) {
        return new TopicKeeper(
                admin, config.kafka().bootstrapServers(), config.topics().autoCreate());
    }

    /** Registers a resource for closing. If the router is already closed, closes the resource and throws. */
    private <T> T open(T resource, Consumer<T> close) {
        synchronized (opened) {
            if (closing.getCount() > 0) {
                opened.addLast(() -> close.accept(resource));
                return resource;
            }
        }
        close.accept(resource);
        throw new KafkaException("the router was closed during startup");
    }
}
