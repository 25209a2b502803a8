package io.tailrace.operations.work;

import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.WorkTable;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * Counts, by channel, the rows that are queued in their keys or stop them. It reads only the index of those rows, and no
 * more than {@link #MAX_ROWS} of them, so a count can be a lower bound.
 */
public final class QueueCounts {

    private static final int MAX_ROWS = 100_000;

    private static final String COUNT = """
            SELECT channel, count(*) FILTER (WHERE status = 'PENDING'), count(*) FILTER (WHERE status = 'DEAD')
            FROM (SELECT ${channel r}::text AS channel, status FROM ${table} r WHERE ${channel r} = ANY (?) AND ${blocks_key r}
                  ORDER BY ${key_order} LIMIT %s) queued GROUP BY channel""".formatted(MAX_ROWS);

    private QueueCounts() {}

    /** The pending and the dead rows of a channel. */
    public record Counts(long pending, long dead) {

        public static final Counts NONE = new Counts(0, 0);

        /** Reads the second and the third column. */
        public static Counts of(ResultSet row) throws SQLException {
            return new Counts(row.getLong(2), row.getLong(3));
        }
    }

    /**
     * Begins a transaction, which the caller ends.
     *
     * @param channels of this table
     */
    public static Map<String, Counts> count(
            Connection connection, TableNames tables, WorkTable table, List<String> channels) throws SQLException {
        connection.setAutoCommit(false);
        IndexPlans.force(connection);
        return Sql.map(
                connection,
                table.sql(tables).fill(COUNT),
                String.class,
                Counts::of,
                Sql.array(connection, "text", channels, name -> name));
    }
}
