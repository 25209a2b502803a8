package io.tailrace.operations.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.TimeWindow;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The inbox rows of one rerun. Each statement commits by itself and uses the primary key, except for {@link #expired}. */
final class RerunRows {

    /** Events may share an id; the row belongs to the one with its name and key. */
    private static final String EVENTS = """
            WITH a (subscription, source, round) AS (VALUES (?::text, ?::text, ?::integer)),
            e AS (SELECT * FROM unnest(?::uuid[], ?::text[], ?::text[], ?::integer[], ?::bigint[], ?::bigint[])
                AS u (id, name, key, raw_partition, raw_offset, place))
            %s WHERE d.subscription = a.subscription AND d.event_id = e.id
                AND (d.source IS NULL OR (d.source, d.event_name, d.ordering_key) IS NOT DISTINCT FROM (a.source, e.name, e.key))
            """;

    private static final String READ = EVENTS.formatted("""
            SELECT d.event_id, d.turn, CASE
                WHEN d.status = 'PENDING' AND d.rerun = a.round AND d.place = e.place THEN 'UNDER_WAY'
                WHEN d.status <> 'COMPLETED' THEN 'NOT_COMPLETED'
                WHEN d.rerun >= a.round THEN 'ALREADY_RERUN' ELSE 'RERUN' END
            FROM a, e, %s d""");

    /** Upkeep counts from not_before when it looks for lost rows. */
    private static final String REOPEN = EVENTS.formatted("""
            UPDATE %s d SET status = 'PENDING', rerun = a.round, turn = d.turn + 1, attempts = 0, place = e.place,
                not_before = clock_timestamp(), completed_at = NULL, last_error = NULL, first_failed_at = NULL, failed_at = NULL,
                reason = NULL, announced_at = NULL, source = a.source, event_name = e.name, ordering_key = e.key,
                raw_partition = e.raw_partition, raw_offset = e.raw_offset
            FROM a, e""")
            + "AND d.status = 'COMPLETED' AND coalesce(d.rerun, 0) < a.round RETURNING d.event_id, d.turn, 'RERUN'";

    private static final String EXPIRED = """
            SELECT count(*) FROM %s d JOIN unnest(?::bigint[]) WITH ORDINALITY AS p (first_offset, n) ON d.raw_partition = p.n - 1
            WHERE d.subscription = ? AND d.source = ? AND d.status = 'COMPLETED' AND d.raw_offset < p.first_offset
                AND date_part('epoch', d.created_at) BETWEEN ? AND ?""";

    record State(Rerun.Outcome outcome, int turn) {}

    private final Connection connection;
    private final String table;
    private final String source;
    private final String subscription;
    private final int round;

    RerunRows(Connection connection, TailraceConfig config, String subscription, int round) {
        this.connection = connection;
        this.table = config.source().tables().qualified(TableNames.DELIVERY);
        this.source = config.ceSource();
        this.subscription = subscription;
        this.round = round;
    }

    /** What a rerun would do with each event that has a row. */
    Map<UUID, State> read(List<InboxRow> events) throws SQLException {
        return query(READ, events);
    }

    /** Makes completed rows pending, once in a round. */
    Map<UUID, State> reopen(List<InboxRow> events) throws SQLException {
        Map<UUID, State> all = read(events);
        all.putAll(query(REOPEN, events));
        return all;
    }

    /** Counts events first handled in the window whose raw record lies before its partition's first offset. */
    long expired(List<Long> firstOffsets, TimeWindow window) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(EXPIRED.formatted(table))) {
            statement.setArray(1, connection.createArrayOf("bigint", firstOffsets.toArray()));
            statement.setString(2, subscription);
            statement.setString(3, source);
            statement.setLong(4, window.since().getEpochSecond());
            statement.setLong(5, window.until().getEpochSecond() + 1);
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return row.getLong(1);
            }
        }
    }

    private Map<UUID, State> query(String sql, List<InboxRow> events) throws SQLException {
        Map<UUID, State> states = new HashMap<>();
        try (PreparedStatement statement = connection.prepareStatement(sql.formatted(table))) {
            statement.setString(1, subscription);
            statement.setString(2, source);
            statement.setInt(3, round);
            statement.setArray(
                    4,
                    connection.createArrayOf(
                            "uuid", events.stream().map(InboxRow::id).toArray()));
            statement.setArray(
                    5,
                    connection.createArrayOf(
                            "text", events.stream().map(InboxRow::name).toArray()));
            statement.setArray(
                    6,
                    connection.createArrayOf(
                            "text", events.stream().map(InboxRow::orderingKey).toArray()));
            statement.setArray(
                    7,
                    connection.createArrayOf(
                            "integer",
                            events.stream().map(InboxRow::rawPartition).toArray()));
            statement.setArray(
                    8,
                    connection.createArrayOf(
                            "bigint", events.stream().map(InboxRow::rawOffset).toArray()));
            statement.setArray(
                    9,
                    connection.createArrayOf(
                            "bigint",
                            events.stream().map(row -> row.place().packed()).toArray()));
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    states.put(
                            rows.getObject(1, UUID.class),
                            new State(Rerun.Outcome.valueOf(rows.getString(3)), rows.getInt(2)));
                }
            }
        }
        return states;
    }
}
