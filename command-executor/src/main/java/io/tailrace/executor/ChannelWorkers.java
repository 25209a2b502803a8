package io.tailrace.executor;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.consumer.ConsumerSpec;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.limit.LimitRules;
import io.tailrace.executor.limit.Limits;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.WorkerCounts;
import io.tailrace.executor.reply.ReplySender;
import io.tailrace.executor.run.Channel;
import io.tailrace.executor.run.ChannelHandlers;
import io.tailrace.executor.run.DatabaseMonitor;
import io.tailrace.executor.run.HandlerWatchdog;
import io.tailrace.executor.run.KnownSecrets;
import io.tailrace.executor.run.OutcomeLog;
import io.tailrace.executor.run.PayloadLoader;
import io.tailrace.executor.run.RowWorker;
import io.tailrace.executor.run.WorkerContext;
import io.tailrace.executor.scrub.RowScrubber;
import io.tailrace.executor.webhook.WebhookHandler;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.history.Activity;
import java.time.Clock;
import java.time.Duration;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles, runs and stops the workers and the Kafka consumer of one channel. Each channel has its
 * own, so commands and subscriptions cannot delay each other. Thread-safe; single use.
 */
final class ChannelWorkers implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ChannelWorkers.class);

    /** The time that an interrupted handler gets to return. */
    private static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration RECORD_DEAD_LETTERS_INTERVAL = Duration.ofMillis(100);

    /** The topics that feed a channel. */
    interface RowSource {

        /**
         * Prepares the topics and calls {@link #consume} and {@link #markReady}. It is called again after a Kafka error.
         *
         * @return the wait before the next call; empty if the topics never change
         */
        Optional<Duration> refresh(Admin admin);
    }

    private final TailraceConfig config;
    private final String name;
    private final KnownSecrets secrets;
    final ExecutorMetrics metrics;
    private final HandlerWatchdog watchdog = new HandlerWatchdog();
    private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();
    private final BackgroundLoop refreshLoop;
    private final CountDownLatch firstRefresh = new CountDownLatch(1);
    private volatile Health sourceHealth = new Health(State.STARTING, "");
    private volatile boolean hasStartedSource;
    private volatile @Nullable RowSource source;
    private volatile @Nullable KeyedWorkerPool workerPool;
    private volatile @Nullable WorkerContext context;
    private volatile @Nullable ExecutorConsumer startedConsumer;

    ChannelWorkers(
            TailraceConfig config, String name, KnownSecrets secrets, MeterRegistry registry, Activity activity) {
        this.secrets = secrets;
        this.config = config;
        this.name = name;
        this.metrics = new ExecutorMetrics(
                registry, config.source().name(), name, config.executor().workers(), activity);
        this.refreshLoop = BackgroundLoop.paced(
                "tailrace-executor-topics-" + name, ExecutorConsumer.BACKOFF, this::refresh, this::failUnexpectedly);
    }

    /**
     * Starts the workers. They get rows after {@link #startSource}.
     *
     * @param pool closed by the caller, after this
     * @throws StartRefused when the database lacks something that an operator must provide
     */
    void open(RowSource rowSource, ChannelHandlers handlers, PeerDiscovery peers, HikariDataSource pool, Clock clock) {
        source = rowSource;
        Channel channel = Channel.of(config, handlers, secrets, clock, Math::random);
        ReplySender replies = closeOnStop(new ReplySender(config, name, pool, channel.table(), metrics));
        // Runs once more at shutdown, after the producer has closed.
        closeOnStop(replies::recordDeadLetters);
        closeOnStop(BackgroundTasks.start(
                "executor-announcer", Duration.ZERO, RECORD_DEAD_LETTERS_INTERVAL, replies::recordDeadLetters));
        closeOnStop(watchdog);
        WorkerCounts workers = handlers.hasWebhook()
                ? WorkerCounts.ofOneWebhook(config.executor().workers())
                : WorkerCounts.of(
                                config.executor().workers(),
                                handlers.handlers().transactions().isPresent())
                        .withExternal(config.executor()
                                .externalWorkers()
                                .orElse(config.executor().workers()));
        KeyedWorkerPool queues =
                closeOnStop(new KeyedWorkerPool(workers, handlers::isExternal, name, row -> endpointOf(handlers, row)));
        workerPool = queues;
        DatabaseMonitor database =
                closeOnStop(new DatabaseMonitor(config.source().name(), pool, channel.table(), queues, metrics));
        PauseManager.Host host =
                new PauseManager.Host(handlers::hasHandler, channel::maySetAside, this::isConsuming, this::rebalances);
        PauseManager pauses = closeOnStop(new PauseManager(config, name, pool, host, metrics));
        Limits limits = closeOnStop(
                new Limits(config, name, pool, handlers::hasHandler, queues, longestLimitedRun(handlers), metrics));
        PayloadLoader payloads = new PayloadLoader(config);
        RowScrubber scrubber = new RowScrubber(config, () -> secrets.current().erased(), metrics);
        OutcomeLog log = new OutcomeLog(handlers, metrics);
        WorkerContext shared = new WorkerContext(
                channel, pool, peers, payloads, scrubber, database, pauses, limits, replies, log, metrics);
        context = shared;
        // Autoscalers divide this by the configured number, so it must reach that when rows wait, and never exceed it.
        metrics.registerBusyWorkers(
                () -> {
                    int busy = queues.busyWorkers();
                    return busy < workers.regular() ? busy : config.executor().workers();
                },
                queues::busyExternalWorkers);
        metrics.registerConsuming(this::isConsuming);
        metrics.registerStuckHandlers(watchdog::stuckCount);
        database.start();
        limits.requirePrivileges();
        // Both write to the database, whose schema is unchecked if it is down now.
        database.whenFirstReady(() -> {
            limits.start();
            pauses.start();
        });
        RowWorker worker = new RowWorker(shared, watchdog, workers);
        queues.start(worker::run, worker::onDropped);
    }

    private static Optional<Endpoint> endpointOf(ChannelHandlers handlers, String rowName) {
        CommandHandler handler =
                handlers.isCommands() ? handlers.handlers().find(rowName).orElse(null) : handlers.webhook();
        return handler instanceof WebhookHandler webhook ? Optional.of(webhook.endpoint()) : Optional.empty();
    }

    /** How long the database lets a limited run go on after this process has frozen. */
    private Duration longestLimitedRun(ChannelHandlers handlers) {
        Duration transaction = Channel.transactionLimit(config.executor());
        Duration lease = config.executor().externalLease();
        LimitRules rules = new LimitRules(config.limits(), name);
        Handlers all = handlers.handlers();
        // A handler for a range of versions is listed without one, and a limit may name one. A limit's pattern may
        // overlap a webhook's. If in doubt, it is external.
        boolean hasPattern = all.names().stream().anyMatch(each -> each.contains("*"));
        boolean limitsExternal = Stream.concat(
                        all.names().stream(), config.limits().stream().flatMap(limit -> limit.names().stream()))
                .filter(each -> handlers.isCommands() && rules.isLimited(each))
                .anyMatch(each -> handlers.isExternal(each)
                        || (hasPattern && each.contains("*"))
                        || (all.names().contains(each) && !handlers.hasHandler(each)));
        return (limitsExternal || handlers.hasWebhook()) && lease.compareTo(transaction) > 0 ? lease : transaction;
    }

    /** Starts reading the source's topics in the background, unless that has happened. */
    synchronized void startSource() {
        if (!hasStartedSource) {
            hasStartedSource = true;
            refreshLoop.start();
        }
    }

    StopSignal stopSignal() {
        return refreshLoop.stopSignal();
    }

    /** Waits briefly for the source's first checks. Until this returns, the caller and not the log reports a refusal. */
    void awaitFirstRefresh(Duration timeout) {
        try {
            if (hasStartedSource && !firstRefresh.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("Kafka has not responded yet; startup continues in the background");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        firstRefresh.countDown();
    }

    private Duration refresh() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            Objects.requireNonNull(context).replies().connect();
            Optional<Duration> wait = Optional.of(Duration.ZERO);
            while (wait.isPresent() && refreshLoop.stopSignal().sleep(wait.get())) {
                wait = Objects.requireNonNull(source).refresh(admin);
                firstRefresh.countDown();
            }
            refreshLoop.stop();
        } catch (StartRefused refused) {
            refuse(String.valueOf(refused.getMessage()));
        } catch (KafkaException unreachable) {
            LOG.debug("Failed to refresh the topics of {}; will retry", name, unreachable);
            boolean isFirstAttempt = sourceHealth.state() == State.STARTING && name.equals(Topics.COMMANDS);
            if (isFirstAttempt && KafkaErrors.rejectsSettings(unreachable)) {
                refuse("The executor cannot start. " + unreachable.getMessage());
            } else if (!sourceHealth.equals(Health.ready())) {
                String reason = KafkaErrors.describeAtStart(unreachable, config.kafka());
                if (isFirstAttempt) {
                    LOG.warn("The executor cannot start yet and keeps retrying. {}", reason);
                }
                sourceHealth = new Health(State.WAITING, reason);
            }
            if (!name.equals(Topics.COMMANDS) && !FailureKinds.needsOperator(unreachable)) {
                // The start goes on waiting, because the subscription may not be enrolled yet.
                return ExecutorConsumer.BACKOFF;
            }
        } catch (RuntimeException bug) {
            failUnexpectedly(bug);
        }
        firstRefresh.countDown();
        return ExecutorConsumer.BACKOFF;
    }

    private void refuse(String reason) {
        fail(reason);
        if (!name.equals(Topics.COMMANDS)) {
            LOG.error("Subscription {} is stopped until the executor restarts: {}", name, reason);
        } else if (firstRefresh.getCount() == 0) {
            LOG.error("Executor failed to start: source={} {}", config.source().name(), reason);
        }
    }

    private void failUnexpectedly(Throwable bug) {
        fail(bug.toString());
        firstRefresh.countDown();
        LOG.error("Unexpected error while preparing the topics of {}; restart the executor", name, bug);
    }

    private void fail(String detail) {
        sourceHealth = new Health(State.FAILED, detail);
        refreshLoop.stop();
    }

    /** Joins the consumer group. Does nothing if the channel has joined or is closed. */
    synchronized void consume(ConsumerSpec consumerSpec) {
        if (startedConsumer == null && !refreshLoop.isStopped()) {
            ConsumerSpec announced = consumerSpec.announcing(
                    Objects.requireNonNull(context).peers().clientIdSuffix());
            ExecutorConsumer consumer =
                    closeOnStop(new ExecutorConsumer(config, announced, Objects.requireNonNull(workerPool), metrics));
            consumer.start();
            startedConsumer = consumer;
        }
    }

    void markReady() {
        sourceHealth = Health.ready();
    }

    /** A ready state with a detail says why the channel reads nothing, although a rolling update may go on. */
    void mark(Health health) {
        if (health.isReady() && !health.detail().isEmpty() && !health.equals(sourceHealth)) {
            LOG.warn("Subscription {} waits: {}", name, health.detail());
        }
        sourceHealth = health;
    }

    /** Makes the channel unready until {@link #markReady}. Its consumer goes on. */
    void markWaiting(String problem) {
        sourceHealth = new Health(State.WAITING, problem);
    }

    /** Null before {@link #consume}. */
    @Nullable
    ExecutorConsumer startedConsumer() {
        return startedConsumer;
    }

    Health databaseHealth() {
        return Objects.requireNonNull(context).database().health();
    }

    HikariDataSource pool() {
        return Objects.requireNonNull(context).pool();
    }

    /** Closes the resource with the workers, in reverse order. */
    <T extends AutoCloseable> T closeOnStop(T resource) {
        resources.push(resource);
        return resource;
    }

    /** Whether rows can reach the workers. Those that cannot are in no other gauge, because nobody has read them. */
    private boolean isConsuming() {
        ExecutorConsumer consumer = startedConsumer;
        return consumer == null
                ? sourceHealth.equals(Health.ready())
                : consumer.health().isReady();
    }

    private long rebalances() {
        ExecutorConsumer consumer = startedConsumer;
        return consumer == null ? 0 : consumer.rebalances();
    }

    /** The first problem of the topics, the database, the consumer or the handlers. */
    Health health() {
        Health health = sourceHealth;
        WorkerContext shared = context;
        ExecutorConsumer consumer = startedConsumer;
        if (health.isReady() && shared != null && consumer != null) {
            health = Stream.of(
                            shared.database().health(), shared.limits().health(), consumer.health(), watchdog.health())
                    .filter(each -> !each.isReady())
                    .findFirst()
                    .orElseGet(
                            () -> sourceHealth.detail().isEmpty() ? shared.log().health() : sourceHealth);
        }
        return (health.isReady() && health.detail().isEmpty()) || name.equals(Topics.COMMANDS)
                ? health
                : new Health(health.state(), "subscription %s: %s".formatted(name, health.detail()));
    }

    @Override
    public void close() {
        // Under the lock, so that no consumer starts after the workers have closed.
        synchronized (this) {
            refreshLoop.stop();
        }
        firstRefresh.countDown();
        Optional.ofNullable(workerPool).ifPresent(this::drain);
        WorkerContext shared = context;
        if (shared != null) {
            // Before the consumer closes, so that its last offset commit covers the acknowledged replies.
            shared.replies().close();
        }
        for (AutoCloseable resource = resources.poll(); resource != null; resource = resources.poll()) {
            try {
                resource.close();
            } catch (Exception e) {
                LOG.warn(
                        "The executor failed to close its resource {}; shutdown continues",
                        resource.getClass().getSimpleName(),
                        e);
            }
        }
    }

    /** A handler that outlasts the stop timeout is interrupted and rolled back. That uses no attempt. */
    private void drain(KeyedWorkerPool queues) {
        queues.stop();
        try {
            if (!queues.awaitIdle(config.executor().stopTimeout())) {
                LOG.info(
                        "Interrupting handlers of {} that are still running after the stop timeout: {}",
                        name,
                        queues.busyWorkers());
                watchdog.stopAll();
                if (!queues.awaitIdle(INTERRUPT_TIMEOUT)) {
                    LOG.warn(
                            "Handlers of {} ignore the interrupt; their transactions will roll back: {}",
                            name,
                            queues.busyWorkers());
                }
            }
        } catch (InterruptedException _) {
            watchdog.stopAll();
            Thread.currentThread().interrupt();
        }
    }
}
