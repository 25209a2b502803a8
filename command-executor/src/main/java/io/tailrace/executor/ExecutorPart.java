package io.tailrace.executor;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Release;
import io.tailrace.executor.consumer.CommandTopics;
import io.tailrace.executor.consumer.ConsumerSpec;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.inbound.Receiver;
import io.tailrace.executor.metrics.EndpointMetrics;
import io.tailrace.executor.metrics.HandlerMetrics;
import io.tailrace.executor.queue.WorkerCounts;
import io.tailrace.executor.run.Channel;
import io.tailrace.executor.run.ChannelHandlers;
import io.tailrace.executor.run.KnownSecrets;
import io.tailrace.executor.schedule.DeclaredSchedules;
import io.tailrace.executor.schedule.ScheduleKeeper;
import io.tailrace.executor.scrub.SecretScrubber;
import io.tailrace.executor.webhook.WebhookHandler;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.MarkerBugCheck;
import io.tailrace.kafka.client.MetadataLag;
import io.tailrace.kafka.client.ReplicationCheck;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.history.HistoryRecorder;
import io.tailrace.kafka.offsets.CheckpointWriter;
import io.tailrace.kafka.topic.PartitionCountCheck;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicView;
import io.tailrace.schema.Declarations;
import io.tailrace.schema.PatternDeclaration;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of a {@link CommandExecutor}, with topic settings that already fit the cluster. Thread-safe; single use.
 */
public final class ExecutorPart implements Part {

    /** Has the name that logging configurations know. */
    private static final Logger LOG = LoggerFactory.getLogger(CommandExecutor.class);

    /** How long {@link #start} waits for the Kafka checks before they continue in the background. */
    static final Duration KAFKA_CHECK_TIMEOUT = Duration.ofSeconds(10);

    /** How often the executor looks for recreated topics and, if it has no command handlers, for peers with some. */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);

    static final Duration APPLICATION_POLL_INTERVAL = Duration.ofMillis(50);

    private final TailraceConfig config;
    private final Clock clock;
    private final FirstStart firstStart;
    private final MeterRegistry registry;
    private final HistoryRecorder history;
    private final KnownSecrets secrets;
    private final ChannelWorkers workers;
    private final CopyGate copyGate;
    private final Endpoints endpoints = new Endpoints();

    private final List<ChannelWorkers> subscriptions = new CopyOnWriteArrayList<>();

    /** Guarded by this, as are the other mutable fields. */
    private Handlers handlers;

    /** Present if the source has an inbound. */
    private Optional<Receiver> receiver = Optional.empty();

    /** Null until the start opens the channels, which share it. */
    private volatile @Nullable ExecutorPool sharedPool;

    /** Held from the start until the last checkpoint is saved. */
    private volatile @Nullable Shared<SharedKafka> clients;

    /** Used only by the thread that refreshes the topics. */
    private boolean awaitsApplication;

    /** Ready while the channels run; they then report their own health. */
    private Health ownHealth = new Health(State.NEW, "");

    /** Opens no connection before {@link #start}. */
    public ExecutorPart(
            TailraceConfig config, Handlers handlers, MeterRegistry registry, Clock clock, FirstStart firstStart) {
        this.firstStart = firstStart;
        this.config = DeclaredSettings.apply(config, handlers);
        this.handlers = handlers;
        this.clock = clock;
        this.registry = registry;
        this.history = new HistoryRecorder(this.config, this);
        this.secrets = new KnownSecrets(config.redact(), config.source().tables());
        this.workers = new ChannelWorkers(this.config, Topics.COMMANDS, secrets, registry, history.activity());
        this.copyGate = new CopyGate(this.config, workers);
    }

    @Override
    public String name() {
        return "executor";
    }

    @Override
    public void start() {
        history.start(this::startChannels);
    }

    private void startChannels() {
        synchronized (this) {
            if (ownHealth.state() != State.NEW) {
                throw new IllegalStateException("an executor can be started only once; create a new one");
            }
            try {
                open();
                ownHealth = Health.ready();
            } catch (RuntimeException | Error e) {
                closeChannels();
                releaseClients();
                ownHealth = new Health(State.FAILED, String.valueOf(e.getMessage()));
                throw e;
            }
        }
        // A refusal within this time reaches the caller as an exception.
        Deadline deadline = Deadline.after(KAFKA_CHECK_TIMEOUT);
        workers.awaitFirstRefresh(KAFKA_CHECK_TIMEOUT);
        // The application may publish as soon as this returns, so the routers should know the subscriptions' patterns.
        subscriptions.forEach(each -> each.awaitFirstRefresh(deadline.remaining()));
        Health current = workers.health();
        if (current.state() == State.FAILED) {
            close();
            throw new StartRefused(current.detail());
        }
    }

    @Override
    public synchronized Health health() {
        if (ownHealth.state() != State.READY) {
            return ownHealth;
        }
        return Stream.concat(Stream.of(workers), subscriptions.stream())
                .map(ChannelWorkers::health)
                .filter(health -> !health.isReady() || !health.detail().isEmpty())
                .min(Comparator.comparing(Health::isReady))
                // A topic that waits leaves the executor ready, so that handlers run on and a rolling update can
                // finish.
                .orElseGet(() -> receiver.map(Receiver::health).orElseGet(Health::ready));
    }

    @Override
    public void close() {
        history.stop(this::stop);
    }

    private void stop() {
        synchronized (this) {
            if (ownHealth.state() == State.STOPPED) {
                return;
            }
            ownHealth = new Health(State.STOPPED, "");
        }
        try {
            closeChannels();
            if (workers.startedConsumer() != null) {
                CheckpointWriter.saveAtShutdown(config, CheckpointWriter.executorCheckpoints(config));
                LOG.info("Executor stopped: source={}", config.source().name());
            }
        } finally {
            releaseClients();
        }
    }

    private void releaseClients() {
        Optional.ofNullable(clients).ifPresent(Shared::close);
    }

    private void open() {
        KafkaPropertiesValidator.requireValid(config.kafka());
        clients = SharedKafka.hold(config.kafka());
        handlers = WebhookHandler.addTo(handlers, config.executor().webhooks(), endpoints, clock);
        Map<String, ExternalHandler> webhooks = new HashMap<>();
        config.subscriptionWebhooks()
                .forEach((name, webhook) ->
                        webhooks.put(name, WebhookHandler.ofSubscription(name, webhook, handlers, endpoints, clock)));
        endpoints
                .all()
                .forEach(each ->
                        EndpointMetrics.register(registry, config.source().name(), each));
        ExecutorChecks.requireConfigured(config, handlers);
        ExecutorChecks.warnings(config).forEach(warning -> LOG.warn("The webhook {}", warning));
        DeclaredSchedules.requireStorable(config, handlers);
        receiver = Receiver.of(config, new RecordedRules(config)::routesOrOwn, registry, clock)
                .map(workers::closeOnStop);
        PeerDiscovery peers = new PeerDiscovery(config, handlers, workers.metrics);
        CommandTopics commandTopics =
                new CommandTopics(config, workers.closeOnStop(new TopicView(config.kafka(), REFRESH_INTERVAL)));
        List<SubscriptionConfig> handled = handledSubscriptions(webhooks.keySet());
        List<WorkerCounts> workerCounts = Stream.concat(
                        Stream.of(WorkerCounts.of(config.executor().workers(), false)),
                        handled.stream()
                                .map(each -> each.webhook().isPresent()
                                        ? WorkerCounts.ofOneWebhook(each.workers())
                                        : WorkerCounts.of(each.workers(), false)))
                .toList();
        ExecutorPool pool =
                ExecutorPool.open(config.source(), Channel.transactionLimit(config.executor()), workerCounts);
        sharedPool = pool;
        HikariDataSource commandPool = pool.openChannel(Topics.COMMANDS);
        Declarations declarations = new Declarations(config, commandPool);
        workers.open(
                admin -> refreshCommands(admin, commandTopics, peers, declarations),
                new ChannelHandlers(Topics.COMMANDS, handlers),
                peers,
                commandPool,
                clock);
        Release release = new Release(
                config, handled.stream().map(SubscriptionConfig::name).toList());
        handled.forEach(each -> openSubscription(each, release, webhooks.get(each.name()), pool));
        declarations.add(new PatternDeclaration(release, release.handled(), true));
        workers.closeOnStop(declarations).start();
        workers.startSource();
    }

    /** Returns the subscriptions that have a handler or a webhook here, and reports the others. */
    private List<SubscriptionConfig> handledSubscriptions(Set<String> withWebhook) {
        List<SubscriptionConfig> handled = new ArrayList<>();
        for (SubscriptionConfig subscription : config.subscriptions()) {
            String name = subscription.name();
            boolean hasHandlers = withWebhook.contains(name)
                    || handlers.events().subscriptions().contains(name);
            new HandlerMetrics(registry, config.source().name(), name).registerHasHandlers(hasHandlers);
            if (hasHandlers) {
                handled.add(subscription);
            } else {
                LOG.info(
                        "No handler is registered for subscription {}: its events are left to a process that has one",
                        name);
            }
        }
        return handled;
    }

    private void openSubscription(
            SubscriptionConfig subscription, Release release, @Nullable ExternalHandler webhook, ExecutorPool pool) {
        ChannelWorkers channel = new ChannelWorkers(
                SubscriptionSource.configOf(config, subscription),
                subscription.name(),
                secrets,
                registry,
                history.activity());
        subscriptions.add(channel);
        SubscriptionSource source = new SubscriptionSource(
                release,
                subscription,
                channel,
                () -> workers.startedConsumer() != null,
                clock,
                firstStart.orNow(clock));
        channel.open(
                source,
                new ChannelHandlers(subscription.name(), handlers, webhook, source::runnablePatterns),
                new PeerDiscovery(config, subscription, handlers),
                pool.openChannel(subscription.name()),
                clock);
    }

    /** Closes commands and subscriptions in parallel, so that their Kafka timeouts do not add up. */
    private void closeChannels() {
        List<Thread> closing = subscriptions.stream()
                .map(each -> Daemons.start("tailrace-subscription-close", each::close))
                .toList();
        workers.close();
        try {
            for (Thread thread : closing) {
                thread.join();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        Optional.ofNullable(sharedPool).ifPresent(ExecutorPool::close);
    }

    private Optional<Duration> refreshCommands(
            Admin admin, CommandTopics commandTopics, PeerDiscovery peers, Declarations declarations) {
        if (workers.startedConsumer() == null) {
            if (awaitsApplication && !handlers.mayBegin()) {
                return Optional.of(APPLICATION_POLL_INTERVAL);
            }
            ConsumerSpec consumerSpec = prepareTopics(admin, commandTopics, peers);
            // Handlers, schedules and the receiver write rows, and all of them begin only with the group.
            Optional<String> reasonToWait = copyGate.reasonToWait().or(declarations::reasonToWait);
            if (reasonToWait.isPresent()) {
                workers.markWaiting(reasonToWait.get());
                return Optional.of(REFRESH_INTERVAL);
            }
            // The checks have run, so a refusal reaches the start. Joining now would stall the assigned partitions.
            awaitsApplication = !handlers.mayBegin();
            if (awaitsApplication) {
                subscriptions.forEach(ChannelWorkers::startSource);
                workers.markWaiting("handlers begin when the application is ready");
                return Optional.of(APPLICATION_POLL_INTERVAL);
            }
            peers.updateStandby(admin);
            joinGroup(peers, consumerSpec);
        } else {
            commandTopics.refresh(admin);
            peers.updateStandby(admin);
        }
        return Optional.of(commandTopics.untilNextRefresh());
    }

    private ConsumerSpec prepareTopics(Admin admin, CommandTopics commandTopics, PeerDiscovery peers) {
        Topics topics = config.topicNames();
        TopicCatalog catalog = new TopicCatalog(topics, config.topics());
        TopicProvisioner provisioner = new TopicProvisioner(
                admin, config.kafka().bootstrapServers(), config.topics().autoCreate());
        new PartitionCountCheck(admin, config)
                .ensureTopics(provisioner, catalog.executorTopics(config.subscriptionNames()), List.of());
        MarkerBugCheck.logOnce(admin, config.kafka());
        ReplicationCheck.logOnce(config.kafka());
        return MetadataLag.outlast(() -> commandTopics.prepare(admin)).standingBy(peers::standsBy);
    }

    private synchronized void joinGroup(PeerDiscovery peers, ConsumerSpec consumerSpec) {
        if (ownHealth.state() == State.STOPPED) {
            return;
        }
        LOG.info(
                "Handlers registered in this executor: {}; source={}",
                handlers.names().isEmpty() ? "none for commands" : String.join(", ", new TreeSet<>(handlers.names())),
                config.source().name());
        if (config.redact().scrub() == RedactConfig.Scrub.ON_DONE) {
            workers.closeOnStop(new SecretScrubber(config, workers.pool(), workers.metrics, clock))
                    .start();
        }
        workers.closeOnStop(BackgroundTasks.start(
                "executor-secrets", Duration.ZERO, KnownSecrets.MAX_AGE, () -> secrets.refresh(workers.pool())));
        workers.closeOnStop(new ScheduleKeeper(config, handlers, workers.pool(), registry))
                .start();
        workers.closeOnStop(new CheckpointWriter(config));
        WaitingPayloads.warnInBackground(workers.pool(), config.source().tables(), handlers);
        workers.consume(consumerSpec);
        workers.closeOnStop(peers.start());
        workers.closeOnStop(new UnhandledCommands(config, handlers, peers, workers.pool()))
                .start();
        subscriptions.forEach(ChannelWorkers::startSource);
        receiver.ifPresent(Receiver::start);
        workers.markReady();
    }
}
