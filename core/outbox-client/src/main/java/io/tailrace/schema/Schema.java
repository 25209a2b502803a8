package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Entry point for migrating, checking and printing Tailrace's tables, functions, publication and slot. Stateless. */
public final class Schema {

    /** Begins each step of a {@link MigrationReport} that names an applied file. */
    public static final String APPLIED = "applied ";

    private static final System.Logger LOG = System.getLogger(Schema.class.getName());

    private Schema() {}

    /** Like {@link #script(TableNames, Scope, Ownership, List)}, without grants. */
    public static String script(TableNames tables, Scope scope, Ownership ownership) {
        return script(tables, scope, ownership, List.of());
    }

    /**
     * Returns a psql script that is equivalent to running {@link #migrate} on an empty schema.
     *
     * @param ownership ignored for {@link Scope#INBOX}
     * @param roles application roles, which are granted only INSERT and EXECUTE
     */
    public static String script(TableNames tables, Scope scope, Ownership ownership, List<String> roles) {
        return script(tables, scope, ownership, new Grants(roles, List.of()));
    }

    /** Like {@link #script(TableNames, Scope, Ownership, List)}, and also accepts roles without inbox access. */
    public static String script(TableNames tables, Scope scope, Ownership ownership, Grants grants) {
        return InstallScript.generate(tables, scope, ownership, grants);
    }

    /**
     * Returns one SQL statement that installs or upgrades the tables and functions, without publication and slot. It
     * needs only a role that may create the schema, and leaves a current or newer schema alone.
     */
    public static String tablesScript(TableNames tables, Grants grants) {
        return TablesScript.generate(tables, grants);
    }

    /**
     * Like {@link #migrate(Connection, TableNames, Scope, Ownership, Grants, Consumer)}, without publication and slot. No
     * row is delivered until that method adds them.
     */
    public static MigrationReport migrateTables(
            Connection connection, TableNames tables, Ownership ownership, Grants grants, Consumer<String> progress)
            throws SQLException {
        return new Migrator(connection, tables, Scope.ALL, ownership, MigrationLock.MAX_ATTEMPTS, progress)
                .migrate(grants, false);
    }

    /** Like {@link #migrate(Connection, TableNames, Scope, Ownership, List)}, without grants. */
    public static MigrationReport migrate(Connection connection, TableNames tables, Scope scope, Ownership ownership)
            throws SQLException {
        return migrate(connection, tables, scope, ownership, List.of());
    }

    /** Like {@link #migrate(Connection, TableNames, Scope, Ownership, List, Consumer)}, and logs the progress lines. */
    public static MigrationReport migrate(
            Connection connection, TableNames tables, Scope scope, Ownership ownership, List<String> roles)
            throws SQLException {
        return migrate(connection, tables, scope, ownership, roles, line -> LOG.log(System.Logger.Level.WARNING, line));
    }

    /**
     * Creates the schema or upgrades it to this release. Idempotent.
     *
     * <p>Each file is applied in its own transaction, under an advisory lock. A file waits 2 s at a time for a table
     * lock, which bounds the delay for other sessions, and is retried for up to three minutes. Creating the slot waits
     * for open transactions, and so does building an index of a large table.
     *
     * @param connection in autocommit mode, preferably without a pooler; it is left open
     * @param ownership ignored for {@link Scope#INBOX}
     * @param roles application roles, which are granted only INSERT and EXECUTE, as the last step
     * @param progress receives lines that name a waiting step and the sessions that block it
     * @throws StartRefused if a table was not created by Tailrace or has a different definition, if the tables belong
     *     to another namespace, slot or publication, or if a server setting or privilege is missing
     */
    public static MigrationReport migrate(
            Connection connection,
            TableNames tables,
            Scope scope,
            Ownership ownership,
            List<String> roles,
            Consumer<String> progress)
            throws SQLException {
        return migrate(connection, tables, scope, ownership, new Grants(roles, List.of()), progress);
    }

    /**
     * Like {@link #migrate(Connection, TableNames, Scope, Ownership, List, Consumer)}, and also accepts roles without
     * inbox access.
     */
    public static MigrationReport migrate(
            Connection connection,
            TableNames tables,
            Scope scope,
            Ownership ownership,
            Grants grants,
            Consumer<String> progress)
            throws SQLException {
        return new Migrator(connection, tables, scope, ownership, MigrationLock.MAX_ATTEMPTS, progress).migrate(grants);
    }

    /**
     * Partitions the migrated outbox by {@code occurred_at}, in one transaction. A table with rows becomes a partition.
     * Grants are kept, but row-level security policies are not.
     *
     * @param connection as for {@link #migrate}
     * @return false if the outbox was already partitioned
     */
    public static boolean partitionOutbox(Connection connection, TableNames tables, Ownership ownership)
            throws SQLException {
        return PartitionedOutbox.convert(connection, tables, ownership);
    }

    /**
     * Stores the raw topics' record size limit for {@code emit}, unless an engine has already started. Only the engine
     * lowers a stored limit, because it can check the unread events.
     */
    public static void presetRecordLimit(Connection connection, TableNames tables, int bytes) throws SQLException {
        SchemaJdbc.run(connection, recordLimitScript(tables, bytes));
    }

    /** Returns the SQL of {@link #presetRecordLimit}, to run after {@link #script}. */
    public static String recordLimitScript(TableNames tables, int bytes) {
        return "\nUPDATE %1$s SET max_record_bytes = %2$s WHERE started_at IS NULL AND coalesce(max_record_bytes, 0) < %2$s;\n"
                .formatted(tables.qualified(TableNames.SOURCE), bytes);
    }

    /** Returns the SQL of {@link #partitionOutbox}, to run after {@link #script}. */
    public static String partitionScript(TableNames tables, Ownership ownership) {
        return InstallScript.wrapInTransaction(PartitionedOutbox.sql(tables, ownership));
    }

    /** As {@link #differences(Connection, TableNames, Scope)} for {@link Scope#ALL}. */
    public static List<Difference> differences(Connection connection, TableNames tables) throws SQLException {
        return differences(connection, tables, Scope.ALL);
    }

    /**
     * Compares the database with the schema of this release. Read-only.
     *
     * <p>Covers columns, types, defaults, nullability, indexes, constraints, functions, triggers, Tailrace's
     * publication, and other publications that block changes. Additional objects are reported only if they can reject rows.
     */
    public static List<Difference> differences(Connection connection, TableNames tables, Scope scope)
            throws SQLException {
        return differences(connection, tables, scope, true);
    }

    /** Like {@link #differences(Connection, TableNames)}, and accepts tables that have no publication and slot yet. */
    public static List<Difference> tableDifferences(Connection connection, TableNames tables) throws SQLException {
        return differences(connection, tables, Scope.ALL, false);
    }

    private static List<Difference> differences(
            Connection connection, TableNames tables, Scope scope, boolean needsOwner) throws SQLException {
        SchemaShape actual = SchemaShape.read(connection, tables);
        List<Difference> differences =
                new ArrayList<>(SchemaComparison.compare(tables, SchemaShape.expected(scope), actual));
        if (scope == Scope.ALL && !actual.functions().contains("schema_" + Migration.NEWEST_VERSION + "()")) {
            // The migration mends an older schema, and would fail on what somebody has added by hand.
            differences.replaceAll(each -> new Difference(
                    each.where(), each.what(), each.expected(), each.actual(), SchemaComparison.MIGRATE));
        }
        // The comparison of triggers needs a function and the tables.
        if (scope == Scope.ALL && differences.isEmpty()) {
            differences.addAll(Triggers.differences(connection, tables));
        }
        boolean hasSource = differences.stream().noneMatch(d -> d.where().equals(tables.qualified(TableNames.SOURCE)));
        String publication = "";
        if (scope == Scope.ALL && hasSource) {
            Optional<Source> source = Source.read(connection, tables);
            if (source.isPresent()) {
                publication = source.get().ownership().publication();
                differences.addAll(PublicationCheck.differences(connection, tables, publication));
            } else if (needsOwner) {
                differences.add(new Difference(
                        tables.qualified(TableNames.SOURCE),
                        "the row that names the owner",
                        "present",
                        Difference.ABSENT,
                        "run tailrace db migrate"));
            }
        }
        differences.addAll(ForeignPublications.findConflicts(connection, tables, publication));
        return List.copyOf(differences);
    }

    /** Returns warnings about the replication slot, each with its fix. Read-only. */
    public static List<String> notices(Connection connection, TableNames tables) throws SQLException {
        Optional<Source> source = Source.read(connection, tables);
        if (source.isEmpty()) {
            return List.of();
        }
        List<String> notices = new ArrayList<>(
                ExistingSlot.notices(connection, source.get().ownership().slot()));
        notices.addAll(ExistingSlot.standbyNotices(connection));
        return List.copyOf(notices);
    }

    /**
     * Returns a warning if unsigned messages are accepted and PUBLIC may write WAL messages, which is PostgreSQL's default.
     * Any role can then publish events and change commands as any user. Read-only.
     */
    public static Optional<String> messageNotice(Connection connection, TableNames tables) throws SQLException {
        return EmitPrivilegeCheck.notice(connection, tables);
    }

    /**
     * Returns the refusal for a migration that neither accepts nor refuses unsigned messages afterwards. It is empty unless
     * the installation accepts them only because it is older than the signatures. Read-only.
     */
    public static Optional<String> messageQuestion(Connection connection, TableNames tables) throws SQLException {
        return UnsignedMessages.question(connection, tables);
    }

    /**
     * Whether the installation has the opposite policy for unsigned messages. A database without a source row has no policy,
     * and nor has one with a {@link #messageQuestion}. Read-only.
     */
    public static boolean hasOtherMessagePolicy(Connection connection, TableNames tables, boolean accepts)
            throws SQLException {
        return UnsignedMessages.hasOtherPolicy(connection, tables, accepts);
    }

    /**
     * Makes the engine accept WAL messages that an application writes with {@code pg_logical_emit_message}, from any role
     * that may call it. The schema must be migrated.
     *
     * @return false if that choice was already stored
     */
    public static boolean acceptUnsignedMessages(Connection connection, TableNames tables) throws SQLException {
        return UnsignedMessages.accept(connection, tables);
    }

    /**
     * Makes the engine refuse WAL messages that Tailrace's functions did not write, if they commit after this call. Waits
     * up to three minutes for the transactions that are open. The schema must be migrated.
     *
     * @param connection as for {@link #migrate}
     * @param progress receives lines that name those transactions
     * @return false if they were already refused
     */
    public static boolean refuseUnsignedMessages(Connection connection, TableNames tables, Consumer<String> progress)
            throws SQLException {
        return UnsignedMessages.refuse(connection, tables, progress);
    }

    /** Reads the source row; empty until a migration has written it. The {@code source} table must exist. */
    public static Optional<Source> source(Connection connection, TableNames tables) throws SQLException {
        return Source.read(connection, tables);
    }
}
