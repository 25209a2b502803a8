package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Prepares the tables and replication slots of one benchmark database. An unread template slot keeps the start
 * position, and the contender gets a copy of it.
 */
public record DatabaseSetup(BenchmarkDatabase database, OutboxKind outbox, SqlRunner sql) {

    /** Creates the tables and the publication. */
    public void create() throws SQLException {
        if (outbox == OutboxKind.EVENT_ROUTER) {
            String publication = "CREATE PUBLICATION %s FOR TABLE outboxevent WITH (publish = 'insert')";
            sql.execute(
                    RowSql.EVENT_ROUTER_TABLE,
                    publication.formatted(database.ownership().publication()));
            return;
        }
        try (Connection connection = sql.connect()) {
            Schema.migrate(connection, BenchmarkDatabase.tables(), Scope.ALL, database.ownership());
        }
        if (outbox == OutboxKind.COMMANDS) {
            sql.execute(CommandSql.CREATE_TABLES);
        }
    }

    /** Empties the tables and makes later drains start at the current WAL position. */
    public void clearBacklog() throws SQLException {
        dropSlot(slot());
        for (String table : RowSql.tables(outbox)) {
            sql.execute("TRUNCATE " + table + " RESTART IDENTITY");
        }
        skipBacklog();
    }

    /** Makes later drains start at the current WAL position. */
    public void skipBacklog() throws SQLException {
        dropSlot(templateSlot());
        sql.execute("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(templateSlot()));
    }

    /** Gives the contender a new copy of the slot. */
    public void resetSlot() throws SQLException {
        dropSlot(slot());
        sql.execute("SELECT pg_copy_logical_replication_slot('%s', '%s')".formatted(templateSlot(), slot()));
        if (outbox != OutboxKind.EVENT_ROUTER) {
            // As after a migration: the engine has never run.
            sql.execute("""
                    UPDATE %s SET started_at = NULL,
                        slot_created_lsn = (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = '%s')
                    """.formatted(BenchmarkDatabase.tables().qualified("source"), slot()));
        }
    }

    /** Drops the contender's slot, and ends the session that still reads it. */
    public void dropSlot() throws SQLException {
        dropSlot(slot());
    }

    private String templateSlot() {
        return "begin_" + database.name();
    }

    private String slot() {
        return database.ownership().slot();
    }

    private void dropSlot(String slot) throws SQLException {
        // The slot may still be active for a JVM that has just exited.
        sql.execute("""
                DO $drop$
                BEGIN
                    FOR i IN 1 .. 100 LOOP
                        PERFORM pg_terminate_backend(active_pid) FROM pg_replication_slots
                            WHERE slot_name = '%1$s' AND active_pid IS NOT NULL;
                        EXIT WHEN NOT FOUND;
                        PERFORM pg_sleep(0.1);
                    END LOOP;
                    PERFORM pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '%1$s';
                END $drop$""".formatted(slot));
    }
}
