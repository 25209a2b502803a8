package io.tailrace.engine.source;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.preflight.SourceState;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.engine.preflight.SourceState.TimelineSwitch;
import io.tailrace.engine.preflight.SourceState.TransactionStatus;
import io.tailrace.postgres.DataOrigin;
import io.tailrace.postgres.SchemaCheck;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.Lsn;
import io.tailrace.postgres.outbox.ScrubFlag;
import io.tailrace.schema.PatternTable;
import io.tailrace.schema.Publication;
import io.tailrace.schema.SecretTable;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the engine's SQL on the source database: reads its state, frees the slot, stores refusals and writes heartbeats.
 * Thread-safe; each call opens its own autocommit connection.
 */
public final class SourceDatabase {

    /** Prefix of heartbeat messages, which prove that the stream works end to end. */
    public static final String HEARTBEAT_PREFIX = "tailrace.heartbeat";

    private static final Logger LOG = LoggerFactory.getLogger(SourceDatabase.class);

    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    private static final String ID_IN_THE_FUTURE = "22023";

    /** The limit of {@code emit} while none is stored. */
    private static final int DEFAULT_EMIT_BYTES = 960 << 10;

    private static final String RESTORE_HIGHEST_LIMIT = """
            max_record_bytes = greatest(max_record_bytes, ?,
                substring(current_setting('tailrace.max_message_bytes', true) FROM '[0-9]{1,9}')::int)
            WHERE started_at IS NULL""";

    private static final String HEARTBEAT = """
            SELECT pg_logical_emit_message(true, '%s', (SELECT concat_ws(' ', content, %s) \
            FROM concat('%s ', pg_snapshot_xmin(pg_current_snapshot())) AS content)), \
            set_config('synchronous_commit', 'local', true)""";

    /** As in the SQL function {@code write_message}. The key stays in the server, because others may see a statement's text. */
    private static final String HEARTBEAT_SIGNATURE = """
            (SELECT encode(sha256(key || sha256(convert_to(content, 'UTF8')) \
            || convert_to('%s ' || pg_current_xact_id()::xid::text, 'UTF8')), 'hex') FROM %s)""";

    private static final Duration TERMINATE_TIMEOUT = Duration.ofSeconds(3);

    private static final String SERVER_QUERY = """
            SELECT pg_is_in_recovery() AS in_recovery,
                   CASE WHEN pg_is_in_recovery() THEN '0/0' ELSE pg_current_wal_flush_lsn() END::text AS flush_lsn,
                   current_setting('wal_level') AS wal_level,
                   (SELECT setting::bigint FROM pg_settings WHERE name = 'wal_sender_timeout') AS timeout_ms,
                   (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint AS start_micros
            """;

    private final SourceConnections connections;
    private final PreflightCheck preflight;
    private final String applicationName;

    public SourceDatabase(SourceConnections connections, PreflightCheck preflight) {
        this.connections = connections;
        this.preflight = preflight;
        this.applicationName = "tailrace-engine-" + preflight.slotName();
    }

    public List<DeclaredSecret> storedSecrets() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            return new SecretTable(preflight.tables()).read(connection);
        }
    }

    public Map<String, Patterns> storedPatterns() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            return new PatternTable(preflight.tables()).readAll(connection);
        }
    }

    public MovedTables movedTables() {
        return MovedTables.in(connections, preflight.tables());
    }

    public MessageKeys messageKeys() {
        return MessageKeys.in(connections, preflight.tables());
    }

    /** Returns the preflight problems that can be found without the position. */
    public List<PreflightCheck.Problem> problems() throws SQLException {
        return preflight.problems(readState());
    }

    /** Returns the refusal if the slot may hold the rows of another database's dump. */
    public Optional<String> mixedData() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            return DataOrigin.doubt(connection, preflight.tables());
        }
    }

    /**
     * Reads the state that the preflight check needs. Takes no lock and needs no additional privileges.
     *
     * @throws StartRefused if the schema must be migrated first
     */
    public SourceState readState() throws SQLException {
        return readState(Optional.empty());
    }

    /** Like {@link #readState()}, and also reads the status of the position's transaction. */
    public SourceState readState(Optional<WalPosition> last) throws SQLException {
        try (Connection replication = connections.openReplication(applicationName);
                Connection connection = connections.openSql(applicationName)) {
            ServerIdentity identity = identify(replication);
            Optional<Owner> owner = readOwner(connection);
            return Sql.one(
                    connection,
                    SERVER_QUERY,
                    server -> new SourceState(
                            identity.systemId(),
                            identity.timeline(),
                            readTimelineHistory(replication, identity.timeline()),
                            Lsn.parse(server.getString("flush_lsn")),
                            server.getBoolean("in_recovery"),
                            server.getString("wal_level"),
                            server.getLong("timeout_ms"),
                            readSlot(connection),
                            Publication.read(connection, preflight.publicationName()),
                            owner,
                            owner.isPresent() ? rowsExist(connection) : Optional.empty(),
                            readTransactionStatus(
                                    connection, last.map(WalPosition::txId).orElse(WalPosition.NO_TRANSACTION)),
                            CapturedTableReader.read(connection, preflight.tables()),
                            new SourceState.ServerRun(server.getLong("start_micros"), false)));
        }
    }

    /** Like {@link #readState(Optional)}, and also runs the {@link CommitProbe}, which may need the slot to be idle. */
    public SourceState readVerifiedState(Optional<WalPosition> last, Duration timeout) throws SQLException {
        SourceState facts = readState(last);
        return last.isEmpty() ? facts : new CommitProbe(connections, preflight).verify(facts, last.get(), timeout);
    }

    public SynchronousStandbys synchronousStandbys() {
        return new SynchronousStandbys(connections, preflight.slotName());
    }

    /**
     * Terminates the backend that still streams from the slot, for an engine that was disconnected or lost its lease
     * while paused. Only the lease holder may call this.
     *
     * @return whether the slot is free now
     */
    public boolean freeSlot() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            Optional<Integer> activePid = readSlot(connection).flatMap(Slot::activePid);
            if (activePid.isEmpty()) {
                return true;
            }
            LOG.warn(
                    "Slot is still in use by a previous engine; terminating its backend: slot={} pid={}",
                    preflight.slotName(),
                    activePid.get());
            try {
                Sql.run(connection, "SELECT pg_terminate_backend(?, ?)", activePid.get(), TERMINATE_TIMEOUT.toMillis());
            } catch (SQLException e) {
                if (!INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                    throw e;
                }
                LOG.warn(
                        "Cannot terminate the backend that holds slot {}, because it belongs to another user: {}. If its client "
                                + "is gone, the server ends it after wal_sender_timeout. To end it now, run as an administrator: SELECT "
                                + "pg_terminate_backend({})",
                        preflight.slotName(),
                        e.getMessage(),
                        activePid.get());
            }
            return readSlot(connection).flatMap(Slot::activePid).isEmpty();
        }
    }

    /**
     * Records that a position exists, so that a missing one counts as lost from now on. A crash between the first
     * position and this call is harmless, because the next start finds the position.
     *
     * <p>A migration presets the size limit without checking unread events. The first call therefore restores the highest
     * limit that {@code emit} may have applied, and {@link #storeRecordLimit} lowers it with that check.
     */
    public void markStarted() throws SQLException {
        update(RESTORE_HIGHEST_LIMIT, DEFAULT_EMIT_BYTES);
        update("started_at = now() WHERE slot = ? AND started_at IS NULL", preflight.slotName());
    }

    /** See {@link ScrubFlag#endUnmarkedScrubs}. */
    public void endUnmarkedScrubs() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            Sql.run(connection, "SET synchronous_commit = local");
            ScrubFlag.endUnmarkedScrubs(connection, preflight.tables());
        }
    }

    /**
     * Tells {@code emit} the size of the largest record that the raw topics accept.
     *
     * @throws StartRefused if the limit is lowered below the size of an event in the slot
     */
    public void storeRecordLimit(int bytes) throws SQLException {
        String table = preflight.tables().qualified(TableNames.SOURCE);
        String isLowered = "SELECT EXISTS (SELECT FROM %s WHERE coalesce(max_record_bytes, ?) > ?)".formatted(table);
        try (Connection connection = connections.openSql(applicationName)) {
            if (Sql.isTrue(connection, isLowered, DEFAULT_EMIT_BYTES, bytes)) {
                lowerRecordLimit(connection, table, bytes);
                return;
            }
        }
        update("max_record_bytes = ? WHERE max_record_bytes IS DISTINCT FROM ?", bytes, bytes);
    }

    /** {@code emit} reads the table for each large event, so the lock waits for such transactions and holds back new ones. */
    private void lowerRecordLimit(Connection connection, String table, int bytes) throws SQLException {
        LOG.info(
                "The record size limit was lowered; locking {} to check the size of unread events: slot={}",
                table,
                preflight.slotName());
        connection.setNetworkTimeout(Runnable::run, 0);
        connection.setAutoCommit(false);
        Sql.run(connection, "SET LOCAL synchronous_commit = local; SET LOCAL lock_timeout = '2s'; LOCK TABLE " + table);
        writeHeartbeat(); // Flushes asynchronous commits, so that they are decoded.
        long larger = new SlotBacklog(preflight.slotName(), preflight.publicationName())
                .countEventsLargerThan(connection, bytes);
        String update = "UPDATE %s SET max_record_bytes = %s".formatted(table, bytes);
        if (larger > 0) {
            throw new StartRefused(
                    ("The record size limit was lowered to %s bytes, and up to %s unread WAL-only events of emit() would lose their payload."
                                    + "\n  To keep them, restore topics.max-message-bytes, the raw topics' max.message.bytes and compression.type until the engine has caught up."
                                    + "\n  To give them up: %s")
                            .formatted(bytes, larger, update));
        }
        Sql.run(connection, update);
        connection.commit();
    }

    /** Stores a refusal in the database, so that it applies only to this copy. An earlier refusal is kept. */
    public void storeRefusal(String reason) throws SQLException {
        update("refusal = ? WHERE slot = ? AND refusal IS NULL", reason, preflight.slotName());
    }

    /** Needs no replication connection, unlike {@link #readState}. */
    public Optional<String> storedRefusal() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            return readOwner(connection).map(Owner::refusal).filter(text -> !text.isEmpty());
        }
    }

    /** Clears the stored refusal. Call it after the new position is committed. */
    public void clearRefusal() throws SQLException {
        update("refusal = NULL WHERE refusal IS NOT NULL");
    }

    private void update(String assignment, Object... values) throws SQLException {
        String update = "UPDATE %s SET %s".formatted(preflight.tables().qualified(TableNames.SOURCE), assignment);
        try (Connection connection = connections.openSql(applicationName)) {
            // A commit would wait for an unavailable synchronous standby, even after the client has disconnected.
            Sql.run(connection, "SET synchronous_commit = local");
            Sql.run(connection, update, values);
        }
    }

    /**
     * Returns the statement that writes a heartbeat with the slot name, the oldest open transaction and a signature. The
     * message is transactional, so its commit advances the slot. The commit does not wait for standbys: an unavailable one
     * would block the WAL reader and leave waiting backends behind.
     */
    public String heartbeatQuery() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            return heartbeatQuery(connection);
        }
    }

    /** A role that may not read the key writes unsigned heartbeats. */
    private String heartbeatQuery(Connection connection) throws SQLException {
        String view = preflight.tables().qualified("message_signing");
        String signature = Sql.isTrue(connection, "SELECT has_table_privilege(to_regclass(?), 'SELECT')", view)
                ? HEARTBEAT_SIGNATURE.formatted(HEARTBEAT_PREFIX, view)
                : "NULL";
        return HEARTBEAT.formatted(HEARTBEAT_PREFIX, signature, preflight.slotName());
    }

    public void writeHeartbeat() throws SQLException {
        try (Connection connection = connections.openSql(applicationName)) {
            Sql.run(connection, heartbeatQuery(connection));
        }
    }

    public ScheduledCommands scheduledCommands(String heartbeatQuery) {
        return new ScheduledCommands(connections, applicationName, preflight.tables(), heartbeatQuery);
    }

    record ServerIdentity(String systemId, int timeline) {}

    static ServerIdentity identify(Connection replication) throws SQLException {
        return Sql.one(
                replication,
                "IDENTIFY_SYSTEM",
                row -> new ServerIdentity(row.getString("systemid"), row.getInt("timeline")));
    }

    private static List<TimelineSwitch> readTimelineHistory(Connection replication, int timeline) throws SQLException {
        if (timeline <= 1) {
            return List.of(); // Timeline 1 has no history file.
        }
        byte[] file = Sql.one(replication, "TIMELINE_HISTORY " + timeline, row -> row.getBytes("content"));
        return new String(file, StandardCharsets.UTF_8)
                .lines()
                .map(line -> line.strip().split("\\s+", 3))
                .filter(fields -> fields.length >= 2 && !fields[0].startsWith("#"))
                .map(fields -> new TimelineSwitch(Integer.parseInt(fields[0]), Lsn.parse(fields[1])))
                .toList();
    }

    private Optional<Slot> readSlot(Connection connection) throws SQLException {
        // to_jsonb: the column came with PostgreSQL 17.
        String query = """
                SELECT slot_type, coalesce(plugin, '') AS plugin, coalesce(database, '') AS database,
                       coalesce(confirmed_flush_lsn::text, '0/0') AS confirmed, active_pid,
                       coalesce(wal_status, 'lost') AS wal_status,
                       coalesce(to_jsonb(s) ->> 'invalidation_reason', '') AS invalidation
                  FROM pg_replication_slots s
                 WHERE slot_name = ?
                """;
        return Sql.first(
                connection,
                query,
                row -> new Slot(
                        row.getString("slot_type"),
                        row.getString("plugin"),
                        row.getString("database"),
                        Lsn.parse(row.getString("confirmed")),
                        Optional.ofNullable(row.getObject("active_pid", Integer.class)),
                        row.getString("wal_status"),
                        row.getString("invalidation")),
                preflight.slotName());
    }

    private static TransactionStatus readTransactionStatus(Connection connection, long txId) throws SQLException {
        if (txId == WalPosition.NO_TRANSACTION) {
            return TransactionStatus.COMMITTED;
        }
        // Widens the 32 bits to the nearest full id. A slot keeps the server within 2^31 transactions of its position.
        String query = """
                SELECT pg_xact_status(greatest(latest + (? - latest)::bit(32)::int, 0)::text::xid8)
                  FROM (SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint AS latest) server
                """;
        try {
            return switch (Sql.one(connection, query, row -> String.valueOf(row.getString(1)), txId)) {
                case "aborted" -> TransactionStatus.ABORTED;
                case "in progress" -> TransactionStatus.IN_PROGRESS;
                default -> TransactionStatus.COMMITTED;
            };
        } catch (SQLException e) {
            if (ID_IN_THE_FUTURE.equals(e.getSQLState())) {
                return TransactionStatus.ABORTED;
            }
            throw e;
        }
    }

    /**
     * Empty if Tailrace's tables are missing, which the preflight check explains together with the server's other problems.
     *
     * @throws StartRefused if the tables exist, but fail the {@link SchemaCheck}
     */
    private Optional<Owner> readOwner(Connection connection) throws SQLException {
        String table = preflight.tables().qualified(TableNames.SOURCE);
        if (!Sql.isTrue(connection, "SELECT to_regclass(?) IS NOT NULL", table)) {
            return Optional.empty();
        }
        SchemaCheck.problem(connection, preflight.tables()).ifPresent(problem -> {
            throw new StartRefused(problem);
        });
        String query = """
                SELECT namespace, slot, publication, slot_created_lsn::text AS created, started_at IS NOT NULL AS started,
                       coalesce(refusal, '') AS refusal
                  FROM %s
                """.formatted(table);
        return Sql.first(
                connection,
                query,
                row -> new Owner(
                        row.getString("namespace"),
                        row.getString("slot"),
                        row.getString("publication"),
                        Optional.ofNullable(row.getString("created")).map(Lsn::parse),
                        row.getBoolean("started"),
                        row.getString("refusal")));
    }

    /** Only improves a message, so a missing SELECT privilege is tolerated. */
    private Optional<Boolean> rowsExist(Connection connection) {
        String query = "SELECT EXISTS (SELECT 1 FROM %s) OR EXISTS (SELECT 1 FROM %s)"
                .formatted(
                        preflight.tables().qualified(preflight.tables().outbox()),
                        preflight.tables().qualified(preflight.tables().internalCommand()));
        try {
            return Optional.of(Sql.isTrue(connection, query));
        } catch (SQLException e) {
            LOG.debug("Cannot check whether the tables contain rows", e);
            return Optional.empty();
        }
    }
}
