package io.tailrace.postgres;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Finds the publications whose PostgreSQL subscribers an update or delete in Tailrace's tables can stop. A subscriber
 * needs a key, which it adds when it gets a signal; see {@code R__subscribers.sql}. Reads catalogs only. Stateless.
 */
public final class SubscriberCheck {

    /** Parameters: the outbox twice, the command table and the table of signals. */
    private static final String UNSIGNALLED = """
            WITH captured AS (
                SELECT c.oid, format('%s.%I', c.relnamespace::regnamespace, c.relname) AS name,
                    c.oid || ARRAY(SELECT a.relid::oid FROM pg_catalog.pg_partition_ancestors(c.oid) a) AS lineage,
                    EXISTS (SELECT FROM pg_catalog.pg_trigger g
                        WHERE g.tgrelid = c.oid AND g.tgname = 'tailrace_signal' AND g.tgenabled IN ('O', 'A')) AS signals
                FROM pg_catalog.pg_class c
                WHERE c.relreplident = 'f' AND c.oid IN (SELECT t.relid FROM pg_catalog.pg_partition_tree(to_regclass(?)) t
                    UNION VALUES (to_regclass(?)), (to_regclass(?)))
            ), publication AS (
                SELECT p.pubname, ARRAY(SELECT t.relid FROM pg_catalog.pg_get_publication_tables(p.pubname::text) t) AS tables
                FROM pg_catalog.pg_publication p WHERE p.pubupdate OR p.pubdelete
            )
            SELECT quote_ident(p.pubname), has_signals, min(c.name)
            FROM publication p JOIN captured c ON c.lineage && p.tables,
                LATERAL (SELECT to_regclass(?)::oid = ANY (p.tables) AS has_signals) s
            WHERE NOT (has_signals AND c.signals) GROUP BY 1, 2 ORDER BY 1""";

    private SubscriberCheck() {}

    /** Returns a warning, with its fix, for each publication whose subscribers would get a change without a signal. */
    public static List<String> notices(Connection connection, TableNames tables) throws SQLException {
        String outbox = tables.qualified(tables.outbox());
        String signals = tables.qualified("subscriber_signal");
        return Sql.list(
                connection,
                UNSIGNALLED,
                row -> {
                    String fix = row.getBoolean(2)
                            ? "that table lacks the trigger tailrace_signal. Run tailrace db migrate"
                            : "run ALTER PUBLICATION %s ADD TABLE %s, and refresh the subscription"
                                    .formatted(row.getString(1), signals);
                    return ("a PostgreSQL subscriber of publication %s can stop for all its tables at the next update or delete in %s,"
                                    + " unless its copy has a primary key. Other readers, such as Debezium, are not affected. Fix: %s")
                            .formatted(row.getString(1), row.getString(3), fix);
                },
                outbox,
                outbox,
                tables.qualified(tables.internalCommand()),
                signals);
    }
}
