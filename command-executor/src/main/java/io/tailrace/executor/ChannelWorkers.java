package io.tailrace.executor;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.consumer.ConsumerSpec;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.consumer.KeyedWorkerPool;
import io.tailrace.executor.consumer.PeerDiscovery;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.reply.DeadLetterAckRecorder;
import io.tailrace.executor.reply.ReplySender;
import io.tailrace.executor.run.Channel;
import io.tailrace.executor.run.ChannelHandlers;
import io.tailrace.executor.run.DatabaseMonitor;
import io.tailrace.executor.run.HandlerWatchdog;
import io.tailrace.executor.run.OutcomeLog;
import io.tailrace.executor.run.RawPayloadLoader;
import io.tailrace.executor.run.RowWorker;
import io.tailrace.executor.run.WorkerContext;
import io.tailrace.executor.scrub.RowScrubber;
import java.time.Clock;
import java.time.Duration;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles, runs and stops the connection pool, the workers and the Kafka consumer of one channel. Thread-safe; single use. */
final class ChannelWorkers implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ChannelWorkers.class);

    /** The time that an interrupted handler gets to return. */
    private static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(2);

    private final TailraceConfig config;
    private final String name;
    final ExecutorMetrics metrics;
    private final KeyedWorkerPool queues;
    private final HandlerWatchdog watchdog = new HandlerWatchdog();
    private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();
    private volatile @Nullable WorkerContext context;
    private volatile @Nullable ExecutorConsumer startedConsumer;

    ChannelWorkers(TailraceConfig config, String name, MeterRegistry registry) {
        this.config = config;
        this.name = name;
        this.metrics = new ExecutorMetrics(
                registry, config.source().name(), name, config.executor().workers());
        this.queues = new KeyedWorkerPool(config.executor().workers());
    }

    /**
     * Starts the workers. They get rows after {@link #consume}.
     *
     * @throws io.tailrace.contract.StartRefused when the database lacks something that an operator must provide
     */
    void open(Handlers registered, @Nullable PeerDiscovery peers, Clock clock) {
        ChannelHandlers handlers = new ChannelHandlers(name, registered);
        Channel channel = Channel.of(config, handlers, clock, Math::random);
        HikariDataSource pool = closeOnStop(ExecutorPool.open(config, Channel.transactionLimit(config.executor())));
        DeadLetterAckRecorder ackRecorder = closeOnStop(new DeadLetterAckRecorder(pool, channel.table()));
        ReplySender replies = closeOnStop(new ReplySender(config, name, ackRecorder, metrics));
        closeOnStop(watchdog);
        closeOnStop(queues);
        DatabaseMonitor database =
                closeOnStop(new DatabaseMonitor(config.source().name(), pool, channel.table(), queues, metrics));
        PauseManager pauses = closeOnStop(new PauseManager(config, name, pool, handlers::hasHandler, metrics));
        RawPayloadLoader payloads =
                new RawPayloadLoader(config.kafka(), config.topicNames().rawEvents());
        RowScrubber scrubber = new RowScrubber(config, metrics);
        OutcomeLog log = new OutcomeLog(handlers, metrics);
        WorkerContext shared =
                new WorkerContext(channel, pool, peers, payloads, scrubber, database, pauses, replies, log, metrics);
        context = shared;
        metrics.registerBusyWorkers(queues::busyWorkers);
        metrics.registerStuckHandlers(watchdog::stuckCount);
        database.start();
        pauses.start();
        queues.start(new RowWorker(shared, watchdog));
    }

    /** Joins the consumer group. */
    void consume(ConsumerSpec consumerSpec) {
        ExecutorConsumer consumer = closeOnStop(new ExecutorConsumer(config, consumerSpec, queues, metrics));
        consumer.start();
        startedConsumer = consumer;
    }

    /** Null before {@link #consume}. */
    @Nullable
    ExecutorConsumer startedConsumer() {
        return startedConsumer;
    }

    HikariDataSource pool() {
        return Objects.requireNonNull(context).pool();
    }

    /** Closes the resource with the workers, in reverse order. */
    <T extends AutoCloseable> T closeOnStop(T resource) {
        resources.push(resource);
        return resource;
    }

    /** The first problem of the database, the consumer or the handlers. */
    Health health() {
        WorkerContext shared = context;
        ExecutorConsumer consumer = startedConsumer;
        if (shared == null || consumer == null) {
            return new Health(Health.State.STARTING, "");
        }
        return Stream.of(shared.database().health(), consumer.health(), watchdog.health())
                .filter(health -> !health.isReady())
                .findFirst()
                .orElseGet(shared.log()::health);
    }

    @Override
    public void close() {
        queues.stop();
        drain();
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
    private void drain() {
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
        } catch (InterruptedException e) {
            watchdog.stopAll();
            Thread.currentThread().interrupt();
        }
    }
}
