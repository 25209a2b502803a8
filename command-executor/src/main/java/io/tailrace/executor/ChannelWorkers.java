package io.tailrace.executor;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.claim.HoldTable;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.hold.Holds;
import io.tailrace.executor.intake.Feed;
import io.tailrace.executor.intake.Intake;
import io.tailrace.executor.intake.KeyQueues;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.run.Channel;
import io.tailrace.executor.run.HandlerRun;
import io.tailrace.executor.run.Handling;
import io.tailrace.executor.run.MissingGrants;
import io.tailrace.executor.run.RowSecrets;
import io.tailrace.executor.run.RunGuard;
import io.tailrace.executor.run.RunRules;
import io.tailrace.executor.run.SourceGate;
import io.tailrace.executor.run.Worker;
import io.tailrace.executor.settle.Announcer;
import io.tailrace.executor.settle.AnswerWriter;
import io.tailrace.executor.settle.Replies;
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
    private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(2);

    private final TailraceConfig config;
    private final String name;
    private final ExecutorMetrics metrics;
    private final KeyQueues queues;
    private final RunGuard guard = new RunGuard();
    private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();
    private volatile @Nullable Channel channel;
    private volatile @Nullable AnswerWriter answers;
    private volatile @Nullable Intake intake;

    ChannelWorkers(TailraceConfig config, String name, ExecutorMetrics metrics) {
        this.config = config;
        this.name = name;
        this.metrics = metrics;
        this.queues = new KeyQueues(config.executor().workers());
    }

    /**
     * Starts the workers. They get rows after {@link #consume}.
     *
     * @throws StartRefused when the database lacks something that an operator must provide
     */
    void open(RowTable table, Handling handling, RowSecrets secrets, Clock clock) {
        ExecutorConfig executor = config.executor();
        Duration session = Intake.session(config);
        HikariDataSource pool = own(Pool.open(config, Pool.transactionLimit(executor)));
        Announcer announcer = own(new Announcer(pool, table));
        AnswerWriter writer = own(new AnswerWriter(config, config.topicNames().retry(name), metrics, session));
        answers = writer;
        own(guard);
        own(queues);
        SourceGate database = own(new SourceGate(config.source().name(), pool, table, queues, metrics));
        HoldTable pauseTable = new HoldTable(config.source().tables(), name);
        String rows = name.equals(Topics.COMMANDS) ? "Commands" : "Events of " + name;
        Holds pauses = own(new Holds(pool, pauseTable, handling::knows, executor, metrics, rows));
        RunRules rules = new RunRules(executor, secrets, clock, Math::random);
        Replies replies = new Replies(writer, announcer, metrics, session);
        Channel shared =
                new Channel(pool, table, handling, rules, database, pauses, replies, new MissingGrants(), metrics);
        channel = shared;
        HandlerRun handlers = new HandlerRun(
                guard, config.source(), config.outbox().mode(), executor.handlerTimeout(), handling, metrics::ran);
        metrics.running(queues::running);
        metrics.outlasting(guard::outlasting);
        database.open();
        pauses.open();
        queues.start(new Worker(shared, handlers));
    }

    /** Joins the consumer group. */
    void consume(TailraceConfig member, Feed feed) {
        Intake consumer = own(new Intake(member, feed, queues, metrics));
        consumer.start();
        intake = consumer;
    }

    /** Null before {@link #consume}. */
    @Nullable
    Intake intake() {
        return intake;
    }

    HikariDataSource pool() {
        return Objects.requireNonNull(channel).pool();
    }

    /** Closes the resource with the workers, in reverse order. */
    <T extends AutoCloseable> T own(T resource) {
        resources.push(resource);
        return resource;
    }

    /** The first problem of the database, the consumer or the handlers. */
    Health health() {
        Channel shared = channel;
        Intake consumer = intake;
        if (shared == null || consumer == null) {
            return new Health(Health.State.STARTING, "");
        }
        return Stream.of(shared.database().health(), consumer.health(), guard.health())
                .filter(health -> !health.isReady())
                .findFirst()
                .orElseGet(shared.grants()::health);
    }

    @Override
    public void close() {
        queues.stop();
        drain();
        AnswerWriter writer = answers;
        if (writer != null) {
            // Before the consumer closes, so that its last offset commit covers the acknowledged replies.
            writer.close();
        }
        for (AutoCloseable resource = resources.poll(); resource != null; resource = resources.poll()) {
            try {
                resource.close();
            } catch (Exception e) {
                LOG.warn("Failed to close {}", resource.getClass().getSimpleName(), e);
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
                        queues.running());
                guard.stopAll();
                if (!queues.awaitIdle(AFTER_INTERRUPT)) {
                    LOG.warn(
                            "Handlers of {} ignore the interrupt; their transactions will roll back: {}",
                            name,
                            queues.running());
                }
            }
        } catch (InterruptedException e) {
            guard.stopAll();
            Thread.currentThread().interrupt();
        }
    }
}
