package io.tailrace.engine.source;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Finds the outbox and command rows that have no record in the raw topics. The records are loaded into a temporary
 * table, so the server sorts them and heap use is constant. Only temporary tables are written.
 *
 * <p>Not thread-safe. Call {@link #add} for every record, then {@link #flush} and {@link #compare}, then read the
 * results.
 */
public final class TableTopicComparison implements AutoCloseable {

    private static final int BATCH_SIZE = 10_000;

    private static final String CREATE_RECORDS = """
            CREATE TEMPORARY TABLE tailrace_record (
                kind text, id uuid, xid bigint, time_ms bigint, not_before bigint, ord bigint GENERATED ALWAYS AS IDENTITY)""";

    /** Each event with its insert time. Rows with the same id and occurred_at are paired with their times, latest first. */
    private static final String CREATE_EVENTS = """
            CREATE TEMPORARY TABLE tailrace_event AS
            SELECT t.*, coalesce(inserted_at, occurred_at) AS inserted, coalesce(inserted_at, occurred_at) >= ?::timestamptz AS reached
              FROM (SELECT id, occurred_at, tableoid AS part, ctid AS location, xmin::text::bigint AS xid,
                           row_number() OVER (PARTITION BY id, occurred_at ORDER BY age(xmin), ctid DESC) AS nth FROM %s) t
              LEFT JOIN (SELECT *, row_number() OVER (PARTITION BY id, occurred_at ORDER BY inserted_at DESC) AS nth
                           FROM %s d (id, occurred_at, inserted_at)) d USING (id, occurred_at, nth)""";

    /**
     * The events of one id form two groups: those in the compared period, and older ones, whose records may have
     * expired. A record is assigned to the group with its transaction id or, after a recovery, its time. Otherwise it
     * is assigned to the latest group inserted before its commit. A record that is a day older than the only group
     * belongs to a deleted row, unless the group is dated in the future: such rows were inserted before
     * insert times were stored. Within a group, records are matched to the earliest rows.
     */
    private static final String CREATE_MISSING_EVENTS = """
            CREATE TEMPORARY TABLE tailrace_lacking_event AS
            WITH event_group AS (
                SELECT id, reached, int8range(min(xid), max(xid), '[]') AS xids,
                       numrange(floor(extract(epoch FROM min(occurred_at)) * 1000), extract(epoch FROM max(occurred_at)) * 1000, '[]') AS times,
                       bool_or(NOT isfinite(occurred_at)) AS undated,
                       CASE WHEN count(*) OVER (PARTITION BY id) > 1 THEN extract(epoch FROM min(inserted)) - 1
                            WHEN min(inserted) > clock_timestamp() + interval '1 minute' THEN 0
                            ELSE extract(epoch FROM min(inserted)) - 86400 END AS earliest
                  FROM tailrace_event GROUP BY id, reached),
            counted AS (
                SELECT DISTINCT ON (r.ord) id, g.reached
                  FROM tailrace_record r JOIN event_group g USING (id),
                       LATERAL (SELECT g.xids @> r.xid AS same_xid, g.times @> r.time_ms::numeric OR g.undated AS same_time) m
                 WHERE r.kind = 'EVENT' AND (same_xid OR same_time OR g.earliest * 1000 <= r.time_ms)
                 ORDER BY r.ord, same_xid DESC, same_time DESC, g.reached DESC)
            SELECT e.*
              FROM (SELECT *, row_number() OVER (PARTITION BY id, reached ORDER BY inserted, occurred_at, location) AS n FROM tailrace_event) e
              LEFT JOIN (SELECT id, reached, count(*) AS records FROM counted GROUP BY id, reached) c USING (id, reached)
             WHERE e.n > coalesce(c.records, 0)""";

    private static final String CREATE_MISSING_COMMANDS = """
            CREATE TEMPORARY TABLE tailrace_lacking_command AS
            SELECT id, status, place IS NOT NULL AS met FROM %s t
             WHERE NOT EXISTS (SELECT FROM tailrace_record r WHERE r.id = t.id AND r.kind = 'COMMAND')""";

    private final Connection connection;
    private final TableNames tables;
    private final List<PublishedRecord> buffer = new ArrayList<>();

    /** The identifying headers of a raw record. Times are milliseconds since 1970. */
    public record PublishedRecord(RecordKind kind, UUID id, long xid, long timeMs, long notBeforeMs) {}

    /**
     * Counts of outbox rows.
     *
     * @param missing rows without a record, which will be published
     * @param older rows without a record that predate the compared period
     * @param oldest insert time of the oldest row; empty if there is none
     */
    public record EventCounts(long inTable, long missing, long older, Optional<Instant> oldest) {}

    /**
     * Counts of command rows.
     *
     * @param missing pending rows without a record, which will be published
     * @param inProgress pending rows without a record that already reached an executor, and so need no raw record
     * @param finished completed, dead or cancelled rows without a record
     */
    public record CommandCounts(long pending, long missing, long inProgress, long finished) {}

    private TableTopicComparison(Connection connection, TableNames tables) {
        this.connection = connection;
        this.tables = tables;
    }

    /** Opens the session. The role needs SELECT on both tables and TEMPORARY on the database. */
    public static TableTopicComparison open(SourceConnections connections, PreflightCheck preflight)
            throws SQLException {
        TableNames tables = preflight.tables();
        String tableList = tables.qualified(tables.outbox()) + ", " + tables.qualified(tables.internalCommand());
        Connection connection = connections.openWithoutTimeout("tailrace-recover-" + preflight.slotName());
        try {
            // A policy that hides rows must raise an error, or they would be left out.
            Sql.run(connection, "SET row_security = off");
            Sql.run(connection, CREATE_RECORDS);
            Sql.run(connection, "SELECT FROM " + tableList + " LIMIT 0");
            return new TableTopicComparison(connection, tables);
        } catch (SQLException e) {
            connection.close();
            if (!"42501".equals(e.getSQLState())) {
                throw e;
            }
            StartRefused refused = new StartRefused(
                    ("The role of source.user lacks a privilege that recovery needs (%s). Run, as an administrator: GRANT "
                                    + "SELECT ON %s TO <role>; GRANT TEMPORARY ON DATABASE %s TO <role>")
                            .formatted(e.getMessage(), tableList, TableNames.quoted(preflight.database())));
            refused.initCause(e);
            throw refused;
        }
    }

    /** Adds a record. The records of one row must be added in topic order. */
    public void add(PublishedRecord record) throws SQLException {
        buffer.add(record);
        if (buffer.size() == BATCH_SIZE) {
            flush();
        }
    }

    /**
     * Writes the buffered records. Call it before the slot is created, because later writes are not in the slot's
     * snapshot.
     */
    public void flush() throws SQLException {
        Sql.run(
                connection,
                "INSERT INTO tailrace_record SELECT * FROM unnest(?, ?, ?, ?, ?)",
                Sql.array(connection, "text", buffer, record -> record.kind().name()),
                Sql.array(connection, "uuid", buffer, PublishedRecord::id),
                Sql.array(connection, "bigint", buffer, PublishedRecord::xid),
                Sql.array(connection, "bigint", buffer, PublishedRecord::timeMs),
                Sql.array(connection, "bigint", buffer, PublishedRecord::notBeforeMs));
        buffer.clear();
    }

    /**
     * Compares the tables as of the snapshot of a new slot or, without one, as they are now.
     *
     * @param eventsSince events that were inserted earlier are only counted; empty for no limit
     */
    public void compare(Optional<RecreatedSlot> slot, Optional<Instant> eventsSince) throws SQLException {
        connection.setAutoCommit(false);
        connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        if (slot.isPresent()) {
            Sql.run(
                    connection,
                    "SET TRANSACTION SNAPSHOT '" + slot.get().snapshot().replace("'", "''") + "'");
        }
        String times = tables.qualified("event_insert_time");
        String since = eventsSince.map(Instant::toString).orElse("-infinity");
        Sql.run(connection, CREATE_EVENTS.formatted(tables.qualified(tables.outbox()), times), since);
        Sql.run(connection, "ANALYZE tailrace_record, tailrace_event");
        Sql.run(connection, CREATE_MISSING_EVENTS);
        Sql.run(connection, CREATE_MISSING_COMMANDS.formatted(tables.qualified(tables.internalCommand())));
        Sql.run(connection, "ANALYZE tailrace_lacking_event, tailrace_lacking_command");
    }

    public EventCounts countEvents() throws SQLException {
        String query = """
                SELECT (SELECT count(*) FROM tailrace_event), count(*) FILTER (WHERE reached), count(*) FILTER (WHERE NOT reached),
                       (SELECT extract(epoch FROM min(inserted)) FROM tailrace_event WHERE isfinite(inserted))
                  FROM tailrace_lacking_event""";
        return Sql.one(
                connection,
                query,
                row -> new EventCounts(
                        row.getLong(1),
                        row.getLong(2),
                        row.getLong(3),
                        Optional.ofNullable(row.getBigDecimal(4)).map(MissingRows::instant)));
    }

    public CommandCounts countCommands() throws SQLException {
        String query = """
                SELECT (SELECT count(*) FROM %s WHERE status = 'PENDING'),
                       count(*) FILTER (WHERE status = 'PENDING' AND NOT met), count(*) FILTER (WHERE status = 'PENDING' AND met),
                       count(*) FILTER (WHERE status <> 'PENDING')
                  FROM tailrace_lacking_command""".formatted(tables.qualified(tables.internalCommand()));
        return Sql.one(
                connection,
                query,
                row -> new CommandCounts(row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4)));
    }

    /** Counts the missing events whose id has a record that was attributed to another row. */
    public long countMissingWithPublishedId() throws SQLException {
        return Sql.one(
                connection,
                "SELECT count(*) FROM tailrace_lacking_event WHERE reached AND id IN (SELECT id FROM tailrace_record WHERE kind = 'EVENT')",
                row -> row.getLong(1));
    }

    Connection connection() {
        return connection;
    }

    /** The rows to publish; usable until this comparison is closed. */
    public MissingRows missing() {
        return new MissingRows(connection, tables);
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
