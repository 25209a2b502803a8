package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * A replication slot recreated by a recovery, with its exported snapshot. Transactions that committed before {@link
 * #startLsn()} are in the snapshot and later ones in the stream, never in both. Another session can import the snapshot
 * until this object is closed.
 */
public record RecreatedSlot(Connection connection, long startLsn, String snapshot) implements AutoCloseable {

    /**
     * Drops the slot if it exists and creates it again. Blocks until the open transactions have ended.
     *
     * @param progress receives the transactions that are waited for
     * @throws SQLException if the slot is in use or the server rejects the command
     */
    public static RecreatedSlot replace(SourceConnections connections, String slot, Consumer<String> progress)
            throws SQLException {
        String application = "tailrace-recover-" + slot;
        boolean supportsFailover;
        try (Connection sql = connections.openSql(application)) {
            Sql.run(
                    sql,
                    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = ?",
                    slot);
            openTransactions(sql)
                    .forEach(transaction -> progress.accept("the new slot waits for the end of: " + transaction));
            supportsFailover = sql.getMetaData().getDatabaseMajorVersion() >= 17;
        }
        Connection replication = connections.openReplicationWithoutTimeout(application);
        String create = "CREATE_REPLICATION_SLOT %s LOGICAL pgoutput (SNAPSHOT 'export'%s)"
                .formatted(TableNames.quoted(slot), supportsFailover ? ", FAILOVER true" : "");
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

    /** Counts the logical messages with a prefix that replacing a slot would drop. Decodes the slot's backlog without consuming it. */
    public static long countUnreadMessages(
            SourceConnections connections, String slot, String publication, String prefix) throws SQLException {
        // A message of pgoutput: 'M', flags (1 byte), LSN (8 bytes), prefix, NUL.
        String query = """
                SELECT count(*)
                  FROM pg_logical_slot_peek_binary_changes(?, NULL, NULL,
                           'proto_version', '1', 'publication_names', quote_ident(?), 'messages', 'true')
                 WHERE get_byte(data, 0) = ascii('M') AND position(? IN data) = 11
                """;
        try (Connection sql = connections.openWithoutTimeout("tailrace-recover-" + slot)) {
            byte[] start = (prefix + '\0').getBytes(StandardCharsets.UTF_8);
            return Sql.one(sql, query, row -> row.getLong(1), slot, publication, start);
        }
    }

    /** Ends the snapshot export. The slot remains, and a session that imported the snapshot keeps it. */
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
