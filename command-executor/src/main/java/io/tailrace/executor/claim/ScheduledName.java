package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;

/**
 * The pending commands of one name that are not due yet.
 *
 * @param isSample whether only a part of the table was read, so that there may be more commands, and earlier ones
 */
public record ScheduledName(String name, long count, Instant firstDue, boolean isSample) {

    /** No index finds these commands. A table up to this size is read whole, and a larger one is sampled. */
    public static final long MAX_BYTES = 300_000_000L;

    private static final String TRY_LOCK =
            "SELECT pg_try_advisory_xact_lock(hashtextextended('tailrace scheduled names ' || ?, 0))";

    /** The UNION is needed because {@code pg_partition_tree} returns nothing for an unpartitioned table. */
    private static final String SIZE = """
            SELECT sum(pg_relation_size(relid))
            FROM (SELECT relid FROM pg_partition_tree(?::regclass) UNION SELECT ?::regclass) tree""";

    /** The limit is for an application that puts ids into its names. */
    private static final String NAMES = """
            SELECT command_name, count(*), min(greatest(run_at, not_before)) FROM %s TABLESAMPLE SYSTEM (?)
            WHERE status = 'PENDING' AND greatest(run_at, not_before) > now() GROUP BY 1 ORDER BY 3, 1 LIMIT 10000""";

    /**
     * Returns the names, the one that is due first at the front, or none while another executor reads them. Takes no row
     * lock. Ends the connection's transaction.
     */
    public static List<ScheduledName> list(Connection connection, TableNames tables, long maxBytes)
            throws SQLException {
        String table = tables.qualified(tables.internalCommand());
        // The socket timeout of an executor's connections is at least 10 s.
        Sql.run(connection, "SET LOCAL statement_timeout = '8s'");
        if (!Sql.isTrue(connection, TRY_LOCK, table)) {
            connection.rollback();
            return List.of();
        }
        long bytes = Sql.one(connection, SIZE, row -> row.getLong(1), table, table);
        boolean isSample = bytes > maxBytes;
        List<ScheduledName> names = Sql.list(
                connection,
                NAMES.formatted(table),
                row -> new ScheduledName(
                        row.getString(1),
                        row.getLong(2),
                        row.getObject(3, OffsetDateTime.class).toInstant(),
                        isSample),
                isSample ? 100.0 * maxBytes / bytes : 100.0);
        connection.rollback();
        return names;
    }
}
