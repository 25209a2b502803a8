package io.tailrace.engine.source;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.engine.preflight.CapturedTable;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.StandbyNames;
import io.tailrace.schema.Publication;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the replication slot's statistics and what capture depends on. It has its own thread and connection, because
 * WAL accumulates exactly when the engine cannot stream. After a failed poll the statistics are unknown, and the next
 * poll reconnects. Read-only and thread-safe.
 */
public final class SlotMonitor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SlotMonitor.class);

    private static final Duration MIN_POLL_INTERVAL = Duration.ofSeconds(1);

    // to_jsonb reads a column that older PostgreSQL versions lack. A standby has no current LSN.
    private static final String QUERY = """
            SELECT (server.lsn - '0/0')::bigint AS end_lsn,
                   coalesce(pg_wal_lsn_diff(server.lsn, s.restart_lsn), 0)::bigint AS retained,
                   coalesce(pg_wal_lsn_diff(server.lsn, s.confirmed_flush_lsn), 0)::bigint AS unconfirmed,
                   s.safe_wal_size,
                   coalesce(s.wal_status, 'lost') AS wal_status,
                   s.active,
                   coalesce(a.wait_event_type IN ('Client', 'Activity'), false) AS waits,
                   to_jsonb(s) ->> 'failover' AS failover,
                   (extract(epoch FROM clock_timestamp()) * 1000)::bigint AS server_millis
              FROM pg_replication_slots s LEFT JOIN pg_stat_activity a ON a.pid = s.active_pid,
                   (SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
                                ELSE pg_current_wal_lsn() END AS lsn) server
             WHERE s.slot_name = ?
            """;

    private final SourceConnections connections;
    private final String slot;
    private final Clock clock;
    private final PreflightCheck preflight;
    private final BackgroundLoop loop;
    private final MovedTableWatch movedTables;

    private volatile Optional<SlotStats> stats = Optional.empty();
    private volatile BiConsumer<Optional<Publication>, List<CapturedTable>> publicationListener = (_, _) -> {};
    private volatile Consumer<Boolean> standbyListener = _ -> {};

    // Used only by the polling thread, and by close().
    private volatile @Nullable Connection connection;
    private String lastWalStatus = "reserved";

    private boolean failoverMissing;
    private boolean amongStandbys;

    public SlotMonitor(SourceConnections connections, PreflightCheck preflight, Duration interval, Clock clock) {
        this.connections = connections;
        this.preflight = preflight;
        this.slot = preflight.slotName();
        this.clock = clock;
        Duration delay = interval.compareTo(MIN_POLL_INTERVAL) < 0 ? MIN_POLL_INTERVAL : interval;
        this.loop = BackgroundLoop.every("tailrace-watch-" + slot, delay, this::poll, this::onUnexpectedError);
        this.movedTables = new MovedTableWatch(preflight.tables(), slot);
    }

    /** The state of the moved tables, which is polled with the slot. */
    public MovedTableWatch movedTables() {
        return movedTables;
    }

    /** The result of the last poll; empty if there is no slot, the server does not respond, or this monitor is closed. */
    public Optional<SlotStats> stats() {
        return loop.isStopped() ? Optional.empty() : stats;
    }

    /** Sets the action to run when {@link PreflightCheck#maySkipRows} holds. Replaces the previous action. */
    public void onPublicationChange(String version, Runnable action) {
        publicationListener = (publication, tables) -> {
            if (preflight.maySkipRows(version, publication, tables)) {
                action.run();
            }
        };
    }

    /** Sets the action to run when {@link SynchronousStandbys#includeEngine()} differs from the given result. */
    public void onStandbysChange(boolean included, Runnable action) {
        standbyListener = current -> {
            if (current != included) {
                action.run();
            }
        };
    }

    /** Starts polling immediately. */
    public void start() {
        loop.start();
    }

    /** Stops polling. Closing the connection ends a poll in progress. */
    @Override
    public void close() {
        loop.stopNow();
        closeConnection();
    }

    private void poll() {
        Optional<SlotStats> current = Optional.empty();
        try {
            current = query();
        } catch (SQLException e) {
            LOG.debug("Failed to query the slot; retrying at the next poll: slot={}", slot, e);
            closeConnection();
        } catch (RuntimeException | Error bug) {
            stats = Optional.empty();
            closeConnection();
            throw bug;
        }
        current.ifPresent(this::logChanges);
        stats = current;
    }

    private void onUnexpectedError(Throwable bug) {
        LOG.warn("Unexpected error while monitoring the slot; retrying at the next poll: slot={}", slot, bug);
    }

    private Optional<SlotStats> query() throws SQLException {
        Connection session = connection;
        if (session == null) {
            session = connections.openSql("tailrace-watch-" + slot);
            connection = session;
        }
        publicationListener.accept(
                Publication.read(session, preflight.publicationName()),
                CapturedTableReader.read(session, preflight.tables()));
        checkStandbys(StandbyNames.includeEngine(session, slot));
        movedTables.poll(session);
        Instant queryStart = clock.instant();
        return Sql.first(session, QUERY, row -> read(row, queryStart), slot);
    }

    private void checkStandbys(boolean included) {
        standbyListener.accept(included);
        if (included && !amongStandbys) {
            LOG.warn(
                    "synchronous_standby_names matches the engine, by * or by name. So that the server does not count it as a"
                            + " standby, the engine confirms nothing while it streams, and pauses regularly to advance the slot."
                            + " If the setting has just changed, the last commits may not have waited for a standby. List the"
                            + " standbys by name: ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (standby_1, standby_2)';"
                            + " SELECT pg_reload_conf(). slot={}",
                    slot);
        } else if (!included && amongStandbys) {
            LOG.info(
                    "synchronous_standby_names no longer matches the engine, which confirms as it streams: slot={}",
                    slot);
        }
        amongStandbys = included;
    }

    private SlotStats read(ResultSet row, Instant queryStart) throws SQLException {
        // Assumes that the server read its clock halfway through the round trip.
        Duration roundTrip = Duration.between(queryStart, clock.instant());
        Instant localTime = queryStart.plus(roundTrip.dividedBy(2));
        return new SlotStats(
                row.getLong("end_lsn"),
                row.getLong("retained"),
                row.getLong("unconfirmed"),
                Optional.ofNullable(Sql.nullableLong(row, "safe_wal_size")),
                row.getString("wal_status"),
                row.getBoolean("active"),
                row.getBoolean("waits"),
                Optional.ofNullable(row.getString("failover")).map(Boolean::valueOf),
                Duration.between(localTime, Instant.ofEpochMilli(row.getLong("server_millis"))));
    }

    private void logChanges(SlotStats current) {
        if (!current.walStatus().equals(lastWalStatus)) {
            lastWalStatus = current.walStatus();
            switch (lastWalStatus) {
                case "unreserved" ->
                    LOG.error(
                            "At its next checkpoint the server will remove WAL that slot {} has not read: retainedBytes={}. Raise "
                                    + "max_slot_wal_keep_size now, or fix the cause of the engine's lag: see /health/ready",
                            slot,
                            current.retainedBytes());
                case "lost" ->
                    LOG.error(
                            "Slot {} is lost: the server has removed unread WAL. Run tailrace engine check for the steps to recover",
                            slot);
                default ->
                    LOG.info(
                            "PostgreSQL still has the WAL that replication slot"
                                    + " {} needs; its wal_status is {}: retainedBytes={}",
                            slot,
                            lastWalStatus,
                            current.retainedBytes());
            }
        }
        boolean missing = current.failover().filter(failover -> !failover).isPresent();
        if (missing && !failoverMissing) {
            LOG.warn(
                    "Slot {} is not a failover slot: promoting a standby loses it and requires a recovery. If there is a "
                            + "standby, stop the engine and run over a replication connection: ALTER_REPLICATION_SLOT {} ( FAILOVER "
                            + "true )",
                    slot,
                    slot);
        }
        failoverMissing = missing;
    }

    private void closeConnection() {
        SourceConnections.closeQuietly(connection);
        connection = null;
    }
}
