package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.CheckpointWriter;
import io.tailrace.broker.GroupOffsetInitializer;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KafkaPropertiesValidator;
import io.tailrace.broker.PartitionCountCheck;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicGeneration;
import io.tailrace.broker.TopicProvisioner;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.consumer.ConsumerSpec;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.scrub.SecretScrubber;
import io.tailrace.executor.webhook.WebhookHandler;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the handlers for the due commands and subscribed events of one source database. Any number of executors share
 * the work as members of a consumer group. Thread-safe; single use.
 *
 * <p>The executor needs the Tailrace tables and the topics of its namespace. During a database or Kafka outage it
 * waits, and rows use no attempt.
 */
public final class CommandExecutor implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(CommandExecutor.class);

    /** How long {@link #start} waits for the Kafka checks before they continue in the background. */
    private static final Duration KAFKA_CHECK_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final Clock clock;
    private final MeterRegistry registry;
    private final ChannelWorkers workers;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final CountDownLatch kafkaChecked = new CountDownLatch(1);

    private final List<SubscriptionExecutor> subscriptions = new CopyOnWriteArrayList<>();

    /** Guarded by this, as are the other mutable fields. */
    private Handlers handlers;

    /** Subscriptions derive their topics from these routes. */
    private volatile RoutesConfig routes;

    private Health ownHealth = new Health(State.NEW, "");

    /** Whether {@link #start} has yet to return. */
    private boolean callerWaiting = true;

    /**
     * Creates an executor. No connection is opened before {@link #start}.
     *
     * @param config a configuration with exactly one source
     * @param handlers the application's handlers; {@code executor.on-missing-handler} applies to a command that no
     *     running executor handles
     * @param clock the local clock, used for snoozes; the database clock decides when a row is due
     */
    public CommandExecutor(TailraceConfig config, Handlers handlers, MeterRegistry registry, Clock clock) {
        this.config = config;
        this.routes = config.router().routes();
        this.handlers = handlers;
        this.clock = clock;
        this.registry = registry;
        this.workers = new ChannelWorkers(config, Topics.COMMANDS, registry);
    }

    @Override
    public String name() {
        return "executor";
    }

    @Override
    public void start() {
        synchronized (this) {
            if (ownHealth.state() != State.NEW) {
                throw new IllegalStateException("an executor can be started only once; create a new one");
            }
            ownHealth = new Health(State.STARTING, "");
            try {
                open();
            } catch (RuntimeException | Error e) {
                closeChannels();
                ownHealth = new Health(State.FAILED, String.valueOf(e.getMessage()));
                throw e;
            }
        }
        awaitKafkaCheck();
    }

    /** Subscriptions start reading the topics of new routes within a few seconds. */
    @Override
    public void reload(RouterConfig changed) {
        routes = changed.routes();
    }

    @Override
    public synchronized Health health() {
        if (ownHealth.state() != State.READY) {
            return ownHealth;
        }
        return Stream.concat(Stream.of(workers.health()), subscriptions.stream().map(SubscriptionExecutor::health))
                .filter(health -> !health.isReady())
                .findFirst()
                .orElse(ownHealth);
    }

    @Override
    public void close() {
        stopping.countDown();
        kafkaChecked.countDown();
        synchronized (this) {
            if (ownHealth.state() == State.STOPPED) {
                return;
            }
            ownHealth = new Health(State.STOPPED, "");
        }
        closeChannels();
        if (workers.startedConsumer() != null) {
            CheckpointWriter.saveAtShutdown(config, CheckpointWriter.executorCheckpoints(config));
            LOG.info("Executor stopped: source={}", config.source().name());
        }
    }

    private void open() {
        KafkaPropertiesValidator.requireValid(config.kafka());
        handlers = WebhookHandler.addTo(handlers, config.executor().webhooks(), clock);
        ExecutorChecks.requireConfigured(config, handlers);
        PeerDiscovery peers = workers.closeOnStop(new PeerDiscovery(config, handlers, workers.metrics));
        workers.open(handlers, peers, clock);
        config.subscriptions().forEach(this::openSubscription);
        Daemons.start("tailrace-executor-starter", () -> prepareTopicsAndJoin(peers));
    }

    private void openSubscription(SubscriptionConfig subscription) {
        if (!handlers.events().subscriptions().contains(subscription.name())) {
            LOG.warn(
                    "No handler is registered for subscription {}: its events wait for a process that has one",
                    subscription.name());
            return;
        }
        SubscriptionExecutor executor = new SubscriptionExecutor(config, () -> routes, subscription, registry, clock);
        subscriptions.add(executor);
        executor.open(handlers);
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
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void prepareTopicsAndJoin(PeerDiscovery peers) {
        while (stopping.getCount() > 0) {
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                joinGroup(peers, prepareTopics(admin, peers));
                return;
            } catch (StartRefused e) {
                failStart(String.valueOf(e.getMessage()));
                return;
            } catch (KafkaException unreachable) {
                String reason = KafkaErrors.describe(unreachable, config.kafka());
                if (health().state() == State.STARTING) {
                    LOG.warn("The executor cannot start yet and keeps retrying. {}", reason);
                }
                setState(State.WAITING, reason);
                backOff();
            } catch (RuntimeException bug) {
                LOG.error("Bug in the executor's start; restart the executor", bug);
                setState(State.FAILED, bug.toString());
                return;
            } finally {
                kafkaChecked.countDown();
            }
        }
    }

    private ConsumerSpec prepareTopics(Admin admin, PeerDiscovery peers) {
        Topics topics = config.topicNames();
        TopicCatalog catalog = new TopicCatalog(topics, config.topics());
        TopicProvisioner provisioner = new TopicProvisioner(
                admin, config.kafka().bootstrapServers(), config.topics().autoCreate());
        new PartitionCountCheck(admin, config)
                .ensureTopics(provisioner, catalog.executorTopics(config.subscriptionNames()), List.of());
        new GroupOffsetInitializer(admin, config, ExecutorConsumer.commandGroup(config))
                .withTransactional(ExecutorConsumer.isTransactional(config))
                .ensureOffsets(ExecutorConsumer.commandTopics(config));
        int generation = TopicGeneration.of(topics.commands(), admin, config.kafka(), topics.operations());
        return ConsumerSpec.ofCommands(config, generation, peers.clientIdSuffix());
    }

    private synchronized void joinGroup(PeerDiscovery peers, ConsumerSpec consumerSpec) {
        if (ownHealth.state() == State.STOPPED) {
            return;
        }
        LOG.info(
                "Handlers registered in this executor: {}; source={}",
                handlers.names().isEmpty() ? "none" : String.join(", ", new TreeSet<>(handlers.names())),
                config.source().name());
        if (config.redact().scrubs()) {
            workers.closeOnStop(new SecretScrubber(config, workers.pool(), workers.metrics, clock))
                    .start();
        }
        workers.closeOnStop(new CheckpointWriter(config));
        workers.consume(consumerSpec);
        peers.start();
        subscriptions.forEach(SubscriptionExecutor::startConsuming);
        ownHealth = new Health(State.READY, "");
    }

    private synchronized void setState(State state, String detail) {
        if (ownHealth.state() != State.STOPPED) {
            ownHealth = new Health(state, detail);
        }
    }

    /** Logs the refusal only if {@link #start} has returned and can no longer throw it. */
    private synchronized void failStart(String refusal) {
        if (!callerWaiting) {
            LOG.error("Executor failed to start: source={} {}", config.source().name(), refusal);
        }
        setState(State.FAILED, refusal);
    }

    /** Waits briefly, so that a refusal reaches the caller of {@link #start} as an exception. */
    private void awaitKafkaCheck() {
        try {
            if (!kafkaChecked.await(KAFKA_CHECK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("Kafka has not responded yet; startup continues in the background");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Health current;
        synchronized (this) {
            callerWaiting = false;
            current = health();
        }
        if (current.state() == State.FAILED) {
            close();
            throw new StartRefused(current.detail());
        }
    }

    private void backOff() {
        try {
            stopping.await(RETRY_BACKOFF.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
