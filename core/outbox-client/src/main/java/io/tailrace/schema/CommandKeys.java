package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.SchemaShape.Element;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The two unique keys of the command table, and their rebuild in an upgraded installation. That is the first
 * part of {@link LeanTables}. See {@code V014__command_keys.sql}.
 */
final class CommandKeys {

    private static final String TABLE = "internal_command";

    private static final String PENDING = " WHERE ((status = 'PENDING'::text) AND (dedup_key IS NOT NULL))";

    private static final String LOCK =
            "SELECT WHERE pg_catalog.%s(pg_catalog.hashtextextended('tailrace rebuild keys ' || ?, 0))";

    /** @param definition as {@code shape.sql} prints it */
    private record Key(String index, String definition, Element former) {}

    private static final List<Key> KEYS = List.of(
            new Key(
                    "tailrace_command_id",
                    "btree (id)",
                    new Element(TABLE, "constraint", "EXCLUDE USING hash (id WITH =)")),
            new Key(
                    "tailrace_command_dedup_key",
                    "btree (sha256(decode(replace(dedup_key, chr(92), repeat(chr(92), 2)), 'escape'::text)))" + PENDING,
                    new Element(TABLE, "unique index", "btree (md5(dedup_key))" + PENDING)));

    private CommandKeys() {}

    /** Returns the definitions with each former key in place of its successor, which may be half built. */
    static Map<Element, String> asRebuilt(Map<Element, String> actual) {
        Map<Element, String> rebuilt = new TreeMap<>(actual);
        for (Key key : KEYS) {
            String former = rebuilt.remove(key.former());
            if (former != null) {
                rebuilt.put(current(key), former.equals("invalid") ? former : "valid");
            }
        }
        return rebuilt;
    }

    /**
     * Builds the new keys beside the former ones while the table is in use, then drops the former ones. After a crash
     * the former keys still hold, and the next call replaces a half-built index.
     */
    static void rebuild(Connection connection, TableNames tables, Consumer<String> progress) throws SQLException {
        if (!hasFormerKey(SchemaShape.read(connection, tables))) {
            return;
        }
        MigrationLock lock = new MigrationLock(connection, tables.schema(), MigrationLock.MAX_ATTEMPTS, progress);
        runAlone(connection, tables, () -> {
            for (Key key : KEYS) {
                if (!"valid"
                        .equals(SchemaShape.read(connection, tables)
                                .definitions()
                                .get(current(key)))) {
                    progress.accept("building index %s; this reads all commands and waits for open transactions"
                            .formatted(key.index()));
                    build(connection, tables, key);
                }
            }
            lock.runWithRetries(
                    "dropping the former keys",
                    () -> SchemaJdbc.run(connection, SqlTemplate.of(tables).fillResource("drop_former_keys.sql")));
        });
    }

    /**
     * Keeps other rebuilds out, without waiting and without the migration's lock. A session that waits for a lock has a
     * snapshot, for which a concurrent build waits in turn. A pooler prevents session locks.
     */
    private static void runAlone(Connection connection, TableNames tables, SchemaJdbc.SqlAction work)
            throws SQLException {
        if (!SchemaJdbc.isDirect(connection)) {
            work.run();
            return;
        }
        if (!SchemaJdbc.exists(connection, LOCK.formatted("pg_try_advisory_lock"), tables.schema())) {
            throw new SQLException(
                    "another session is already rebuilding the keys of the command table. Fix: let it finish", "55P03");
        }
        try {
            work.run();
        } finally {
            if (!connection.isClosed()) {
                SchemaJdbc.exists(connection, LOCK.formatted("pg_advisory_unlock"), tables.schema());
            }
        }
    }

    /** A concurrent build cannot run in a transaction, so the timeout is lifted for the session. */
    private static void build(Connection connection, TableNames tables, Key key) throws SQLException {
        String timeout = SchemaJdbc.first(connection, "SHOW statement_timeout", row -> row.getString(1))
                .orElse("0");
        SchemaJdbc.run(connection, "SET statement_timeout = 0");
        try {
            SchemaJdbc.run(connection, "DROP INDEX CONCURRENTLY IF EXISTS " + tables.qualified(key.index()));
            SchemaJdbc.run(
                    connection,
                    "CREATE UNIQUE INDEX CONCURRENTLY %s ON %s USING %s"
                            .formatted(key.index(), tables.qualified(tables.internalCommand()), key.definition()));
        } finally {
            if (!connection.isClosed()) {
                SchemaJdbc.run(connection, "SET statement_timeout = " + SqlTemplate.literal(timeout));
            }
        }
    }

    static boolean hasFormerKey(SchemaShape shape) {
        return KEYS.stream().map(Key::former).anyMatch(shape.definitions()::containsKey);
    }

    private static Element current(Key key) {
        return new Element(TABLE, "unique index", key.definition());
    }
}
