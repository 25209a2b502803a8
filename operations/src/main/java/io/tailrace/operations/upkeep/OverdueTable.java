package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.progress.InFlightRows;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Base class for finding rows that should have run long ago, in the command table or the inbox. Immutable. */
public abstract class OverdueTable {

    /**
     * A row is not overdue if the head of its key has a reason to wait, only recently fell due, or stops the key. Rows
     * behind an overdue head are overdue too, because their lane was lost with it. Only the head is checked, because a
     * lane may be very long.
     */
    private static final String IS_OVERDUE = """
            (r.status = 'PENDING' AND ${due r} < ${cutoff} AND NOT ${waits r}
                AND NOT coalesce((SELECT h.status = 'DEAD' OR ${due h} >= ${cutoff} OR ${waits h}
                    FROM ${table} h WHERE ${same_key h r} AND h.place < r.place AND ${blocks_key h}
                    ORDER BY h.place LIMIT 1), false)
            OR r.status = 'DEAD' AND r.announced_at IS NULL AND coalesce(r.failed_at, r.created_at) < ${cutoff}
            OR ${stale_stop r})
            AND (r.ordering_key IS NULL OR r.ordering_key <> ALL (?)) AND r.${id} <> ALL (?)""";

    /**
     * The concatenation hides the column from the planner. It would otherwise filter or group through the inbox's primary
     * key, and read all of a subscription for each page range.
     */
    private static final String CHANNEL = "(${channel r} || '')";

    /** Evaluated once per statement, so that all rows use the same cutoff. */
    private static final String CUTOFF = "(SELECT statement_timestamp() - ? * interval '1 millisecond')";

    private static final int CUTOFF_PARAMETERS = 3;

    private static final String COUNT = """
            SELECT %s, count(*) FILTER (WHERE r.status <> 'DEAD'), count(*) FILTER (WHERE r.status = 'DEAD'),
                extract(epoch FROM clock_timestamp() - min(${due r}) FILTER (WHERE r.status = 'PENDING'))
            """.formatted(CHANNEL);

    private static final String WHERE = " FROM ONLY %s r WHERE r.ctid > ?::tid AND r.ctid < ?::tid AND %s";

    final String table;
    final NamedSql sql;
    final String channel;
    private final List<String> filterParameters;
    private final String where;

    /**
     * @param sql the table's placeholders, with three more rules about a row: {@code due} is its due time, never before its
     *     creation; {@code waits} is whether it is paused or leased, and never null; and {@code stale_stop} is whether it has
     *     finished, although the router may still stop its key for it
     * @param filter a condition on {@code r} that selects the source's rows, with text parameters
     */
    OverdueTable(NamedSql sql, String channel, String filter, List<String> filterParameters) {
        this.table = sql.fill("${table}");
        this.sql = sql;
        this.channel = channel;
        this.filterParameters = List.copyOf(filterParameters);
        this.where = sql.with("cutoff", CUTOFF).fill(String.join(" AND ", CHANNEL + " = ANY (?)", filter, IS_OVERDUE));
    }

    /** Counts the rows that are overdue by at least the given time, except those that executors are working on. */
    public OverdueCounts count(Connection connection, Duration overdue, InFlightRows inFlight, StopSignal stop)
            throws SQLException {
        return count(connection, List.of(channel), overdue, inFlight, new TableScanner(stop))
                .getOrDefault(channel, OverdueCounts.NONE);
    }

    /** Counts the rows of any channels of this table in one scan. Omits the channels without overdue rows. */
    Map<String, OverdueCounts> count(
            Connection connection, List<String> channels, Duration overdue, InFlightRows inFlight, TableScanner scanner)
            throws SQLException {
        Map<String, OverdueCounts> counts = new HashMap<>();
        scanner.scan(connection, table, range -> {
            Map<String, OverdueCounts> ofRange = Sql.map(
                    connection,
                    sql.fill(COUNT) + fromClause(range) + " GROUP BY 1",
                    String.class,
                    row -> new OverdueCounts(row.getLong(2), row.getLong(3), row.getDouble(4)),
                    parameters(connection, channels, range, overdue, inFlight));
            ofRange.forEach((name, found) -> counts.merge(name, found, OverdueCounts::plus));
            return Optional.empty();
        });
        return counts;
    }

    /** Dispatches the rows that {@link #count} finds, and returns how many were sent. */
    public abstract OverdueCounts redispatch(
            Connection connection, Duration overdue, InFlightRows inFlight, StopSignal stop) throws SQLException;

    /** Returns the FROM and WHERE clauses that select the overdue rows {@code r} of a page range. */
    String fromClause(TableScanner.PageRange range) {
        return WHERE.formatted(range.table(), where);
    }

    /** The parameters of {@link #fromClause}, for the rows of this channel. */
    Object[] parameters(Connection connection, TableScanner.PageRange range, Duration overdue, InFlightRows inFlight)
            throws SQLException {
        return parameters(connection, List.of(channel), range, overdue, inFlight);
    }

    private Object[] parameters(
            Connection connection,
            List<String> channels,
            TableScanner.PageRange range,
            Duration overdue,
            InFlightRows inFlight)
            throws SQLException {
        List<Object> all = new ArrayList<>(List.of(range.after(), range.before()));
        all.add(connection.createArrayOf("text", channels.toArray()));
        all.addAll(filterParameters);
        all.addAll(Collections.nCopies(CUTOFF_PARAMETERS, overdue.toMillis()));
        all.add(connection.createArrayOf("text", inFlight.keys().toArray()));
        all.add(connection.createArrayOf("uuid", inFlight.ids().toArray()));
        return all.toArray();
    }
}
