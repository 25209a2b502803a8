package io.tailrace.cli.movein;

import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.postgres.moved.MovedTableStatus;
import io.tailrace.postgres.moved.TriggerRepair;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Installs and removes the trigger of a moved table, with its function and stored definition. A definition's {@code
 * state} is {@code attached}, {@code retired} or {@code replaced}. None is deleted, because rows in the WAL or the outbox
 * refer to it.
 */
final class MovedTrigger {

    private static final String LOCK_TIMEOUT = "55P03";

    private final Connection connection;
    private final TableNames tables;
    private final String definitions;

    /** Statements that belong in one transaction. */
    interface Change {
        void run() throws SQLException;
    }

    MovedTrigger(Connection connection, TableNames tables) {
        this.connection = connection;
        this.tables = tables;
        this.definitions = tables.qualified(MovedTables.TABLE);
    }

    /** Returns the moved table of this name, or else the one whose trigger this table has. */
    Optional<MovedTableStatus> status(String qualified) throws SQLException {
        List<MovedTableStatus> all = MovedTableCheck.statuses(connection, tables);
        return all.stream()
                .filter(status -> status.table().equals(qualified))
                .findFirst()
                .or(() -> all.stream()
                        .filter(status -> status.carrier().equals(Optional.of(qualified)))
                        .findFirst());
    }

    /** {@link MovedTableCheck} relies on function and trigger being written by one transaction, without savepoints. */
    void inTransaction(String table, Change change) throws SQLException {
        connection.setAutoCommit(false);
        try {
            // Inserts queue behind a waiting lock.
            Sql.run(connection, "SET LOCAL lock_timeout = '2s'");
            prepareDefinitions();
            change.run();
            connection.commit();
        } catch (SQLException e) {
            if (LOCK_TIMEOUT.equals(e.getSQLState())) {
                throw new VerbFailedException(
                        "An open transaction holds a lock on %s or %s. Nothing was changed; repeat the command."
                                .formatted(table, definitions));
            }
            throw e;
        }
        connection.setAutoCommit(true);
    }

    /**
     * Returns the definition's id.
     *
     * @param before what the table was attached as, perhaps under another name
     */
    String install(OutboxTable table, String slot, MovedTable definition, Optional<MovedTableStatus> before)
            throws SQLException {
        if (before.isPresent()) {
            setState(before.get().definitions(), "replaced", before.get().table());
            dropFunctions(before.get(), functionName(table.qualified()));
        }
        // Random, so that no row from before the check in fill_event can refer to it. New for a table without the
        // trigger, because an engine waits for the connector only when it meets an id for the first time.
        String id = text(
                "SELECT coalesce(min(id::text), gen_random_uuid()::text) FROM " + definitions
                        + " WHERE slot = ? AND definition = ? AND ?",
                slot,
                definition.toJson(),
                before.flatMap(MovedTableStatus::carrier).equals(Optional.of(table.qualified())));
        Sql.run(
                connection,
                "INSERT INTO " + definitions + " VALUES (?::uuid, ?, ?) ON CONFLICT DO NOTHING",
                id,
                slot,
                definition.toJson());
        setState(List.of(id), "attached", table.qualified());
        String function = tables.qualified(functionName(table.qualified())) + "()";
        Sql.run(connection, table.functionSql(function, tables, id, definition));
        dropOtherTriggers(function, table);
        // CREATE TRIGGER waits for all transactions that have inserted, and blocks new inserts until the commit.
        Sql.run(connection, """
                ALTER FUNCTION %1$s OWNER TO %2$s;
                REVOKE ALL ON FUNCTION %1$s FROM PUBLIC;
                CREATE OR REPLACE TRIGGER %3$s AFTER INSERT ON %4$s FOR EACH ROW EXECUTE FUNCTION %1$s;
                ALTER TABLE %4$s ENABLE ALWAYS TRIGGER %3$s""".formatted(function, outboxOwner(), OutboxTable.TRIGGER, table.qualified()));
        // A new partition gets a copy of the trigger, for which its creator needs this right.
        Sql.run(connection, "GRANT EXECUTE ON FUNCTION %s TO %s".formatted(function, ownerOf(table.qualified())));
        boolean replacesOther = before.flatMap(MovedTableStatus::carrier)
                .filter(carrier -> !carrier.equals(table.qualified()))
                .isPresent();
        if (replacesOther || before.filter(MovedTableStatus::mayMissRows).isPresent()) {
            TriggerRepair.record(connection, tables, table.qualified());
        }
        return id;
    }

    void remove(MovedTableStatus status) throws SQLException {
        setState(status.definitions(), "replaced", status.table());
        setState(status.currentDefinition().map(List::of).orElse(status.definitions()), "retired", status.table());
        dropFunctions(status, "");
    }

    /** Only if needed, because ALTER TABLE waits for every reader, such as a running pg_dump. */
    private void prepareDefinitions() throws SQLException {
        if (!Sql.isTrue(
                connection,
                "SELECT true FROM pg_attribute WHERE attrelid = to_regclass(?) AND attname = 'state'",
                definitions)) {
            Sql.run(connection, """
                    CREATE TABLE IF NOT EXISTS %1$s (id uuid PRIMARY KEY, slot text NOT NULL, definition text NOT NULL, awaited_lsn pg_lsn);
                    ALTER TABLE %1$s OWNER TO %2$s, ADD IF NOT EXISTS table_name text, ADD IF NOT EXISTS state text;
                    GRANT SELECT ON %1$s TO PUBLIC""".formatted(definitions, outboxOwner()));
        }
    }

    /** Drops the functions that the table had under any name, with their triggers. */
    private void dropFunctions(MovedTableStatus status, String except) throws SQLException {
        runEach("""
                SELECT format('DROP FUNCTION %s CASCADE', f.oid::regprocedure)
                  FROM pg_proc f JOIN pg_namespace n ON n.oid = f.pronamespace
                 WHERE nspname = ? AND starts_with(proname, 'moved_') AND proname <> ? AND (proname = ? OR prosrc ~ ?)""", tables.schema(), except, functionName(status.table()), String.join("|", status.definitions()));
    }

    /** A renamed trigger would copy each row twice, and one on a replaced table would refuse that table's inserts. */
    private void dropOtherTriggers(String function, OutboxTable table) throws SQLException {
        runEach("""
                SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) FROM pg_trigger
                 WHERE tgfoid = ?::regprocedure AND tgparentid = 0 AND NOT (tgrelid = ?::regclass AND tgname = ?)""", function, table.qualified(), OutboxTable.TRIGGER);
    }

    private void setState(List<String> ids, String state, String table) throws SQLException {
        Sql.run(
                connection,
                "UPDATE " + definitions + " SET state = ?, table_name = ? WHERE id::text = ANY (?)",
                state,
                table,
                Sql.array(connection, "text", ids, id -> id));
    }

    private String functionName(String table) throws SQLException {
        return text("SELECT 'moved_' || left(encode(sha256(convert_to(?, 'UTF8')), 'hex'), 16)", table);
    }

    private String outboxOwner() throws SQLException {
        return ownerOf(tables.qualified(tables.outbox()));
    }

    private String ownerOf(String qualified) throws SQLException {
        return text("SELECT relowner::regrole FROM pg_class WHERE oid = ?::regclass", qualified);
    }

    private void runEach(String statements, Object... parameters) throws SQLException {
        for (String statement : Sql.list(connection, statements, row -> row.getString(1), parameters)) {
            Sql.run(connection, statement);
        }
    }

    private String text(String sql, Object... parameters) throws SQLException {
        return Sql.one(connection, sql, row -> row.getString(1), parameters);
    }
}
