package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.postgres.moved.MovedTableStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Attaches a moved table again, or retires it. Neither needs the connector or its file. Not thread-safe. */
public final class MovedTableAdmin {

    static final String MISSED_ROWS =
            "Rows that were inserted without a working trigger may be missing from the topics."
                    + " To publish them, see docs/run/moved-tables.md";

    private static final String INVALID_NAME = "42602";

    private final Connection connection;
    private final TableNames tables;
    private final MovedTrigger trigger;

    public MovedTableAdmin(Connection connection, TableNames tables) {
        this.connection = connection;
        this.tables = tables;
        this.trigger = new MovedTrigger(connection, tables);
    }

    /**
     * Installs the trigger with the stored options and the present column types. Returns the lines to print.
     *
     * @param replaces the moved table whose options to take, if it had another name
     * @throws StartRefused if the table was never moved, or its rows cannot be converted
     */
    public List<String> attach(String name, @Nullable String replaces) throws SQLException {
        OutboxTable table = find(name)
                .orElseThrow(() -> new StartRefused(
                        "table %s does not exist: create it, or give it up with tailrace db retire".formatted(name)));
        MovedTableStatus before = status(replaces == null ? name : replaces);
        Sql.run(connection, "SET search_path = pg_catalog, pg_temp");
        if (trigger.status(table.qualified())
                .filter(own -> !own.table().equals(before.table()))
                .isPresent()) {
            throw new StartRefused(table.qualified() + " is a moved table itself: omit --replaces");
        }
        if (Sql.isTrue(connection, "SELECT relispartition FROM pg_class WHERE oid = ?::regclass", table.qualified())) {
            throw new StartRefused(
                    "%s is a partition: attach its parent, with --replaces %s".formatted(name, before.table()));
        }
        requireOwner(table.qualified());
        MovedTable definition = table.redefine(connection, storedDefinition(before));
        trigger.inTransaction(
                table.qualified(), () -> trigger.install(table, before.slot(), definition, Optional.of(before)));
        Optional<String> replaced = before.carrier().filter(carrier -> !carrier.equals(table.qualified()));
        List<String> lines = new ArrayList<>(List.of("Tailrace publishes new rows of " + table.qualified()
                + replaced.map(carrier -> ", and no longer those of " + carrier).orElse("")));
        if (before.mayMissRows() || replaced.isPresent()) {
            lines.add(MISSED_ROWS);
        }
        return lines;
    }

    /** Drops the trigger and ends the checks. Returns the line to print. */
    public String retire(String name) throws SQLException {
        MovedTableStatus status = status(name);
        Sql.run(connection, "SET search_path = pg_catalog, pg_temp");
        requireOwner(tables.qualified(tables.outbox()));
        trigger.inTransaction(status.table(), () -> trigger.remove(status));
        String text = status.carrier().orElse(status.table()).equals(status.table())
                ? "%1$s any more. To undo this, run tailrace db attach %1$s"
                : "%2$s or %1$s any more. To undo this, run tailrace db attach %2$s --replaces %1$s";
        return "Tailrace neither publishes nor checks "
                + text.formatted(status.table(), status.carrier().orElse(""));
    }

    /** Returns a notice for each slot and publication that a move has left for the operator to drop. */
    public List<String> leftovers() throws SQLException {
        List<String> slots = MovedTableCheck.statuses(connection, tables).stream()
                .map(MovedTableStatus::slot)
                .toList();
        if (slots.isEmpty()) {
            return List.of();
        }
        return Sql.list(connection, """
                SELECT format('slot %s of a moved table is not read and keeps WAL. Delete its connector, then run SELECT pg_drop_replication_slot(%L)', slot_name, slot_name)
                  FROM pg_replication_slots WHERE slot_name::text = ANY (?) AND NOT active AND database = current_database()
                UNION ALL
                SELECT format('publication %I is turned off, so a connector that uses its name captures nothing. Once the old connector is deleted, run DROP PUBLICATION %I', pubname, pubname)
                  FROM pg_publication WHERE NOT (pubinsert OR pubupdate OR pubdelete OR pubtruncate)""", row -> row.getString(1), Sql.array(connection, "text", slots, slot -> slot));
    }

    private Optional<OutboxTable> find(String name) throws SQLException {
        try {
            return OutboxTable.named(connection, name);
        } catch (SQLException e) {
            if (INVALID_NAME.equals(e.getSQLState())) {
                throw new StartRefused(name + " is not a table name: write it as in SQL, such as public.outbox");
            }
            throw e;
        }
    }

    /** A table that was dropped cannot be looked up in the search path, so its name is taken as given, or in public. */
    private MovedTableStatus status(String name) throws SQLException {
        // As given first, because looking a name up needs USAGE on the application's schema.
        Optional<MovedTableStatus> status = trigger.status(name);
        if (status.isEmpty()) {
            status = trigger.status(find(name).map(OutboxTable::qualified).orElse(name));
        }
        if (status.isEmpty() && !name.contains(".")) {
            status = trigger.status("public." + name);
        }
        if (status.isPresent()) {
            return status.get();
        }
        List<String> known = MovedTableCheck.statuses(connection, tables).stream()
                .map(MovedTableStatus::table)
                .toList();
        throw new StartRefused(
                known.isEmpty()
                        ? "no table of this database was moved in: run tailrace db move-in"
                        : "%s was not moved in: name one of %s. A table that takes the place of one needs db attach --replaces"
                                .formatted(name, String.join(", ", known)));
    }

    private MovedTable storedDefinition(MovedTableStatus status) throws SQLException {
        String id = status.currentDefinition()
                .orElseThrow(() -> new StartRefused(
                        "%s had several sets of options, and the function that named the last one is gone: repeat tailrace db move-in with the connector's file"
                                .formatted(status.table())));
        return MovedTable.fromJson(Sql.one(
                connection,
                "SELECT definition FROM " + tables.qualified(MovedTables.TABLE) + " WHERE id = ?::uuid",
                row -> row.getString(1),
                id));
    }

    private void requireOwner(String table) throws SQLException {
        List<String> owners =
                Sql.list(connection, """
                SELECT format('%s, the owner of %s', relowner::regrole, oid::regclass) FROM pg_class
                 WHERE oid IN (?::regclass, ?::regclass) AND NOT pg_has_role(relowner, 'USAGE')""", row -> row.getString(1), tables.qualified(tables.outbox()), table);
        if (!owners.isEmpty()) {
            throw new StartRefused("source.user must be or have the role " + String.join(", and ", owners));
        }
    }
}
