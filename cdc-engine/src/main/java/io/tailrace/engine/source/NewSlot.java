package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

/**
 * A slot that was just made in the place of another, with the snapshot that belongs to it: what committed before {@link #beginsAt()} is
 * in the snapshot, what commits after it comes out of the slot, and nothing is in both. The snapshot can be taken up by another session
 * while this is open.
 */
public record NewSlot(Connection connection, long beginsAt, String snapshot) implements AutoCloseable {

    /**
     * Drops the slot of this name, if there is one, and makes it anew. Waits for the transactions that are open.
     *
     * @param progress hears for which ones it waits
     * @throws SQLException when the slot is in use, or the server refuses
     */
    public static NewSlot replace(SourceConnections connections, String slot, Consumer<String> progress)
            throws SQLException {
        String application = "tailrace-recover-" + slot;
        boolean standbysMayKeepIt;
        try (Connection sql = connections.sql(application)) {
            Sql.run(
                    sql,
                    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = ?",
                    slot);
            openTransactions(sql).forEach(open -> progress.accept("the new slot waits for the end of: " + open));
            standbysMayKeepIt = sql.getMetaData().getDatabaseMajorVersion() >= 17;
        }
        Connection replication = connections.patientReplication(application);
        String create = "CREATE_REPLICATION_SLOT %s LOGICAL pgoutput (SNAPSHOT 'export'%s)"
                .formatted(TableNames.quoted(slot), standbysMayKeepIt ? ", FAILOVER true" : "");
        try {
            return Sql.one(
                    replication,
                    create,
                    row -> new NewSlot(
                            replication, Lsn.parse(row.getString("consistent_point")), row.getString("snapshot_name")));
        } catch (SQLException | RuntimeException failed) {
            replication.close();
            throw failed;
        }
    }

    /** Counts the logical messages with a prefix that replacing a slot would drop. Decodes the slot's backlog without consuming it. */
    public static long unreadMessages(SourceConnections connections, String slot, String publication, String prefix)
            throws SQLException {
        // A message of pgoutput: 'M', flags (1 byte), LSN (8 bytes), prefix, NUL.
        String query = """
                SELECT count(*)
                  FROM pg_logical_slot_peek_binary_changes(?, NULL, NULL,
                           'proto_version', '1', 'publication_names', quote_ident(?), 'messages', 'true')
                 WHERE get_byte(data, 0) = ascii('M') AND position(? IN data) = 11
                """;
        try (Connection sql = connections.patient("tailrace-recover-" + slot)) {
            byte[] start = (prefix + '\0').getBytes(StandardCharsets.UTF_8);
            return Sql.one(sql, query, row -> row.getLong(1), slot, publication, start);
        }
    }

    /** Gives up the snapshot; who has taken it up keeps it, and the slot stays. */
    @Override
    public void close() throws SQLException {
        connection.close();
    }

    /** A slot begins where no transaction is open that began before it: one that was prepared and forgotten too, in any database. */
    private static List<String> openTransactions(Connection sql) throws SQLException {
        // When it began is told to its own role and to those who may read all statistics.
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
