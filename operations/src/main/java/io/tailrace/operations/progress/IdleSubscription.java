package io.tailrace.operations.progress;

import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.work.QueueCounts;
import io.tailrace.operations.work.QueueCounts.Counts;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * A subscription that has run, but that no executor runs now, with the counts of its unfinished inbox rows.
 *
 * @param isPartial whether the inbox is too large to scan, so that only the rows in the index of waiting events count
 */
public record IdleSubscription(String name, long pending, long dead, boolean isPartial) {

    /** The console repeats the count while an executor is down, and its statements get 2 seconds. */
    private static final String IS_LARGE = "SELECT pg_relation_size(?::regclass) > 128e6";

    private static final String COUNT = """
            SELECT subscription, count(*) FILTER (WHERE status = 'PENDING'), count(*) FILTER (WHERE status = 'DEAD')
              FROM ${inbox} WHERE subscription = ANY (?) AND status IN ('PENDING', 'DEAD') GROUP BY subscription""";

    static List<IdleSubscription> count(Connection connection, TableNames tables, List<String> names)
            throws SQLException {
        boolean isLarge = Sql.isTrue(connection, IS_LARGE, tables.qualified(TableNames.DELIVERY));
        Map<String, Counts> counts = isLarge
                ? QueueCounts.count(connection, tables, WorkTable.INBOX, names)
                : Sql.map(
                        connection,
                        NamedSql.of(tables).fill(COUNT),
                        String.class,
                        Counts::of,
                        Sql.array(connection, "text", names, name -> name));
        return names.stream()
                .map(name -> {
                    Counts own = counts.getOrDefault(name, Counts.NONE);
                    return new IdleSubscription(name, own.pending(), own.dead(), isLarge);
                })
                .toList();
    }
}
