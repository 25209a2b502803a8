package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Migrates one database: applies the missing SQL files, then creates the publication, slot, source row and grants.
 *
 * <p>After a crash between two files, the next run continues with the missing file. After a crash between slot and
 * source row, the next run adopts the slot. The tables are still empty then, because INSERT is granted last.
 */
final class Migrator {

    private final Connection connection;
    private final TableNames tables;
    private final Scope scope;
    private final Ownership ownership;
    private final Template template;
    private final BusyTables busy;
    private final List<String> done = new ArrayList<>();

    Migrator(
            Connection connection,
            TableNames tables,
            Scope scope,
            Ownership ownership,
            int tries,
            Consumer<String> progress) {
        this.connection = connection;
        this.tables = tables;
        this.scope = scope;
        this.ownership = ownership;
        this.template = Template.of(tables).with(ownership);
        this.busy = new BusyTables(connection, tables.schema(), tries, progress);
    }

    MigrationReport migrate(Grants grants) throws SQLException {
        if (!connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "a migration manages its own transactions; pass a connection in autocommit mode");
        }
        Prerequisites.require(connection, tables, scope, ownership.slot());
        busy.alone(() -> steps(grants));
        return new MigrationReport(done, Prerequisites.notes(connection, tables));
    }

    /** Checks the existing objects, creates the schema and its version table if needed, and returns the files to apply. */
    private List<Migration> prepare() throws SQLException {
        Shape actual = Shape.read(connection, tables);
        if (!Jdbc.exists(connection, "SELECT FROM pg_catalog.pg_namespace WHERE nspname = ?", tables.schema())) {
            Jdbc.run(connection, template.fill("CREATE SCHEMA ${schema}"));
            done.add("created schema " + tables.schema());
        }
        if (actual.relations().contains("schema_version")) {
            Shape expected = Shape.expected(scope).only(List.of("schema_version"));
            refuse(
                    ShapeComparison.of(tables, expected, actual),
                    "a schema_version table exists that Tailrace did not create");
        } else {
            Jdbc.run(connection, template.fillResource("schema_version.sql"));
        }
        MigrationHistory history = MigrationHistory.read(connection, template);
        List<Migration> missing =
                Migration.of(scope).stream().filter(history::needs).toList();
        refuseForeignTables(missing, actual);
        refuseForeignFunctions(history, actual);
        if (scope == Scope.ALL && !missing.contains(Migration.TABLES)) {
            refuseOtherOwner();
        }
        return missing;
    }

    /** Each step is a transaction under the migration lock, and rechecks whether another migration has already done it. */
    private void steps(Grants grants) throws SQLException {
        List<Migration> missing = new ArrayList<>();
        busy.waiting("reading the schema's version", () -> missing.addAll(prepare()));
        for (Migration migration : missing) {
            busy.change(migration.label(), () -> apply(migration));
        }
        refuse(
                ShapeComparison.of(tables, Shape.expected(scope), Shape.read(connection, tables)),
                "the tables do not match this release");
        if (scope == Scope.ALL) {
            replicaIdentity();
            busy.waiting("creating the publication", this::publication);
            busy.waiting("creating the slot", this::slotAndSource);
        }
        for (Map.Entry<String, String> granted : grants.sql(template, scope).entrySet()) {
            busy.waiting("granting", () -> grant(granted.getKey(), granted.getValue()));
        }
    }

    /** CREATE OR REPLACE would overwrite an application's function in a shared schema. */
    private void refuseForeignFunctions(MigrationHistory history, Shape actual) {
        if (history.has(scope)) {
            return;
        }
        List<String> foreign = new ArrayList<>(actual.functions());
        foreign.retainAll(Shape.expected(scope).functions());
        if (history.has(Scope.INBOX)) {
            foreign.removeAll(Shape.expected(Scope.INBOX).functions());
        }
        if (!foreign.isEmpty()) {
            throw new StartRefused(
                    "schema %s has functions that Tailrace did not create: %s. Fix: rename them, or configure another schema"
                            .formatted(tables.schema(), String.join(", ", foreign)));
        }
    }

    /** Rejects existing tables that a missing file would create. CREATE IF NOT EXISTS would hide a different definition. */
    private void refuseForeignTables(List<Migration> missing, Shape actual) {
        List<String> foreign = missing.stream()
                .flatMap(migration -> migration.tables().stream())
                .filter(actual.relations()::contains)
                .toList();
        if (foreign.isEmpty()) {
            return;
        }
        List<Difference> differences =
                ShapeComparison.of(tables, Shape.expected(Scope.ALL).only(foreign), actual);
        String head =
                "schema %s contains a table that Tailrace did not create (%s): rename it, or configure another schema or table name"
                        .formatted(tables.schema(), String.join(", ", foreign));
        throw new StartRefused(
                Stream.concat(Stream.of(head), differences.stream().map(Difference::toString))
                        .toList());
    }

    private void refuseOtherOwner() throws SQLException {
        List<String> contradictions = Source.read(connection, tables)
                .map(source -> source.contradictions(ownership))
                .orElse(List.of());
        if (!contradictions.isEmpty()) {
            throw new StartRefused(
                    ("these tables belong to %s. A second engine on them would publish every row twice. Fix: configure the "
                                    + "owner's namespace, slot and publication, or use other tables")
                            .formatted(String.join("; ", contradictions)));
        }
    }

    private void apply(Migration migration) throws SQLException {
        if (MigrationHistory.read(connection, template).needs(migration)) {
            Jdbc.run(connection, migration.sql(template));
            done.add("applied " + migration.label());
        }
    }

    /** Covers partitions added since the last run. An event trigger would require a superuser. */
    private void replicaIdentity() throws SQLException {
        busy.change(
                "setting the replica identity",
                () -> done.addAll(Jdbc.list(
                        connection,
                        template.fill("SELECT ${schema}.set_replica_identity()"),
                        row -> "set REPLICA IDENTITY FULL on " + row.getString(1))));
    }

    private void publication() throws SQLException {
        if (PublicationCheck.exists(connection, ownership.publication())) {
            refuse(
                    PublicationCheck.of(connection, tables, ownership.publication()),
                    "the publication does not match this release; rows committed since it was altered may not have been published");
        } else if (Source.read(connection, tables).isPresent()) {
            throw new StartRefused(
                    ("publication %s no longer exists; rows committed since it was dropped are not captured. Fix: recreate it "
                                    + "with %s, then publish the missed rows: tailrace engine recover --from-table")
                            .formatted(
                                    ownership.publication(),
                                    template.fillResource("publication.sql")
                                            .replaceAll("(?m)^--.*\n", "")
                                            .replaceAll("\\s+", " ")
                                            .strip()));
        } else {
            Jdbc.run(connection, template.fillResource("publication.sql"));
            done.add("created publication " + ownership.publication());
        }
    }

    private void slotAndSource() throws SQLException {
        Optional<Slot> slot = Slot.read(connection, ownership.slot());
        Optional<Source> source = Source.read(connection, tables);
        if (source.isPresent()) {
            if (slot.isEmpty()) {
                throw new StartRefused(
                        ("slot %s, created at %s, no longer exists: rows committed since it was last read are not in Kafka. Fix: "
                                        + "list them with tailrace engine recover --from-table --dry-run, then publish them with tailrace engine "
                                        + "recover --from-table. Recreating the slot by hand would leave a gap")
                                .formatted(ownership.slot(), source.get().slotCreatedLsn()));
            }
            return;
        }
        // Grants follow the source row, so the tables should be empty. A new slot would miss existing rows.
        String uncaptured = "SELECT FROM %s UNION ALL SELECT FROM %s LIMIT 1"
                .formatted(tables.qualified(tables.outbox()), tables.qualified(tables.internalCommand()));
        if (Jdbc.exists(connection, uncaptured)) {
            throw new StartRefused(
                    ("%s or %s contains rows written before the slot existed, which cannot be captured. Fix: move them to "
                                    + "another table, migrate, and insert them again")
                            .formatted(tables.qualified(tables.outbox()), tables.qualified(tables.internalCommand())));
        }
        if (slot.isPresent()) {
            slot.get().requireUsable(connection);
            done.add("adopted slot " + ownership.slot() + " of an interrupted migration");
        } else {
            Jdbc.run(connection, template.fillResource("slot.sql"));
            done.add("created slot " + ownership.slot());
        }
        Jdbc.run(connection, template.fillResource("source.sql"));
        done.add("wrote the owner: namespace %s, slot %s, publication %s"
                .formatted(ownership.namespace(), ownership.slot(), ownership.publication()));
    }

    private void grant(String role, String sql) throws SQLException {
        String before = acls();
        Jdbc.run(connection, sql);
        if (!before.equals(acls())) {
            done.add((scope == Scope.ALL ? "granted INSERT and EXECUTE to " : "granted EXECUTE to ") + role);
        }
    }

    /** Concatenates all privileges in the schema, to detect whether a grant changed any. */
    private String acls() throws SQLException {
        return Jdbc.first(connection, """
                        SELECT concat(n.nspacl,
                            (SELECT string_agg(concat(c.relname, c.relacl), '' ORDER BY c.oid) FROM pg_catalog.pg_class c WHERE c.relnamespace = n.oid),
                            (SELECT string_agg(concat(a.attname, a.attacl), '' ORDER BY a.attrelid, a.attnum) FROM pg_catalog.pg_attribute a
                                JOIN pg_catalog.pg_class c ON c.oid = a.attrelid WHERE c.relnamespace = n.oid),
                            (SELECT string_agg(concat(f.proname, f.proacl), '' ORDER BY f.oid) FROM pg_catalog.pg_proc f WHERE f.pronamespace = n.oid))
                        FROM pg_catalog.pg_namespace n WHERE n.nspname = ?""", row -> row.getString(1), tables.schema())
                .orElse("");
    }

    private static void refuse(List<Difference> differences, String head) {
        if (!differences.isEmpty()) {
            throw new StartRefused(
                    Stream.concat(Stream.of(head + ":"), differences.stream().map(Difference::toString))
                            .toList());
        }
    }
}
