package io.tailrace.engine.source;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.Lsn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * A replication slot that {@code engine recover} has created, with its exported snapshot.
 * Transactions that committed before {@link #startLsn()} are in the snapshot and later ones in the stream, never in
 * both. Another session can import the snapshot until this object is closed.
 */
public record RecreatedSlot(Connection connection, long startLsn, String snapshot) implements AutoCloseable {

    private static final String NO_FREE_SLOT = "53400";

    /**
     * Drops the slot if it exists and creates it again. Blocks until the open transactions have ended.
     *
     * @param progress receives the transactions that are waited for
     * @throws SQLException if the slot is in use or the server rejects the command
     */
    public static RecreatedSlot replace(SourceConnections connections, String slot, Consumer<String> progress)
            throws SQLException {
        try (Connection sql = connections.openSql("tailrace-recover-" + slot)) {
            Sql.run(
                    sql,
                    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = ?",
                    slot);
        }
        return create(connections, slot, false, progress);
    }

    /** Creates a temporary slot beside the given one, only for its snapshot. Blocks until the open transactions have ended. */
    public static RecreatedSlot beside(SourceConnections connections, String slot, Consumer<String> progress)
            throws SQLException {
        try {
            return create(connections, slot, true, progress);
        } catch (SQLException e) {
            if (!NO_FREE_SLOT.equals(e.getSQLState())) {
                throw e;
            }
            StartRefused refused = new StartRefused(
                    ("Recovery needs a temporary replication slot, and all are in use. Raise max_replication_slots."
                                    + " If no application calls emit, you can instead run SELECT pg_drop_replication_slot('%s') and recover again")
                            .formatted(slot));
            refused.initCause(e);
            throw refused;
        }
    }

    private static RecreatedSlot create(
            SourceConnections connections, String slot, boolean temporary, Consumer<String> progress)
            throws SQLException {
        String application = "tailrace-recover-" + slot;
        boolean supportsFailover;
        try (Connection sql = connections.openSql(application)) {
            openTransactions(sql)
                    .forEach(transaction -> progress.accept("the new slot waits for the end of: " + transaction));
            supportsFailover = sql.getMetaData().getDatabaseMajorVersion() >= 17;
        }
        Connection replication = connections.openReplicationWithoutTimeout(application);
        String name = temporary
                ? TableNames.quoted("recovery_" + UUID.randomUUID().toString().replace("-", "")) + " TEMPORARY"
                : TableNames.quoted(slot);
        String create = "CREATE_REPLICATION_SLOT %s LOGICAL pgoutput (SNAPSHOT 'export'%s)"
                .formatted(name, supportsFailover && !temporary ? ", FAILOVER true" : "");
        try {
            return Sql.one(
                    replication,
                    create,
                    row -> new RecreatedSlot(
                            replication, Lsn.parse(row.getString("consistent_point")), row.getString("snapshot_name")));
        } catch (SQLException | RuntimeException e) {
            replication.close();
            throw e;
        }
    }

    /** Whether an existing slot, once advanced, is equivalent to a new one. */
    public static boolean isReusable(SourceConnections connections, String slot) throws SQLException {
        try (Connection sql = connections.openSql("tailrace-recover-" + slot)) {
            return Sql.isTrue(
                    sql,
                    "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ? AND NOT two_phase"
                            + " AND confirmed_flush_lsn <= pg_current_wal_flush_lsn())",
                    slot);
        }
    }

    /** Advances another slot to this snapshot, and makes it a failover slot where the server supports that. */
    public void advance(SourceConnections connections, String slot) throws SQLException {
        String application = "tailrace-recover-" + slot;
        try (Connection sql = connections.openWithoutTimeout(application)) {
            Sql.run(sql, "SELECT pg_replication_slot_advance(?, ?::pg_lsn)", slot, Lsn.format(startLsn));
            if (sql.getMetaData().getDatabaseMajorVersion() >= 17) {
                try (Connection replication = connections.openReplication(application)) {
                    Sql.run(
                            replication,
                            "ALTER_REPLICATION_SLOT %s (FAILOVER true)".formatted(TableNames.quoted(slot)));
                }
            }
        }
    }

    /** Ends the snapshot export. A temporary slot is dropped. A session that imported the snapshot keeps it. */
    @Override
    public void close() throws SQLException {
        connection.close();
    }

    /** Describes the transactions that slot creation waits for, including prepared ones, in any database. */
    private static List<String> openTransactions(Connection sql) throws SQLException {
        // xact_start is visible only to the same role and to members of pg_read_all_stats.
        String query = """
                SELECT format('transaction of backend %s (%s, user %s)%s', pid, application_name, usename, ', open since ' || xact_start),
                       xact_start AS began
                  FROM pg_stat_activity
                 WHERE backend_xid IS NOT NULL AND pid <> pg_backend_pid()
                UNION ALL
                SELECT format('prepared transaction %s (database %s, user %s), prepared at %s; '
                              'it ends by COMMIT PREPARED or ROLLBACK PREPARED there', quote_literal(gid), database, owner, prepared),
                       prepared
                  FROM pg_prepared_xacts
                 ORDER BY began LIMIT 10
                """;
        return Sql.list(sql, query, row -> row.getString(1));
    }
}
