package io.tailrace.operations.upkeep;

import io.tailrace.broker.CheckpointWriter;
import io.tailrace.broker.Clients;
import io.tailrace.broker.OffsetCheckpoint;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.Database;
import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import io.tailrace.operations.upkeep.EngineRead.Mark;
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
final class Retention {

    private static final Duration ENGINE_PATIENCE = Duration.ofSeconds(60);

    private static final Duration TURN_PATIENCE = Duration.ofSeconds(60);

    private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

    private static final String BY = "retention";

    private final TailraceConfig config;
    private final RetentionConfig times;
    private final TableNames tables;
    private final DeadLetters letters;
    private final CleanUpTurn turn;
    private final UpkeepMetrics metrics;
    private final InstantSource clock;

    Retention(TailraceConfig config, UpkeepMetrics metrics, InstantSource clock) {
        this.config = config;
        this.times = config.retention();
        this.tables = config.source().tables();
        this.letters = new DeadLetters(config);
        this.turn = new CleanUpTurn(tables);
        this.metrics = metrics;
        this.clock = clock;
    }

    void pass(Connection connection, Waiting waiting) throws SQLException {
        if (!times.dead().isZero()) {
            expire(Topics.EVENTS);
            expire(Topics.COMMANDS);
            for (String subscription : config.subscriptionNames()) {
                expire(subscription);
            }
            // Also cancel dead commands that have no dead letter, for example because the topic was lost.
            long rows = DoneRows.giveUpCommands(connection, tables, times.dead(), waiting);
            if (rows > 0) {
                LOG.warn("Dead commands older than retention.dead were cancelled: source={} rows={}", source(), rows);
            }
        }
        if (!times.done().isZero() && !executorsNeedFinishedRows()) {
            Optional<Mark> read = new EngineRead(config.slot()).allConfirmedTwice(connection, ENGINE_PATIENCE, waiting);
            if (!waiting.forTime(Duration.ZERO)) {
                return; // Shutdown ended the wait.
            }
            if (read.isEmpty()) {
                LOG.warn(
                        "Purge postponed because the engine has not confirmed the current WAL position: source={}",
                        source());
                return;
            }
            Optional<Boolean> deleted = turn.in(connection, TURN_PATIENCE, waiting, () -> {
                purge(connection, read.get(), waiting);
                return true;
            });
            if (deleted.isEmpty() && waiting.forTime(Duration.ZERO)) {
                LOG.warn("Purge postponed because an operator's purge is still running: source={}", source());
            }
        }
        DoneRows.deleteInsertTimes(connection, tables, waiting);
    }

    private void purge(Connection connection, Mark read, Waiting waiting) throws SQLException {
        Set<UUID> letters = idsOfLetters(config.subscriptionNames());
        letters.addAll(idsOfLetters(List.of(Topics.EVENTS)));
        purge(connection, DoneRows.ofCommands(tables, Optional.empty()), times.done(), read, Set.of(), waiting);
        purge(connection, DoneRows.ofDeliveries(tables), times.inbox(), read, letters, waiting);
        // The outbox comes last: it may be partitioned, and missing privileges on a partition end the pass.
        purge(connection, DoneRows.ofEvents(tables), times.done(), read, letters, waiting);
    }

    private void expire(String x) {
        Replay.Order order = new Replay.Order(UUID.randomUUID().toString(), BY, false)
                .because("dead for longer than retention.dead");
        Replay.Report report = letters.expire(x, own(), clock.instant().minus(times.dead()), order);
        long gone = report.count(Replay.Outcome.CLEARED);
        metrics.expired(x, gone);
        if (gone > 0) {
            LOG.warn(
                    "Dead letters older than retention.dead were deleted: source={} of={} letters={}",
                    source(),
                    x,
                    gone);
        }
        if (report.ending() != Replay.Ending.COMPLETE) {
            LOG.info(
                    "Dead letter expiry of {} is incomplete and continues in the next pass: source={} {} {}",
                    x,
                    source(),
                    report.ending(),
                    report.because());
        }
    }

    private void purge(Connection connection, DoneRows rows, Duration age, Mark read, Set<UUID> kept, Waiting waiting)
            throws SQLException {
        long gone = rows.delete(connection, age, read, kept, waiting);
        metrics.purged(rows.table(), gone);
        if (gone > 0) {
            LOG.warn("Purged finished rows: source={} table={} rows={}", source(), rows.table(), gone);
        }
    }

    /**
     * Returns the row ids of dead letters of all sources. An id of another source or subscription at worst keeps a row
     * longer.
     */
    private Set<UUID> idsOfLetters(List<String> everyX) {
        Set<UUID> ids = new HashSet<>();
        for (String x : everyX) {
            letters.rowIds(x).forEach(rowId -> Database.uuid(rowId).ifPresent(ids::add));
        }
        return ids;
    }

    private Selection own() {
        return Selection.ALL.ofSources(Set.of(config.ceSource()));
    }

    private String source() {
        return config.source().name();
    }

    /** An executor that reads a record again recognizes it by its finished row. */
    private boolean executorsNeedFinishedRows() {
        try (Admin admin = Clients.admin(config.kafka())) {
            for (OffsetCheckpoint checkpoint : CheckpointWriter.ofExecutors(config)) {
                if (checkpoint.needsFinishedRows(admin)) {
                    LOG.warn(
                            "Finished rows are kept until group {} has caught up after its offsets expired",
                            checkpoint.group());
                    return true;
                }
            }
            return false;
        }
    }
}
