package io.tailrace.operations.upkeep;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Base class for finding rows that should have run long ago, in the command table or the inbox. Immutable. */
public abstract class OverdueTable {

    /**
     * A row is not overdue if the head of its key has a reason to wait, only recently fell due, or stops the key. Rows
     * behind an overdue head are overdue too, because their lane was lost with it. Only the head is checked, because a
     * lane may be very long.
     *
     * <p>Uses the partial index on key and place. The status condition matches that index as it was before schema
     * version 11.
     */
    private static final String IS_OVERDUE = """
            (r.status = 'PENDING' AND <due r> < <limit> AND NOT <waits r>
                AND NOT coalesce((SELECT h.status = 'DEAD' OR <due h> >= <limit> OR <waits h>
                    FROM <table> h WHERE <key h> = <key r> AND h.place < r.place
                        AND h.place IS NOT NULL AND h.status IN ('PENDING', 'DEAD') AND (h.status = 'PENDING' OR h.halts)
                    ORDER BY h.place LIMIT 1), false)
            OR r.status = 'DEAD' AND r.announced_at IS NULL AND coalesce(r.failed_at, r.created_at) < <limit>)
            AND (r.ordering_key IS NULL OR r.ordering_key <> ALL (?)) AND r.<id> <> ALL (?)""";

    /** Evaluated once per statement, so that all rows use the same cutoff. */
    private static final String LIMIT = "(SELECT statement_timestamp() - ? * interval '1 millisecond')";

    private static final int LIMITS = 3;

    private static final String COUNT = """
            SELECT count(*) FILTER (WHERE r.status = 'PENDING'), count(*) FILTER (WHERE r.status = 'DEAD'),
                extract(epoch FROM clock_timestamp() - min(<due r>) FILTER (WHERE r.status = 'PENDING'))
            """;

    private static final String WHERE = " FROM ONLY %s r WHERE r.ctid > ?::tid AND r.ctid < ?::tid AND %s";

    final String table;
    private final Words words;
    private final List<String> of;
    private final String where;

    /**
     * The SQL fragments that differ between the tables, with {@code %1$s} for the row alias.
     *
     * @param id the id column
     * @param key the columns that identify a lane
     * @param due the due time, never earlier than the row's creation
     * @param waits whether the row is paused or leased; never null
     * @param isOne a condition on {@code r} that selects the channel's rows, with text parameters
     */
    record Words(String id, String key, String due, String waits, String isOne) {

        private String in(String sql) {
            return sql.replace("<id>", id)
                    .replace("<key h>", key.formatted("h"))
                    .replace("<key r>", key.formatted("r"))
                    .replace("<due h>", due.formatted("h"))
                    .replace("<due r>", due.formatted("r"))
                    .replace("<waits h>", waits.formatted("h"))
                    .replace("<waits r>", waits.formatted("r"));
        }
    }

    /**
     * @param table qualified and quoted
     * @param of the parameters of {@link Words#isOne}
     */
    OverdueTable(String table, Words words, List<String> of) {
        this.table = table;
        this.words = words;
        this.of = List.copyOf(of);
        this.where = words.isOne() + " AND "
                + words.in(IS_OVERDUE).replace("<table>", table).replace("<limit>", LIMIT);
    }

    /** Counts the rows that are overdue by at least the given time, except those that executors are working on. */
    public Seen count(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException {
        List<Seen> seen = new ArrayList<>();
        Sweep.over(connection, table, waiting, stretch -> {
            seen.add(Sql.one(
                    connection,
                    words.in(COUNT) + from(stretch),
                    row -> new Seen(row.getLong(1), row.getLong(2), row.getDouble(3)),
                    parameters(connection, stretch, overdue, but)));
            return Optional.empty();
        });
        return seen.stream().reduce(Seen.NONE, Seen::plus);
    }

    /** Dispatches the rows that {@link #count} finds, and returns how many were sent. */
    public abstract Seen wake(Connection connection, Duration overdue, InHand but, Waiting waiting) throws SQLException;

    /** Returns the FROM and WHERE clauses that select the overdue rows {@code r} of a page range. */
    String from(Sweep.Stretch stretch) {
        return WHERE.formatted(stretch.table(), where);
    }

    /** The parameters of {@link #from}. */
    Object[] parameters(Connection connection, Sweep.Stretch stretch, Duration overdue, InHand but)
            throws SQLException {
        List<Object> all = new ArrayList<>(List.of(stretch.after(), stretch.before()));
        all.addAll(of);
        all.addAll(Collections.nCopies(LIMITS, overdue.toMillis()));
        all.add(connection.createArrayOf("text", but.keys().toArray()));
        all.add(connection.createArrayOf("uuid", but.ids().toArray()));
        return all.toArray();
    }
}
