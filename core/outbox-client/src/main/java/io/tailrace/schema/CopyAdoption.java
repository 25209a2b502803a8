package io.tailrace.schema;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The database's half of {@code db migrate --adopt-copy}, which gives a copied database a new owner. It is not meant for
 * applications, because only Kafka can tell a copy from an original that has lost its slot. Not thread-safe.
 *
 * <p>The copied work ends before the slot exists, because executors wait for that slot. The owner is recorded last, so
 * an interrupted adoption can be repeated.
 */
public final class CopyAdoption {

    private static final String NEW_ORIGIN = """
            DELETE FROM ${schema}.data_origin;
            INSERT INTO ${schema}.data_origin (table_oid) VALUES (pg_catalog.format('%I.data_origin', ${schema_text})::regclass)""";

    private static final String PUBLICATIONS_WITHOUT_SLOT = """
            SELECT p.pubname FROM pg_catalog.pg_publication p JOIN pg_catalog.pg_publication_rel r ON r.prpubid = p.oid
            WHERE r.prrelid = pg_catalog.to_regclass(?) AND starts_with(p.pubname, 'tailrace_') AND NOT EXISTS (
                SELECT FROM pg_catalog.pg_replication_slots s WHERE s.slot_name = p.pubname AND s.database = current_database())""";

    private static final String UNFINISHED = """
            SELECT name, count(*) FROM (SELECT command_name, status FROM ${command}
                UNION ALL SELECT concat(event_name, ' in ', subscription), status FROM ${schema}.delivery) r (name, status)
            WHERE status IN ('PENDING', 'DEAD') GROUP BY name ORDER BY name""";

    private final Connection connection;
    private final TableNames tables;
    private final Ownership ownership;

    /**
     * @param connection as for {@link Schema#migrate}
     * @param ownership the new owner
     */
    public CopyAdoption(Connection connection, TableNames tables, Ownership ownership) {
        this.connection = connection;
        this.tables = tables;
        this.ownership = ownership;
    }

    /**
     * Lets a migration take over the tables of a dump of the schema alone. Does nothing to any other database.
     *
     * @return a line for each change
     */
    public List<String> restoreHistory(Consumer<String> progress) throws SQLException {
        List<String> changes = new ArrayList<>();
        SqlTemplate template = SqlTemplate.of(tables);
        new MigrationLock(connection, tables.schema(), MigrationLock.MAX_ATTEMPTS, progress)
                .runWithRetries("restoring the history", () -> {
                    SchemaShape actual = SchemaShape.read(connection, tables);
                    if (actual.relations().containsAll(List.of("schema_version", TableNames.SOURCE))
                            && LostHistory.isLost(MigrationHistory.read(connection, template), actual)) {
                        LostHistory.restore(connection, template, actual);
                        if (owner().isEmpty()) {
                            forgetOriginal(template, actual);
                        }
                        changes.add("restored the migration history, which a dump of the schema alone lacks");
                    }
                });
        return changes;
    }

    private void forgetOriginal(SqlTemplate template, SchemaShape actual) throws SQLException {
        for (String name : SchemaJdbc.list(
                connection,
                PUBLICATIONS_WITHOUT_SLOT,
                row -> row.getString(1),
                tables.qualified(tables.internalCommand()))) {
            SchemaJdbc.run(connection, "DROP PUBLICATION " + TableNames.quoted(name));
        }
        if (actual.relations().contains(TableNames.DATA_ORIGIN)) {
            SchemaJdbc.run(connection, template.fill(NEW_ORIGIN));
        }
    }

    /** Counts the pending and dead rows by name, as in {@code 3 send-mail, 1 sales.sold in billing}; empty if there are none. */
    public Optional<String> unfinishedRows() throws SQLException {
        List<String> counts = SchemaJdbc.list(
                connection,
                SqlTemplate.of(tables).fill(UNFINISHED),
                row -> row.getLong(2) + " " + SafeText.of(row.getString(1)));
        return counts.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", counts));
    }

    /** Whether the new owner's publication has this id, which changes when a dump is restored over it. */
    public boolean hasPublication(String id) throws SQLException {
        return SchemaJdbc.exists(
                connection,
                "SELECT FROM pg_catalog.pg_publication WHERE pubname = ? AND oid::text = ?",
                ownership.publication(),
                id);
    }

    /** Returns the recorded owner; empty if the tables are missing or have none. */
    public Optional<Source> owner() throws SQLException {
        return SchemaJdbc.exists(
                        connection,
                        "SELECT WHERE pg_catalog.to_regclass(?) IS NOT NULL",
                        tables.qualified(TableNames.SOURCE))
                ? Source.read(connection, tables)
                : Optional.empty();
    }

    /** Returns the owners in other namespaces whose data a restore has added to the tables. */
    public List<Ownership> foreignOwners() throws SQLException {
        return SchemaJdbc.list(
                connection,
                "SELECT namespace, slot, publication FROM %s WHERE namespace <> ?"
                        .formatted(tables.qualified(TableNames.DATA_ORIGIN)),
                row -> new Ownership(row.getString(1), row.getString(2), row.getString(3)),
                ownership.namespace());
    }

    /** Whether this database has the owner's slot. Of all copies, only a copy of the server's files has. */
    public boolean hasSlotOf(Ownership owner) throws SQLException {
        Optional<ExistingSlot> slot = ExistingSlot.read(connection, owner.slot());
        return slot.isPresent() && slot.get().belongsTo(connection);
    }

    /** Whether another database of this server has the owner's slot, and so is the original. */
    public boolean isBeside(Ownership owner) throws SQLException {
        return ExistingSlot.read(connection, owner.slot()).isPresent() && !hasSlotOf(owner);
    }

    /** @throws StartRefused if the database may be the original, or the new slot is taken */
    public void requireCopy(Ownership former) throws SQLException {
        refuseOriginal(former);
        refuseTakenSlot();
    }

    /**
     * Upgrades the schema, ends the copied work, and replaces publication, slot and owner. The caller has made sure that
     * the database is a copy.
     *
     * @return a line for each change
     * @throws StartRefused if the new slot is taken, with nothing changed
     */
    public List<String> run(Ownership former, Consumer<String> progress) throws SQLException {
        refuseTakenSlot();
        MigrationPrerequisites.require(connection, tables, Scope.ALL, ownership);
        List<String> changes = new ArrayList<>(
                new Migrator(connection, tables, Scope.ALL, former, MigrationLock.MAX_ATTEMPTS, progress)
                        .update(List.of(), false)
                        .done());
        SqlTemplate template = SqlTemplate.of(tables).with(ownership);
        MigrationLock lock = new MigrationLock(connection, tables.schema(), MigrationLock.MAX_ATTEMPTS, progress);
        Optional<String> unfinished = unfinishedRows();
        lock.runExclusively(() -> {
            lock.runWithRetries("ending the copied work", () -> {
                SchemaJdbc.run(connection, template.fillResource("adopt_copy.sql"));
                for (Ownership each : List.of(former, ownership)) {
                    SchemaJdbc.run(connection, "DROP PUBLICATION IF EXISTS " + TableNames.quoted(each.publication()));
                }
                SchemaJdbc.run(connection, template.fillResource("publication.sql"));
            });
            lock.runWithTimeout("creating the slot", () -> replaceSlotAndSource(template));
        });
        changes.add(
                "cancelled the copy's unfinished commands and inbox rows, deleted its events, and stopped its schedules");
        unfinished.ifPresent(rows -> changes.add("the cancelled rows were: " + rows));
        if (SchemaJdbc.exists(connection, "SELECT FROM " + tables.qualified("inbound_position"))) {
            changes.add(
                    "stopped receiving from other services; to receive in the copy, run tailrace subscriptions seek");
        }
        changes.add("adopted the copy of namespace %s: namespace %s, slot %s"
                .formatted(former.namespace(), ownership.namespace(), ownership.slot()));
        return changes;
    }

    private void replaceSlotAndSource(SqlTemplate template) throws SQLException {
        // A dump that was restored over an earlier copy has left its rows in that copy's slot.
        if (hasSlotOf(ownership)) {
            SchemaJdbc.exists(connection, "SELECT pg_catalog.pg_drop_replication_slot(?)", ownership.slot());
        }
        SchemaJdbc.run(connection, template.fillResource("slot.sql"));
        SchemaJdbc.run(connection, "DELETE FROM " + tables.qualified(TableNames.SOURCE));
        SchemaJdbc.run(connection, template.fill(NEW_ORIGIN));
        SchemaJdbc.run(connection, template.fillResource("source.sql"));
    }

    private void refuseOriginal(Ownership former) throws SQLException {
        if (!hasSlotOf(former)) {
            return;
        }
        String text = isActive(former)
                ? "this database is no copy: an engine of namespace %s reads its slot %s. Fix: point source.host and source.database to the copy"
                : "this database may be the original of namespace %s, because it has the slot %s. Check source.host and"
                        + " source.database. Only if this server was started from a disk snapshot of the original, run on it"
                        + " SELECT pg_drop_replication_slot('%<s'), and adopt it again";
        throw new StartRefused(text.formatted(former.namespace(), former.slot()));
    }

    /** @throws StartRefused if the new slot belongs to another database, or an engine reads it */
    public void refuseTakenSlot() throws SQLException {
        Optional<ExistingSlot> slot = ExistingSlot.read(connection, ownership.slot());
        if (slot.isPresent()) {
            slot.get().requireOwnDatabase(connection);
        }
        if (isActive(ownership)) {
            throw new StartRefused("an engine still reads slot %s of this database. Fix: stop the copy's parts first"
                    .formatted(ownership.slot()));
        }
    }

    private boolean isActive(Ownership owner) throws SQLException {
        return SchemaJdbc.exists(
                connection, "SELECT FROM pg_catalog.pg_replication_slots WHERE slot_name = ? AND active", owner.slot());
    }
}
