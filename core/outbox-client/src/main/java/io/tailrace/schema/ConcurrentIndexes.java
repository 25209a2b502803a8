package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.SchemaShape.Element;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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

    private static final int SECONDS_PER_ATTEMPT = 3;

    private static final String LOCK =
            "SELECT WHERE pg_catalog.%s(pg_catalog.hashtextextended('tailrace rebuild keys ' || ?, 0))";

    /** @param definition a part of what {@code shape.sql} prints, which no other index of the table has */
    private record Index(String name, String table, String definition) {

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
            new Index("tailrace_delivery_lease", TableNames.DELIVERY, "claimed_until"),
            new Index("tailrace_command_id", "internal_command", "(id)"),
            new Index("tailrace_command_tenant_key", "internal_command", "dedup_key"));

    /** Returns a line for each index that it has built. Fails at once if another session is building. */
    List<String> build() throws SQLException {
        // A pooler prevents session locks.
        if (!SchemaJdbc.isDirect(connection)) {
            return buildMissing();
        }
        if (!SchemaJdbc.exists(connection, LOCK.formatted("pg_try_advisory_lock"), tables.schema())) {
            throw new SQLException(
                    "another migration is building an index of a large table. Fix: let it finish", LOCK_NOT_AVAILABLE);
        }
        try {
            return buildMissing();
        } finally {
            if (!connection.isClosed()) {
                SchemaJdbc.exists(connection, LOCK.formatted("pg_advisory_unlock"), tables.schema());
            }
        }
    }

    private List<String> buildMissing() throws SQLException {
        Map<Element, String> actual = SchemaShape.read(connection, tables).definitions();
        List<String> built = new ArrayList<>();
        for (Index index : INDEXES) {
            if (!"valid".equals(actual.get(index.expected()))) {
                withSetting(
                        "statement_timeout",
                        "0",
                        () -> withSetting("lock_timeout", waitSeconds() + "s", () -> replace(index)));
                built.add("built index " + index.name());
            }
        }
        return built;
    }

    private void replace(Index index) throws SQLException {
        String table =
                tables.qualified(index.table().equals(TableNames.DELIVERY) ? index.table() : tables.internalCommand());
        Element element = index.expected();
        progress.accept("building index %s; this reads all of %s and waits for open transactions"
                .formatted(index.name(), table));
        try {
            SchemaJdbc.run(connection, "DROP INDEX CONCURRENTLY IF EXISTS " + tables.qualified(index.name()));
            SchemaJdbc.run(
                    connection,
                    "CREATE %s CONCURRENTLY %s ON %s USING %s"
                            .formatted(element.kind(), index.name(), table, element.name()));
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
