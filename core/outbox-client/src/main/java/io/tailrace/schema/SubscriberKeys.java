package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** The primary keys that a subscriber of logical replication gives itself. See {@code R__subscribers.sql}. */
final class SubscriberKeys {

    /** Parameters: the outbox and the command table. */
    private static final String UNUSED_KEYS = """
            SELECT k.conrelid::regclass::text, quote_ident(k.conname) FROM pg_catalog.pg_constraint k
            WHERE k.contype = 'p' AND starts_with(k.conname, 'tailrace_subscriber_')
                AND coalesce(pg_catalog.pg_partition_root(k.conrelid), k.conrelid::regclass) IN (to_regclass(?), to_regclass(?))
                AND NOT EXISTS (SELECT FROM pg_catalog.pg_subscription_rel s WHERE s.srrelid = k.conrelid
                    OR s.srrelid IN (SELECT a.relid FROM pg_catalog.pg_partition_ancestors(k.conrelid) a))
            ORDER BY 1""";

    private static final String DROP_KEY = """
            ALTER TABLE %1$s DROP CONSTRAINT %2$s;
            DROP TRIGGER IF EXISTS zz_tailrace_twin ON %1$s;
            DROP TRIGGER IF EXISTS tailrace_twin ON %1$s""";

    private record Key(String table, String name) {}

    private SubscriberKeys() {}

    /** Drops the keys that no subscription needs any longer, each in a short transaction. Returns a line for each. */
    static List<String> dropUnused(Connection connection, TableNames tables, MigrationLock lock) throws SQLException {
        List<String> changes = new ArrayList<>();
        for (Key key : unusedKeys(connection, tables)) {
            lock.runWithRetries("dropping the subscriber's key of " + key.table(), () -> {
                if (unusedKeys(connection, tables).contains(key)) {
                    SchemaJdbc.run(connection, DROP_KEY.formatted(key.table(), key.name()));
                    changes.add("dropped the primary key that " + key.table() + " had as a subscriber");
                }
            });
        }
        return changes;
    }

    private static List<Key> unusedKeys(Connection connection, TableNames tables) throws SQLException {
        return SchemaJdbc.list(
                connection,
                UNUSED_KEYS,
                row -> new Key(row.getString(1), row.getString(2)),
                tables.qualified(tables.outbox()),
                tables.qualified(tables.internalCommand()));
    }
}
