package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.SchemaShape.Element;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Builds the indexes of version 25 while their tables are in use, once one of its files has refused a large table. The
 * files then adopt these indexes, and drop the former ones. A call after a crash replaces a half-built index.
 *
 * <p>Needs a connection in autocommit mode that does not hold the migration's lock. A session that waits for that lock
 * has a snapshot, for which a concurrent build would wait in turn.
 *
 * @param maxAttempts as for {@link MigrationLock}; the build waits as long for an open transaction as a step does
 */
record ConcurrentIndexes(Connection connection, TableNames tables, int maxAttempts, Consumer<String> progress) {

    /** The SQLSTATE with which a file refuses to lock a large table. */
    static final String TABLE_TOO_LARGE = "TR025";

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    private static final String QUERY_CANCELED = "57014";

    private static final int SECONDS_PER_ATTEMPT = 3;

    private static final String LOCK =
            "SELECT WHERE pg_catalog.%s(pg_catalog.hashtextextended('tailrace rebuild keys ' || ?, 0))";

    private static final String IS_BUILDING = """
            SELECT FROM pg_catalog.pg_stat_progress_create_index
            WHERE datname = pg_catalog.current_database() AND relid = pg_catalog.to_regclass(?)""";

    /**
     * @param name the name that the index has after the migration
     * @param buildName its name until then
     * @param definition a part of what {@code shape.sql} prints, which no other index of the table has
     */
    private record Index(String name, String buildName, String table, String definition) {

        Element expected() {
            return SchemaShape.expected(Scope.ALL).definitions().keySet().stream()
                    .filter(element -> element.relation().equals(table)
                            && element.kind().endsWith("index")
                            && element.name().contains(definition))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** The index on {@code dedup_key} gets its final name from the file, because the former index may still have it. */
    private static final List<Index> INDEXES = List.of(
            new Index("tailrace_delivery_lease", "tailrace_delivery_lease", TableNames.DELIVERY, "claimed_until"),
            new Index("tailrace_command_id", "tailrace_command_id", "internal_command", "(id)"),
            new Index("tailrace_command_dedup_key", "tailrace_command_tenant_key", "internal_command", "dedup_key"));

    private interface Builder {
        void build(Index index) throws SQLException;
    }

    /** Returns a line for each index that it has built. Fails at once if another session is building. */
    List<String> build() throws SQLException {
        if (!SchemaJdbc.isDirect(connection)) {
            return buildMissing(this::buildBehindPooler);
        }
        if (!SchemaJdbc.exists(connection, LOCK.formatted("pg_try_advisory_lock"), tables.schema())) {
            throw anotherIsBuilding();
        }
        try {
            return buildMissing(this::buildInOwnSession);
        } finally {
            if (!connection.isClosed()) {
                SchemaJdbc.exists(connection, LOCK.formatted("pg_advisory_unlock"), tables.schema());
            }
        }
    }

    private List<String> buildMissing(Builder builder) throws SQLException {
        List<String> built = new ArrayList<>();
        for (Index index : INDEXES) {
            // A migration behind a pooler holds no lock. Its half-built index must not be taken for a leftover.
            if (SchemaJdbc.exists(connection, IS_BUILDING, tableOf(index))) {
                throw anotherIsBuilding();
            }
            if (!"valid"
                    .equals(SchemaShape.read(connection, tables).definitions().get(index.expected()))) {
                progress.accept("building index %s; this reads all of %s and waits for open transactions"
                        .formatted(index.name(), tableOf(index)));
                builder.build(index);
                built.add("built index " + index.name());
            }
        }
        return built;
    }

    private static SQLException anotherIsBuilding() {
        return new SQLException(
                "another migration is building an index of a large table. Fix: let it finish", LOCK_NOT_AVAILABLE);
    }

    private void buildInOwnSession(Index index) throws SQLException {
        try {
            withSetting(
                    "statement_timeout",
                    "0",
                    () -> withSetting("lock_timeout", waitSeconds() + "s", () -> replace(connection, index)));
        } catch (SQLException e) {
            if (!LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
                throw e;
            }
            throw new SQLException(
                    ("building index %s waited %d s for an older transaction of this database, such as a backup. Fix: let it finish,"
                                    + " or find it by xact_start in pg_stat_activity and end it; then migrate again")
                            .formatted(index.name(), waitSeconds()),
                    e.getSQLState(),
                    e);
        }
    }

    /** Other clients share the session, so the role's own timeouts stay in force. */
    private void buildBehindPooler(Index index) throws SQLException {
        try {
            // Tailrace's wrapper for poolers would put each statement into a transaction.
            replace(connection.unwrap(Connection.class), index);
        } catch (SQLException e) {
            if (!LOCK_NOT_AVAILABLE.equals(e.getSQLState()) && !QUERY_CANCELED.equals(e.getSQLState())) {
                throw e;
            }
            throw new SQLException(
                    ("building index %s was cancelled (%s), and a migration cannot lift timeouts behind a pooler. Fix: migrate"
                                    + " again over a direct connection, or as a role without statement_timeout and lock_timeout")
                            .formatted(index.name(), e.getMessage()),
                    e.getSQLState(),
                    e);
        }
    }

    private void replace(Connection session, Index index) throws SQLException {
        Element element = index.expected();
        SchemaJdbc.run(session, "DROP INDEX CONCURRENTLY IF EXISTS " + tables.qualified(index.buildName()));
        SchemaJdbc.run(
                session,
                "CREATE %s CONCURRENTLY %s ON %s USING %s"
                        .formatted(element.kind(), index.buildName(), tableOf(index), element.name()));
    }

    private String tableOf(Index index) {
        return tables.qualified(index.table().equals(TableNames.DELIVERY) ? index.table() : tables.internalCommand());
    }

    private int waitSeconds() {
        return maxAttempts * SECONDS_PER_ATTEMPT;
    }

    /** A concurrent build cannot run in a transaction, so the setting is changed for the session. */
    private void withSetting(String setting, String value, SchemaJdbc.SqlAction work) throws SQLException {
        String before = SchemaJdbc.first(connection, "SHOW " + setting, row -> row.getString(1))
                .orElse("0");
        SchemaJdbc.run(connection, "SET " + setting + " = " + SqlTemplate.literal(value));
        try {
            work.run();
        } finally {
            if (!connection.isClosed()) {
                SchemaJdbc.run(connection, "SET " + setting + " = " + SqlTemplate.literal(before));
            }
        }
    }
}
