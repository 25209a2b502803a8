package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Sha256;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Installs or upgrades the schema as part of an application's start or of its own migrations. Not thread-safe, but any
 * number of instances may run on one database at once.
 *
 * <p>It differs from {@link Schema#migrate} once the schema is installed. A current schema is only read. A lost slot or
 * an altered table is no reason to fail, because the application must still be able to restart. The index of a large
 * table is left to {@code tailrace db migrate}, because a start must not wait for such a build.
 */
public final class SchemaUpdate {

    private static final System.Logger LOG = System.getLogger(SchemaUpdate.class.getName());

    private final Namespace namespace;
    private final Map<String, RoleGrant> grants = new LinkedHashMap<>();
    private @Nullable String source;
    private TableNames tables = TableNames.DEFAULT;
    private Scope scope = Scope.ALL;
    private boolean withSlot = true;

    /** Zero if unknown. The engine then stores the limit at its first start. */
    private int maxMessageBytes;

    private SchemaUpdate(Namespace namespace) {
        this.namespace = namespace;
    }

    /** Starts from the default tables, and a source that is named after its database. */
    public static SchemaUpdate of(String namespace) {
        return new SchemaUpdate(new Namespace(namespace));
    }

    /** Takes the names from a configuration with one source. */
    public static SchemaUpdate of(TailraceConfig config) {
        SchemaUpdate update = new SchemaUpdate(config.namespace());
        update.maxMessageBytes = config.topics().maxMessageBytes();
        return update.source(config.source().name()).tables(config.source().tables());
    }

    /** Returns a text that changes whenever a release changes the schema. */
    public static String fingerprint() {
        return Sha256.hex(Migration.ALL.stream().map(Migration::checksum).collect(Collectors.joining()));
    }

    /** Whether the database has all functions of this release. Reads only catalogs, so any role may ask. */
    public static boolean hasFunctions(Connection connection, TableNames tables, Scope scope) throws SQLException {
        List<String> names = SchemaJdbc.list(
                connection,
                "SELECT proname FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace n ON n.oid = pronamespace WHERE nspname = ?",
                row -> row.getString(1),
                tables.schema());
        return SchemaShape.expected(scope).functions().stream()
                .allMatch(signature -> names.contains(signature.substring(0, signature.indexOf('('))));
    }

    /** Sets the engine's {@code source.name}, which is part of the slot's name. */
    public SchemaUpdate source(String name) {
        source = Objects.requireNonNull(name);
        return this;
    }

    public SchemaUpdate tables(TableNames names) {
        tables = Objects.requireNonNull(names);
        return this;
    }

    public SchemaUpdate scope(Scope part) {
        scope = Objects.requireNonNull(part);
        return this;
    }

    /** Creates neither publication nor slot. No row is delivered until a later migration adds them. */
    public SchemaUpdate withoutSlot() {
        withSlot = false;
        return this;
    }

    /** Lets a role publish and schedule. The last grant to a role counts. */
    public SchemaUpdate grantInsertTo(String role) {
        return grant(role, RoleGrant.Kind.WRITER);
    }

    /** Lets a role publish, schedule and use the inbox. */
    public SchemaUpdate grantTo(String role) {
        return grant(role, RoleGrant.Kind.APPLICATION);
    }

    /** Lets a role also run an executor, for which it may read and change all rows. */
    public SchemaUpdate grantExecutorTo(String role) {
        return grant(role, RoleGrant.Kind.EXECUTOR);
    }

    private SchemaUpdate grant(String role, RoleGrant.Kind kind) {
        grants.put(role, new RoleGrant(role, kind));
        return this;
    }

    /**
     * Migrates in transactions of its own, and logs the changes.
     *
     * @param connection without an open transaction, which would be committed; it stays open and keeps its commit mode
     * @throws StartRefused if a server setting or privilege is missing, the tables belong to another namespace, a
     *     large table needs a new index, or an installation from before signed messages must first choose whether
     *     to accept unsigned ones
     */
    public MigrationReport run(Connection connection) throws SQLException {
        boolean autoCommit = connection.getAutoCommit();
        int networkTimeout = connection.getNetworkTimeout();
        connection.setAutoCommit(true);
        // A pool's socket timeout suits requests, but a step may wait a minute for another instance.
        connection.setNetworkTimeout(Runnable::run, 0);
        try {
            MigrationReport report = update(connection);
            report.done().forEach(line -> LOG.log(System.Logger.Level.INFO, "Tailrace's schema: " + line));
            report.notes().forEach(SchemaUpdate::warn);
            return report;
        } catch (SQLException e) {
            if (ConcurrentIndexes.TABLE_TOO_LARGE.equals(e.getSQLState())) {
                // Without the severity, and the line of the SQL file.
                throw new StartRefused(String.valueOf(e.getMessage()).replaceFirst("(?s)\\S+ ([^\\n]*).*", "$1"));
            }
            if (!"42501".equals(e.getSQLState())) {
                throw e;
            }
            throw new StartRefused(
                    "role %s may not migrate schema %s (%s). Fix: migrate as the role that owns Tailrace's tables, or as a member of it"
                            .formatted(connection.getMetaData().getUserName(), tables.schema(), e.getMessage()));
        } finally {
            if (!connection.isClosed()) {
                connection.setNetworkTimeout(Runnable::run, networkTimeout);
                connection.setAutoCommit(autoCommit);
            }
        }
    }

    private MigrationReport update(Connection connection) throws SQLException {
        List<String> problems = new ArrayList<>();
        for (String role : grants.keySet()) {
            if (!SchemaJdbc.exists(connection, "SELECT FROM pg_catalog.pg_roles WHERE rolname = ?", role)) {
                problems.add(
                        "role %1$s cannot be granted anything, because it does not exist; run CREATE ROLE %1$s LOGIN"
                                .formatted(TableNames.quoted(role)));
            }
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        Ownership ownership = Ownership.of(namespace, source == null ? connection.getCatalog() : source);
        if (scope == Scope.ALL) {
            // Also if no file is missing, because db migrate can fail between its last file and the answer.
            UnsignedMessages.question(connection, tables).ifPresent(question -> {
                throw new StartRefused(question);
            });
        }
        MigrationReport report = new Migrator(
                        connection, tables, scope, ownership, MigrationLock.MAX_ATTEMPTS, SchemaUpdate::warn)
                .update(List.copyOf(grants.values()), withSlot);
        if (report.changed() && scope == Scope.ALL) {
            SchemaJdbc.inTransaction(connection, () -> Schema.presetRecordLimit(connection, tables, maxMessageBytes));
        }
        return report;
    }

    private static void warn(String line) {
        LOG.log(System.Logger.Level.WARNING, "Tailrace's schema: " + line);
    }
}
