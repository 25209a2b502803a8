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
 * <p>After a crash between two steps, the next run continues with the missing one. Single use.
 */
final class Migrator {

    private final Connection connection;
    private final TableNames tables;
    private final Scope scope;
    private final Ownership ownership;
    private final SqlTemplate template;
    private final MigrationLock lock;
    private final int maxAttempts;
    private final Consumer<String> progress;
    private final List<String> changes = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    Migrator(
            Connection connection,
            TableNames tables,
            Scope scope,
            Ownership ownership,
            int maxAttempts,
            Consumer<String> progress) {
        this.connection = connection;
        this.tables = tables;
        this.scope = scope;
        this.ownership = ownership;
        this.template = SqlTemplate.of(tables).with(ownership);
        this.lock = new MigrationLock(connection, tables.schema(), maxAttempts, progress);
        this.maxAttempts = maxAttempts;
        this.progress = progress;
    }

    MigrationReport migrate(Grants grants) throws SQLException {
        return migrate(grants, scope == Scope.ALL);
    }

    /** @param captured whether to create publication, slot and source row */
    MigrationReport migrate(Grants grants, boolean captured) throws SQLException {
        return migrate(grants, captured, true);
    }

    private MigrationReport migrate(Grants grants, boolean captured, boolean indexesLargeTables) throws SQLException {
        if (!connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "a migration manages its own transactions; pass a connection in autocommit mode");
        }
        // The tables alone need no more than an inbox does.
        MigrationPrerequisites.require(connection, tables, captured ? scope : Scope.INBOX, ownership);
        grants.requireRoles(connection);
        Backups backups = Backups.read(connection);
        try {
            lock.runExclusively(() -> runSteps(backups, grants, captured));
        } catch (SQLException e) {
            if (!indexesLargeTables || !ConcurrentIndexes.TABLE_TOO_LARGE.equals(e.getSQLState())) {
                throw e;
            }
            changes.addAll(new ConcurrentIndexes(connection, tables, maxAttempts, progress).build());
            lock.runExclusively(() -> runSteps(backups, grants, captured));
        }
        notes.addAll(MigrationPrerequisites.warnings(connection, tables));
        return new MigrationReport(changes, notes);
    }

    /** Migrates as {@link SchemaUpdate} describes. */
    MigrationReport update(List<RoleGrant> grants, boolean withSlot) throws SQLException {
        boolean captured = withSlot && scope == Scope.ALL;
        Optional<MigrationHistory> history = readHistory();
        boolean installed = history.filter(applied -> applied.has(scope)).isPresent()
                && (!captured
                        || (!history.orElseThrow().needs(Migration.TABLES)
                                && Source.read(connection, tables).isPresent()));
        if (withSlot && !installed) {
            new Grants(grants.stream().map(RoleGrant::role).toList(), List.of()).requireRoles(connection);
            migrate(Grants.NONE, captured, false);
        } else if (history.isEmpty() || Migration.of(scope).stream().anyMatch(history.get()::needs)) {
            lock.runExclusively(() -> {
                applyMissingFiles(Backups.read(connection));
                if (scope == Scope.ALL) {
                    setReplicaIdentity();
                }
                compareShape().forEach(difference -> notes.add(difference.toString()));
            });
        }
        if (captured) {
            refuseOtherOwner();
            if (ExistingSlot.read(connection, ownership.slot())
                    .filter(slot -> !slot.lost())
                    .isEmpty()) {
                notes.add("slot %s is lost, so no rows reach Kafka. %s. Otherwise: tailrace engine recover --from-table"
                        .formatted(ownership.slot(), StartRefused.COPY_ADVICE));
            }
        }
        for (RoleGrant wanted : grants) {
            lock.runWithTimeout("granting", () -> {
                if (!wanted.isInPlace(connection, tables, scope)) {
                    String privileges =
                            wanted.kind() == RoleGrant.Kind.EXECUTOR ? "an executor's rights" : applicationRights();
                    grant(privileges, wanted.role(), wanted.sql(tables, scope));
                }
            });
        }
        return new MigrationReport(changes, notes);
    }

    /** Empty also for another program's table of that name, which {@link #prepare} then refuses. */
    private Optional<MigrationHistory> readHistory() throws SQLException {
        return SchemaJdbc.exists(connection, """
                        SELECT FROM pg_catalog.pg_attribute WHERE attrelid = pg_catalog.to_regclass(?)
                            AND attname IN ('version', 'description', 'checksum', 'applied_at') HAVING count(*) = 4""", tables.qualified("schema_version"))
                ? Optional.of(MigrationHistory.read(connection, template))
                : Optional.empty();
    }

    /** Checks the existing objects, creates the schema and its version table if needed, and returns the files to apply. */
    private List<Migration> prepare() throws SQLException {
        SchemaShape actual = SchemaShape.read(connection, tables);
        if (!SchemaJdbc.exists(connection, "SELECT FROM pg_catalog.pg_namespace WHERE nspname = ?", tables.schema())) {
            SchemaJdbc.run(connection, template.fill("CREATE SCHEMA ${schema}"));
            changes.add("created schema " + tables.schema());
        }
        if (actual.relations().contains("schema_version")) {
            SchemaShape expected = SchemaShape.expected(scope).restrictTo(List.of("schema_version"));
            requireNoDifferences(
                    SchemaComparison.compare(tables, expected, actual),
                    "a schema_version table exists that Tailrace did not create");
        } else {
            SchemaJdbc.run(connection, template.fillResource("schema_version.sql"));
        }
        MigrationHistory history = MigrationHistory.read(connection, template);
        List<Migration> missing =
                Migration.of(scope).stream().filter(history::needs).toList();
        if (LostHistory.isLost(history, actual)) {
            throw LostHistory.refusal(tables, actual);
        }
        refuseForeignTables(missing, actual);
        refuseForeignFunctions(history, actual);
        if (scope == Scope.ALL && !missing.contains(Migration.TABLES)) {
            refuseOtherOwner();
        }
        return missing;
    }

    /** Each step is a transaction under the migration lock, and rechecks whether another migration has already done it. */
    private void runSteps(Backups backups, Grants grants, boolean captured) throws SQLException {
        applyMissingFiles(backups);
        changes.addAll(SubscriberKeys.dropUnused(connection, tables, lock));
        requireNoDifferences(compareShape(), "the tables do not match this release");
        if (scope == Scope.ALL) {
            setReplicaIdentity();
            lock.runWithRetries("repairing the triggers", () -> changes.addAll(Triggers.repair(connection, tables)));
        }
        if (captured) {
            CaptureSetup capture = new CaptureSetup(connection, tables, ownership, changes::add);
            lock.runWithTimeout("creating the publication", capture::ensurePublication);
            lock.runWithTimeout("creating the slot", capture::ensureSlotAndSource);
            capture.notice().ifPresent(notes::add);
        } else if (scope == Scope.ALL) {
            // The owner needs no grant, but an application's tests insert as its production role does.
            lock.runWithTimeout(
                    "creating the insert views",
                    () -> SchemaJdbc.run(connection, template.fillResource("insert_views.sql")));
        }
        for (Map.Entry<String, String> granted : grants.sql(template, scope).entrySet()) {
            lock.runWithTimeout("granting", () -> grant(applicationRights(), granted.getKey(), granted.getValue()));
        }
    }

    /** @param backups as read before the first file */
    private void applyMissingFiles(Backups backups) throws SQLException {
        List<Migration> missing = new ArrayList<>();
        lock.runWithTimeout("reading the schema's version", () -> missing.addAll(prepare()));
        for (Migration migration : missing) {
            lock.runWithRetries(migration.label(), () -> apply(migration));
        }
        if (!missing.isEmpty()) {
            notes.addAll(backups.advice(connection, template));
        }
    }

    private List<Difference> compareShape() throws SQLException {
        return SchemaComparison.compare(tables, SchemaShape.expected(scope), SchemaShape.read(connection, tables));
    }

    /** CREATE OR REPLACE would overwrite an application's function in a shared schema. */
    private void refuseForeignFunctions(MigrationHistory history, SchemaShape actual) {
        List<String> foreign = new ArrayList<>(actual.functions());
        foreign.retainAll(SchemaShape.expected(scope).functions());
        if (history.has(scope)) {
            foreign.removeIf(function -> !Migration.isNewFunction(function, history));
        } else if (history.has(Scope.INBOX)) {
            foreign.removeAll(SchemaShape.expected(Scope.INBOX).functions());
        }
        if (!foreign.isEmpty()) {
            throw new StartRefused(
                    "schema %s has functions that Tailrace did not create: %s. Fix: rename them, or configure another schema"
                            .formatted(tables.schema(), String.join(", ", foreign)));
        }
    }

    /** Rejects existing tables that a missing file would create. CREATE IF NOT EXISTS would hide a different definition. */
    private void refuseForeignTables(List<Migration> missing, SchemaShape actual) {
        List<String> foreign = missing.stream()
                .flatMap(migration -> migration.tables().stream())
                .filter(actual.relations()::contains)
                .toList();
        if (foreign.isEmpty()) {
            return;
        }
        List<Difference> differences =
                SchemaComparison.compare(tables, SchemaShape.expected(Scope.ALL).restrictTo(foreign), actual);
        if (differences.isEmpty()) {
            throw new StartRefused(
                    ("schema %s has tables of Tailrace that schema_version does not list (%s), as after restoring a dump of an"
                                    + " earlier release over this one. Fix: restore the dump into an empty database")
                            .formatted(tables.schema(), String.join(", ", foreign)));
        }
        String summary =
                "schema %s contains a table that Tailrace did not create (%s): rename it, or configure another schema or table name"
                        .formatted(tables.schema(), String.join(", ", foreign));
        throw new StartRefused(
                Stream.concat(Stream.of(summary), differences.stream().map(Difference::toString))
                        .toList());
    }

    private void refuseOtherOwner() throws SQLException {
        List<String> mismatches = Source.read(connection, tables)
                .map(source -> source.mismatches(ownership))
                .orElse(List.of());
        if (!mismatches.isEmpty()) {
            throw new StartRefused(
                    ("these tables belong to %s. A second engine on them would publish every row twice. %s. Otherwise configure the "
                                    + "owner's namespace, slot and publication, or use other tables")
                            .formatted(String.join("; ", mismatches), StartRefused.COPY_ADVICE));
        }
    }

    private void apply(Migration migration) throws SQLException {
        if (MigrationHistory.read(connection, template).needs(migration)) {
            FunctionHeirs heirs = FunctionHeirs.read(connection, tables);
            SchemaJdbc.run(connection, migration.sql(template));
            List<String> granted = heirs.passOn(connection);
            changes.add(Schema.APPLIED
                    + migration.label()
                    + (granted.isEmpty() ? "" : ", and granted its new functions to " + String.join(", ", granted)));
        }
    }

    /** Covers partitions added since the last run. An event trigger would require a superuser. */
    private void setReplicaIdentity() throws SQLException {
        lock.runWithRetries(
                "setting the replica identity",
                () -> changes.addAll(SchemaJdbc.list(
                        connection,
                        template.fill("SELECT ${schema}.set_replica_identity()"),
                        row -> "set REPLICA IDENTITY FULL on " + row.getString(1))));
    }

    private String applicationRights() {
        return scope == Scope.ALL ? "INSERT and EXECUTE" : "EXECUTE";
    }

    private void grant(String privileges, String role, String sql) throws SQLException {
        String before = readAcls();
        SchemaJdbc.run(connection, sql);
        if (!before.equals(readAcls())) {
            changes.add("granted " + privileges + " to " + role);
        }
    }

    /** Concatenates all privileges in the schema, to detect whether a grant changed any. */
    private String readAcls() throws SQLException {
        return SchemaJdbc.first(connection, """
                        SELECT concat(n.nspacl,
                            (SELECT string_agg(concat(c.relname, c.relacl), '' ORDER BY c.oid) FROM pg_catalog.pg_class c WHERE c.relnamespace = n.oid),
                            (SELECT string_agg(concat(a.attname, a.attacl), '' ORDER BY a.attrelid, a.attnum) FROM pg_catalog.pg_attribute a
                                JOIN pg_catalog.pg_class c ON c.oid = a.attrelid WHERE c.relnamespace = n.oid),
                            (SELECT string_agg(concat(f.proname, f.proacl), '' ORDER BY f.oid) FROM pg_catalog.pg_proc f WHERE f.pronamespace = n.oid))
                        FROM pg_catalog.pg_namespace n WHERE n.nspname = ?""", row -> row.getString(1), tables.schema())
                .orElse("");
    }

    static void requireNoDifferences(List<Difference> differences, String summary) {
        if (!differences.isEmpty()) {
            throw new StartRefused(
                    Stream.concat(Stream.of(summary + ":"), differences.stream().map(Difference::toString))
                            .toList());
        }
    }
}
