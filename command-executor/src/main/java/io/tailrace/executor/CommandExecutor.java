package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.AddedPartitions;
import io.tailrace.broker.CheckpointWriter;
import io.tailrace.broker.Clients;
import io.tailrace.broker.GroupBeginning;
import io.tailrace.broker.KafkaCheck;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicGeneration;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.intake.Feed;
import io.tailrace.executor.intake.Intake;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.run.CommandHandling;
import io.tailrace.executor.run.RowSecrets;
import io.tailrace.executor.scrub.Scrubber;
import io.tailrace.executor.webhook.Webhooks;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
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
    private static final Duration FIRST_WORD = Duration.ofSeconds(10);

    private static final Duration BEFORE_NEXT_TRY = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final Clock clock;
    private final MeterRegistry registry;
    private final ExecutorMetrics metrics;
    private final ChannelWorkers workers;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final CountDownLatch kafkaKnown = new CountDownLatch(1);

    /** Guarded by this, as are the other mutable fields. */
    private @Nullable Subscriptions subscriptions;

    private Handlers handlers;

    /** Subscriptions derive their topics from these routes. */
    private volatile RoutesConfig routes;

    private Health own = new Health(State.NEW, "");

    /** Whether {@link #start} has yet to return. */
    private boolean awaited = true;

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
        this.metrics = new ExecutorMetrics(
                registry, config.source().name(), config.executor().workers());
        this.workers = new ChannelWorkers(config, Topics.COMMANDS, metrics);
    }

    @Override
    public String name() {
        return "executor";
    }

    @Override
    public void start() {
        synchronized (this) {
            if (own.state() != State.NEW) {
                throw new IllegalStateException("an executor can be started only once; create a new one");
            }
            own = new Health(State.STARTING, "");
            try {
                open();
            } catch (RuntimeException | Error e) {
                workers.close();
                own = new Health(State.FAILED, String.valueOf(e.getMessage()));
                throw e;
            }
        }
        awaitFirstWord();
    }

    /** Subscriptions start reading the topics of new routes within a few seconds. */
    @Override
    public void reload(RouterConfig changed) {
        routes = changed.routes();
    }

    @Override
    public synchronized Health health() {
        if (own.state() != State.READY) {
            return own;
        }
        Health commands = workers.health();
        Subscriptions events = subscriptions;
        return commands.isReady() && events != null ? events.health() : commands;
    }

    @Override
    public void close() {
        stopping.countDown();
        kafkaKnown.countDown();
        Subscriptions events;
        synchronized (this) {
            if (own.state() == State.STOPPED) {
                return;
            }
            own = new Health(State.STOPPED, "");
            events = subscriptions;
        }
        if (events != null) {
            events.beginClose();
        }
        workers.close();
        if (workers.intake() != null) {
            CheckpointWriter.afterStop(config, CheckpointWriter.ofExecutors(config));
            LOG.info("Executor stopped: source={}", config.source().name());
        }
    }

    private void open() {
        KafkaCheck.require(config.kafka());
        Duration limit = Pool.transactionLimit(config.executor());
        handlers = Webhooks.added(handlers, config.executor().webhooks(), clock);
        Subscriptions events = workers.own(Subscriptions.of(config, () -> routes, handlers, registry, clock));
        CommandTable table = new CommandTable(config.source().tables(), limit);
        HandlerSets sets = workers.own(new HandlerSets(config, handlers, metrics));
        workers.open(table, new CommandHandling(handlers, sets), new RowSecrets(config, metrics), clock);
        events.open();
        subscriptions = events;
        Daemons.start("tailrace-executor-starter", () -> joinWhenTopicsAndOffsetsStand(sets));
    }

    private void joinWhenTopicsAndOffsetsStand(HandlerSets sets) {
        boolean told = false;
        while (stopping.getCount() > 0) {
            try (Admin admin = Clients.admin(config.kafka())) {
                TopicKeeper keeper = new TopicKeeper(
                        admin,
                        config.kafka().bootstrapServers(),
                        config.topics().autoCreate());
                new AddedPartitions(admin, config)
                        .ensure(
                                keeper,
                                new TopicCatalog(config.topicNames(), config.topics())
                                        .executor(config.subscriptionNames()),
                                List.of());
                new GroupBeginning(admin, config, Intake.group(config))
                        .inTransactions(Intake.inTransactions(config))
                        .ensure(Intake.topics(config));
                Topics topics = config.topicNames();
                int generation = TopicGeneration.of(topics.commands(), admin, config.kafka(), topics.operations());
                join(sets, Feed.ofCommands(config, generation));
                return;
            } catch (StartRefused refused) {
                giveUp(String.valueOf(refused.getMessage()));
                return;
            } catch (KafkaException unreachable) {
                String why = KafkaErrors.describe(unreachable, config.kafka());
                if (!told) {
                    LOG.warn("The executor cannot start yet and keeps retrying. {}", why);
                    told = true;
                }
                become(State.WAITING, why);
                pause();
            } catch (RuntimeException bug) {
                LOG.error("Bug in the executor's start; restart the executor", bug);
                become(State.FAILED, bug.toString());
                return;
            } finally {
                kafkaKnown.countDown();
            }
        }
    }

    private synchronized void join(HandlerSets sets, Feed feed) {
        if (own.state() == State.STOPPED) {
            return;
        }
        LOG.info(
                "Handlers: {}; source={}",
                handlers.names().isEmpty() ? "none" : String.join(", ", new TreeSet<>(handlers.names())),
                config.source().name());
        if (config.redact().scrubs()) {
            workers.own(new Scrubber(config, workers.pool(), metrics, clock)).start();
        }
        workers.own(new CheckpointWriter(config));
        workers.consume(sets.memberConfig(), feed);
        sets.start();
        Subscriptions events = subscriptions;
        if (events != null) {
            events.join();
        }
        own = new Health(State.READY, "");
    }

    private synchronized void become(State state, String detail) {
        if (own.state() != State.STOPPED) {
            own = new Health(state, detail);
        }
    }

    /** Logs the refusal only if {@link #start} has returned and can no longer throw it. */
    private synchronized void giveUp(String refusal) {
        if (!awaited) {
            LOG.error("Executor failed to start: source={} {}", config.source().name(), refusal);
        }
        become(State.FAILED, refusal);
    }

    /** Waits briefly, so that a refusal reaches the caller of {@link #start} as an exception. */
    private void awaitFirstWord() {
        try {
            if (!kafkaKnown.await(FIRST_WORD.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("Kafka has not responded yet; startup continues in the background");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Health now;
        synchronized (this) {
            awaited = false;
            now = health();
        }
        if (now.state() == State.FAILED) {
            close();
            throw new StartRefused(now.detail());
        }
    }

    private void pause() {
        try {
            stopping.await(BEFORE_NEXT_TRY.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
