package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Sets whether the engine accepts WAL messages without a signature. See {@code docs/run/rights.md}. */
final class UnsignedMessages {

    static final String QUESTION = "unsigned_messages.sql";

    /** Three minutes, like a migration's wait for a lock. */
    private static final int MAX_POLLS = 1800;

    private static final int POLLS_PER_REPORT = 300;

    /**
     * Every transaction holds a lock on its virtual id. Leaves out those that write no message: vacuum, the readers of slots,
     * and those that hold the locks of {@code AdvisoryLocks} behind a pooler for as long as a part runs.
     */
    private static final String OPEN_TRANSACTIONS = """
            SELECT format('pid %s (%s, transaction %s)', a.pid, a.usename, l.virtualxid)
            FROM pg_catalog.pg_locks l JOIN pg_catalog.pg_stat_activity a ON a.pid = l.pid
            WHERE l.locktype = 'virtualxid' AND l.granted AND l.mode = 'ExclusiveLock'
                AND a.datname = current_database() AND a.usesysid IS NOT NULL AND a.pid <> pg_catalog.pg_backend_pid()
                AND NOT (a.application_name IN ('tailrace upkeep', 'tailrace limits', 'tailrace receiver')
                    AND a.backend_xid IS NULL AND a.backend_xmin IS NULL)
                AND NOT EXISTS (SELECT FROM pg_catalog.pg_replication_slots s WHERE s.active_pid = a.pid)""";

    private static final String PREPARED_TRANSACTIONS =
            "SELECT format('prepared transaction %L', gid) FROM pg_catalog.pg_prepared_xacts WHERE database = current_database()";

    private UnsignedMessages() {}

    /** A schema that is not migrated, or has lost its key, signs nothing and so accepts everything. */
    static boolean areAccepted(Connection connection, TableNames tables) throws SQLException {
        String view = tables.qualified("message_signing");
        return !SchemaJdbc.exists(connection, "SELECT WHERE pg_catalog.to_regclass(?) IS NOT NULL", view)
                || !SchemaJdbc.exists(connection, "SELECT FROM " + view + " WHERE unsigned_until < 'infinity'");
    }

    /** Empty unless the installation accepts unsigned messages, and its owner has not chosen that. */
    static Optional<String> question(Connection connection, TableNames tables) throws SQLException {
        try {
            SchemaJdbc.run(connection, SqlTemplate.of(tables).fillResource(QUESTION));
            return Optional.empty();
        } catch (SQLException e) {
            if (!"55000".equals(e.getSQLState())) {
                throw e;
            }
            // Without the severity, and the line of the SQL file.
            return Optional.of(String.valueOf(e.getMessage()).replaceFirst("(?s).*?(nothing was [^\\n]*).*", "$1"));
        }
    }

    static boolean hasOtherPolicy(Connection connection, TableNames tables, boolean accepts) throws SQLException {
        return SchemaJdbc.exists(
                        connection,
                        "SELECT WHERE pg_catalog.to_regclass(?) IS NOT NULL",
                        tables.qualified(TableNames.SOURCE))
                && Source.read(connection, tables).isPresent()
                && question(connection, tables).isEmpty()
                && areAccepted(connection, tables) != accepts;
    }

    static boolean accept(Connection connection, TableNames tables) throws SQLException {
        return SchemaJdbc.exists(connection, """
                INSERT INTO %s AS k (unsigned_until, accepted_at) VALUES ('infinity', pg_catalog.clock_timestamp())
                ON CONFLICT (only_row) DO UPDATE SET unsigned_until = 'infinity', accepted_at = excluded.accepted_at
                    WHERE k.unsigned_until < 'infinity' OR k.accepted_at IS NULL
                RETURNING true""".formatted(tables.qualified("message_key")));
    }

    /**
     * Refuses unsigned messages that commit from now on. A transaction that began before the migration may still run the
     * former functions or not see the key, so all that are open must end first; some end by being prepared.
     */
    static boolean refuse(Connection connection, TableNames tables, Consumer<String> progress) throws SQLException {
        if (!areAccepted(connection, tables)) {
            return false;
        }
        String table = tables.qualified("message_key");
        SchemaJdbc.run(
                connection, "INSERT INTO " + table + " (unsigned_until) VALUES ('infinity') ON CONFLICT DO NOTHING");
        awaitEnd(connection, OPEN_TRANSACTIONS, progress);
        awaitEnd(connection, PREPARED_TRANSACTIONS, progress);
        SchemaJdbc.run(
                connection,
                "UPDATE " + table + " SET unsigned_until = pg_catalog.clock_timestamp(), accepted_at = NULL");
        return true;
    }

    /** Waits until none of the query's first rows remains. */
    private static void awaitEnd(Connection connection, String query, Consumer<String> progress) throws SQLException {
        List<String> open = SchemaJdbc.list(connection, query, row -> row.getString(1));
        for (int poll = 1; !open.isEmpty(); poll++) {
            if (poll > MAX_POLLS) {
                throw new SQLException(
                        "unsigned messages are still accepted, because these transactions stayed open for three minutes: %s. Fix: let them finish or end them, then repeat the command"
                                .formatted(String.join("; ", open)),
                        "55P03");
            }
            if (poll % POLLS_PER_REPORT == 5) {
                progress.accept(
                        "waiting for transactions that may write unsigned messages: " + String.join("; ", open));
            }
            SchemaJdbc.list(connection, "SELECT pg_catalog.pg_sleep(0.1)", _ -> true);
            open.retainAll(SchemaJdbc.list(connection, query, row -> row.getString(1)));
        }
    }
}
