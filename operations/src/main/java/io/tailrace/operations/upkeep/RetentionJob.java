package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.CheckpointWriter;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.subscription.KnownSubscriptions;
import io.tailrace.operations.ExpiryRecord;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.progress.EngineProgress;
import io.tailrace.operations.progress.EngineProgress.ReadHorizon;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.SubscriberCheck;
import io.tailrace.schema.SecretTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass that deletes the dead letters and finished rows of one source whose retention time has passed. It can take
 * hours, so it runs in turns. Between them, other jobs get the thread and an operator gets the purge lock. Single use;
 * not thread-safe.
 *
 * <p>The steps are ordered so that the next pass can finish after a crash. A dead command is cancelled before its dead
 * letter is removed, so that no dead row is left hidden; it is later purged like any cancelled row. A subscription's
 * dead letter is removed first, because the replay of a cancelled inbox row would be ignored silently. Outbox and inbox
 * rows are kept while their event is {@linkplain UndeliveredEventIds dead or on its way}.
 */
final class RetentionJob {

    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(60);

    /** So many turns in a row may wait in vain for the engine before a pass that has begun to delete gives up. */
    private static final int MAX_SKIPPED_TURNS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(RetentionJob.class);

    private final TailraceConfig config;
    private final RetentionConfig retention;
    private final TableNames tables;
    private final DeadLetterAdmin letters;
    private final PurgeLock purgeLock;
    private final UpkeepMetrics metrics;
    private final InstantSource clock;
    private final TableScanner scanner;
    private final StopSignal stop;
    private final IndependentSteps steps;
    private final RowPurger commands;
    private final RowPurger inbox;
    private final RowPurger events;
    private final UndeliveredEventIds undelivered;

    /** The steps that have ended, also by a failure. */
    private final Set<String> ended = new HashSet<>();

    private final Map<String, Long> changedRows = new HashMap<>();
    private final Duration engineTimeout;

    /** What the engine had read when the search for undelivered events began. A later event is left for the next pass. */
    private @Nullable ReadHorizon searchedUpTo;

    private int turnsToSkip;
    private boolean mayDeleteInsertTimes;
    private boolean hasReachedAllTables;

    RetentionJob(TailraceConfig config, UpkeepMetrics metrics, InstantSource clock, TableScanner scanner) {
        this(config, metrics, clock, scanner, ENGINE_TIMEOUT);
    }

    RetentionJob(
            TailraceConfig config,
            UpkeepMetrics metrics,
            InstantSource clock,
            TableScanner scanner,
            Duration engineTimeout) {
        this.engineTimeout = engineTimeout;
        this.config = config;
        this.retention = config.retention();
        this.tables = config.source().tables();
        this.letters = new DeadLetterAdmin(config);
        this.purgeLock = new PurgeLock(tables);
        this.metrics = metrics;
        this.clock = clock;
        this.scanner = scanner;
        this.stop = scanner.stop();
        this.steps = new IndependentSteps(stop);
        this.commands = RowPurger.ofCommands(tables, Optional.empty());
        this.inbox = RowPurger.ofInbox(tables, !retention.dead().isZero());
        this.events = RowPurger.ofEvents(tables);
        this.undelivered = new UndeliveredEventIds(config, clock);
    }

    /**
     * Continues the pass. If a channel or table fails, it goes on with the others, and the last turn throws the first
     * failure.
     *
     * @param length how long the tables may be scanned
     * @return whether the pass has ended
     */
    boolean runTurn(Connection connection, Duration length) throws SQLException {
        scanner.beginTurn(length);
        step("subscribers", () -> warnOfSubscribers(connection));
        if (!retention.dead().isZero()) {
            step("expire " + Topics.EVENTS, () -> expire(Topics.EVENTS));
            step("expire " + Topics.COMMANDS, () -> expireCommands(connection));
            config.subscriptionNames().forEach(name -> step("expire " + name, () -> expire(name)));
        }
        step("purge", () -> purgeFinishedRows(connection, length));
        if (mayDeleteInsertTimes) {
            step("insert times", () -> RowPurger.deleteInsertTimes(connection, tables, scanner));
            step("runs", () -> RowPurger.deleteRuns(connection, tables, scanner));
        }
        step("secrets", () -> warnOfKeptSecrets(connection));
        if (scanner.isTurnOver()) {
            return false;
        }
        metrics.recordPurgeBlocked(!isComplete());
        steps.throwFirstFailure();
        return true;
    }

    /** Whether nothing has failed or was postponed. */
    boolean isComplete() {
        return !steps.hasFailed() && (hasReachedAllTables || retention.done().isZero());
    }

    /** Runs a step that has not ended, unless the turn is over. A step in which it ends runs again in the next. */
    private void step(String name, IndependentSteps.Step step) {
        if (!ended.contains(name) && !scanner.isTurnOver()) {
            steps.run(step);
            if (!scanner.isTurnOver()) {
                ended.add(name);
            }
        }
    }

    /** The pass goes on, because PostgreSQL does not tell who reads a publication, and most readers need no key. */
    private void warnOfSubscribers(Connection connection) throws SQLException {
        for (String notice : SubscriberCheck.notices(connection, tables)) {
            LOG.warn("Logical replication is at risk, because {}: source={}", notice, source());
        }
    }

    /** Only an operator knows whether such a subscription was removed, or will return and need the secrets. */
    private void warnOfKeptSecrets(Connection connection) throws SQLException {
        if (new SecretTable(tables)
                .readWith(connection, config.redact()).all().stream()
                        .noneMatch(secret -> secret.erases() && secret.kind().equals(DeclaredSecret.EVENT))) {
            return;
        }
        for (String name : KnownSubscriptions.read(config).names()) {
            if (!config.subscriptionNames().contains(name)) {
                LOG.warn(
                        "No executor of subscription {} was found, but the events that it has not finished keep their secrets."
                                + " If it was removed, run 'tailrace subscriptions forget {}': source={}",
                        name,
                        name,
                        source());
            }
        }
    }

    private void expireCommands(Connection connection) throws SQLException {
        if (ended.add("letters of commands")) {
            expire(Topics.COMMANDS);
        }
        // Also cancel dead commands that have no dead letter, for example because the topic was lost.
        long rows = totalAtEnd(
                "dead commands", RowPurger.cancelDeadCommands(connection, tables, retention.dead(), scanner));
        if (rows > 0) {
            LOG.warn("Dead commands older than retention.dead were cancelled: source={} rows={}", source(), rows);
        }
    }

    /** Adds up the rows of a scan's turns, so that the log gets one line. Returns zero before the last turn. */
    private long totalAtEnd(String scan, long rowsOfTurn) {
        long total = changedRows.merge(scan, rowsOfTurn, Long::sum);
        return scanner.isTurnOver() ? 0 : total;
    }

    private void purgeFinishedRows(Connection connection, Duration length) throws SQLException {
        if (!retention.done().isZero() && !executorsNeedFinishedRows()) {
            Optional<ReadHorizon> horizon =
                    new EngineProgress(config).awaitConfirmedTwice(connection, engineTimeout, stop);
            if (!stop.sleep(Duration.ZERO)) {
                return; // Shutdown ended the wait.
            }
            if (horizon.isEmpty() && turnsToSkip > 0) {
                // A pass has hundreds of turns, and must not lose its place to one import or restart.
                turnsToSkip--;
                scanner.skipTurn();
                return;
            }
            if (horizon.isEmpty()) {
                LOG.warn(
                        "Deletion of old finished rows is postponed until the engine"
                                + " confirms that the latest rows are in Kafka: source={}",
                        source());
                return;
            }
            turnsToSkip = MAX_SKIPPED_TURNS;
            Optional<Boolean> deleted = purgeLock.withLock(connection, LOCK_TIMEOUT, stop, () -> {
                purgeTables(connection, horizon.get(), length);
                return true;
            });
            if (deleted.isEmpty() && stop.sleep(Duration.ZERO)) {
                LOG.warn(
                        "Deletion of old finished rows is postponed because"
                                + " an operator's purge is still running: source={}",
                        source());
            }
        }
        mayDeleteInsertTimes = !scanner.isTurnOver();
    }

    private void purgeTables(Connection connection, ReadHorizon horizon, Duration length) {
        step("purge commands", () -> purge(connection, commands, retention.done(), horizon, Set.of()));
        if (scanner.isTurnOver()) {
            return;
        }
        ReadHorizon searched = searchedUpTo == null ? horizon : searchedUpTo;
        searchedUpTo = searched;
        // A failure here must skip both tables: a dead letter that cannot be read may need any of their rows.
        if (!undelivered.search(length)) {
            scanner.skipTurn();
            return;
        }
        Set<UUID> needed = undelivered.withNewLetters();
        // After the read, so that it also covers a topic that was recreated meanwhile.
        if (hasLostDeadLetters()) {
            return;
        }
        step("purge inbox", () -> purge(connection, inbox, retention.inbox(), horizon, needed));
        step("purge events", () -> purge(connection, events, retention.done(), searched, needed));
        for (RowPurger notes : List.of(RowPurger.ofInboundRecords(tables), RowPurger.ofCorrections(tables))) {
            step("purge " + notes.table(), () -> {
                if (Sql.isTrue(
                        connection, "SELECT pg_relation_size(?::regclass) > 0", tables.qualified(notes.table()))) {
                    purge(connection, notes, retention.inbox(), horizon, Set.of());
                }
            });
        }
        hasReachedAllTables = !scanner.isTurnOver();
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
                        UUID.randomUUID().toString(), ExpiryRecord.OPERATOR, false)
                .because(ExpiryRecord.REASON);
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

    private void purge(Connection connection, RowPurger rows, Duration age, ReadHorizon horizon, Set<UUID> idsToKeep)
            throws SQLException {
        long removed = rows.delete(connection, age, horizon, idsToKeep, scanner);
        metrics.recordPurged(rows.table(), removed);
        long total = totalAtEnd("purge " + rows.table(), removed);
        if (total > 0) {
            LOG.warn("Purged finished rows: source={} table={} rows={}", source(), rows.table(), total);
        }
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
