package io.tailrace.operations.upkeep;

import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.offsets.CheckpointWriter;
import io.tailrace.broker.offsets.TopicLosses;
import io.tailrace.broker.topic.RecordedSubscriptions;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.operations.progress.EngineProgress.ReadHorizon;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the dead letters and finished rows of one source when their retention time has passed. Not thread-safe.
 *
 * <p>The steps are ordered so that the next pass can finish after a crash. A dead command is cancelled before its dead
 * letter is removed, so that no dead row is left hidden; it is later purged like any cancelled row. A subscription's
 * dead letter is removed first, because the replay of a cancelled inbox row would be ignored silently. Outbox and inbox
 * rows are kept while a dead letter has their id.
 */
final class RetentionJob {

    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(RetentionJob.class);

    private static final String OPERATOR_NAME = "retention";

    private final TailraceConfig config;
    private final RetentionConfig retention;
    private final TableNames tables;
    private final DeadLetterAdmin letters;
    private final PurgeLock purgeLock;
    private final UpkeepMetrics metrics;
    private final InstantSource clock;
    private boolean hasReachedAllTables;

    RetentionJob(TailraceConfig config, UpkeepMetrics metrics, InstantSource clock) {
        this.config = config;
        this.retention = config.retention();
        this.tables = config.source().tables();
        this.letters = new DeadLetterAdmin(config);
        this.purgeLock = new PurgeLock(tables);
        this.metrics = metrics;
        this.clock = clock;
    }

    /** Continues with the other channels and tables if one fails, and then throws the first failure. */
    void runPass(Connection connection, StopSignal stop) throws SQLException {
        IndependentSteps steps = new IndependentSteps(stop);
        hasReachedAllTables = false;
        if (!retention.dead().isZero()) {
            steps.run(() -> expire(Topics.EVENTS));
            steps.run(() -> expireCommands(connection, stop));
            config.subscriptionNames().forEach(subscription -> steps.run(() -> expire(subscription)));
        }
        steps.run(() -> purgeFinishedRows(connection, steps, stop));
        if (config.redact().scrubs() && !config.redact().events().isEmpty()) {
            steps.run(this::warnOfKeptSecrets);
        }
        metrics.recordPurgeBlocked(
                steps.hasFailed() || !(hasReachedAllTables || retention.done().isZero()));
        steps.throwFirstFailure();
    }

    /** Only an operator knows whether such a subscription was removed, or will return and need the secrets. */
    private void warnOfKeptSecrets() {
        for (String name : new RecordedSubscriptions(config).read().keySet()) {
            if (!config.subscriptionNames().contains(name)) {
                LOG.warn(
                        "No executor of subscription {} was found, but secrets of its events still stay in the outbox."
                                + " If it was removed, run 'tailrace subscriptions forget {}': source={}",
                        name,
                        name,
                        source());
            }
        }
    }

    private void expireCommands(Connection connection, StopSignal stop) throws SQLException {
        expire(Topics.COMMANDS);
        // Also cancel dead commands that have no dead letter, for example because the topic was lost.
        long rows = RowPurger.cancelDeadCommands(connection, tables, retention.dead(), stop);
        if (rows > 0) {
            LOG.warn("Dead commands older than retention.dead were cancelled: source={} rows={}", source(), rows);
        }
    }

    private void purgeFinishedRows(Connection connection, IndependentSteps steps, StopSignal stop) throws SQLException {
        if (!retention.done().isZero() && !executorsNeedFinishedRows()) {
            Optional<ReadHorizon> horizon =
                    new EngineProgress(config).awaitConfirmedTwice(connection, ENGINE_TIMEOUT, stop);
            if (!stop.sleep(Duration.ZERO)) {
                return; // Shutdown ended the wait.
            }
            if (horizon.isEmpty()) {
                LOG.warn(
                        "Deletion of old finished rows is postponed until the engine"
                                + " confirms that the latest rows are in Kafka: source={}",
                        source());
                return;
            }
            Optional<Boolean> deleted = purgeLock.withLock(connection, LOCK_TIMEOUT, stop, () -> {
                purgeTables(connection, horizon.get(), steps, stop);
                return true;
            });
            if (deleted.isEmpty() && stop.sleep(Duration.ZERO)) {
                LOG.warn(
                        "Deletion of old finished rows is postponed because"
                                + " an operator's purge is still running: source={}",
                        source());
            }
        }
        RowPurger.deleteInsertTimes(connection, tables, stop);
    }

    private void purgeTables(Connection connection, ReadHorizon horizon, IndependentSteps steps, StopSignal stop) {
        RowPurger commands = RowPurger.ofCommands(tables, Optional.empty());
        steps.run(() -> purge(connection, commands, retention.done(), horizon, Set.of(), stop));
        // A failure here must skip both tables: a dead letter that cannot be read may need any of their rows.
        Set<UUID> letters = deadLetterRowIds(config.subscriptionNames());
        letters.addAll(deadLetterRowIds(List.of(Topics.EVENTS)));
        // After the read, so that it also covers a topic that was recreated meanwhile.
        if (hasLostDeadLetters()) {
            return;
        }
        steps.run(() -> purge(connection, RowPurger.ofInbox(tables), retention.inbox(), horizon, letters, stop));
        RowPurger events = RowPurger.ofEvents(tables, config.subscriptionNames());
        steps.run(() -> purge(connection, events, retention.done(), horizon, letters, stop));
        hasReachedAllTables = true;
    }

    /** A recreated topic is empty, although the dead letters that reconcile will restore need their rows. */
    private boolean hasLostDeadLetters() {
        List<String> topics = config.channels().stream()
                .filter(channel -> !channel.equals(Topics.COMMANDS))
                .map(config.topicNames()::deadLetters)
                .toList();
        TopicLosses losses = new TopicLosses(config);
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            // An executor may have recreated a topic while no router was running.
            losses.observe(admin, topics);
        }
        List<String> lost = losses.open(config.channels()).stream()
                .map(TopicLosses.Loss::topic)
                .filter(topics::contains)
                .toList();
        if (!lost.isEmpty()) {
            LOG.warn(
                    "Old events and inbox rows are not deleted until 'tailrace reconcile' has run, because their dead"
                            + " letters were lost: source={} topics={}",
                    source(),
                    lost);
        }
        return !lost.isEmpty();
    }

    private void expire(String channel) {
        Replay.OperatorRequest request = new Replay.OperatorRequest(
                        UUID.randomUUID().toString(), OPERATOR_NAME, false)
                .because("dead for longer than retention.dead");
        Replay.ActionReport report =
                letters.expire(channel, sourceFilter(), clock.instant().minus(retention.dead()), request);
        long removed = report.count(Replay.Outcome.CLEARED);
        metrics.recordExpired(channel, removed);
        if (removed > 0) {
            LOG.warn(
                    "Dead letters older than retention.dead were deleted: source={} of={} letters={}",
                    source(),
                    channel,
                    removed);
        }
        if (report.completion() != Replay.Completion.COMPLETE) {
            LOG.info(
                    "Dead letter expiry of {} is incomplete and continues in the next pass: source={} {} {}",
                    channel,
                    source(),
                    report.completion(),
                    report.because());
        }
    }

    private void purge(
            Connection connection,
            RowPurger rows,
            Duration age,
            ReadHorizon horizon,
            Set<UUID> idsToKeep,
            StopSignal stop)
            throws SQLException {
        long removed = rows.delete(connection, age, horizon, idsToKeep, stop);
        metrics.recordPurged(rows.table(), removed);
        if (removed > 0) {
            LOG.warn("Purged finished rows: source={} table={} rows={}", source(), rows.table(), removed);
        }
    }

    /**
     * Returns the row ids of dead letters of all sources. An id of another source or subscription at worst keeps a row
     * longer.
     */
    private Set<UUID> deadLetterRowIds(List<String> channels) {
        Set<UUID> ids = new HashSet<>();
        for (String channel : channels) {
            letters.rowIds(channel)
                    .forEach(rowId -> OperatorDatabase.parseUuid(rowId).ifPresent(ids::add));
        }
        return ids;
    }

    private DeadLetterFilter sourceFilter() {
        return DeadLetterFilter.ALL.withSources(Set.of(config.ceSource()));
    }

    private String source() {
        return config.source().name();
    }

    private boolean executorsNeedFinishedRows() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            Optional<String> why = CheckpointWriter.executorCheckpoints(config).stream()
                    .flatMap(checkpoint -> RereadRows.whyKept(checkpoint, admin).stream())
                    .findFirst();
            why.ifPresent(reason -> LOG.warn("Finished rows are not deleted {}", reason));
            return why.isPresent();
        }
    }
}
