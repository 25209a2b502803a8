package io.tailrace.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs migration steps under an advisory lock, with lock timeouts and retries that keep live tables available.
 *
 * <p>DDL waits for every open transaction that has used the table, and later inserts and claims queue behind the DDL. A
 * step therefore waits briefly, backs off so that the queue drains, and retries. Attempts are counted, so no clock is
 * needed.
 */
final class BusyTables {

    /** About three minutes: each attempt waits two seconds and backs off for one. */
    static final int TRIES = 60;

    private static final int TOLD_EVERY = 10;

    private static final String WAIT = "SET LOCAL lock_timeout = '2s'";

    private static final String LET_PASS = "SELECT pg_catalog.pg_sleep(1)";

    /** lock_not_available and deadlock_detected. Both roll the step back completely. */
    private static final Set<String> IN_USE = Set.of("55P03", "40P01");

    /** Lists sessions with granted locks on the schema's tables. Omits their queries, which may contain payloads. */
    private static final String HOLDERS = """
            SELECT format('pid %s (%s, %s) has %s on %s%s', h.pid, h.usename,
                coalesce(nullif(h.application_name, ''), 'without a name'), h.modes, h.tables,
                ', in a transaction open for ' || extract(epoch FROM clock_timestamp() - h.xact_start)::int || ' s')
            FROM (SELECT a.pid, a.usename, a.application_name, a.xact_start,
                    string_agg(DISTINCT l.mode, ', ') AS modes, string_agg(DISTINCT c.relname::text, ', ') AS tables
                FROM pg_catalog.pg_locks l
                JOIN pg_catalog.pg_class c ON c.oid = l.relation AND c.relkind IN ('r', 'p')
                JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
                JOIN pg_catalog.pg_stat_activity a ON a.pid = l.pid
                WHERE l.granted AND n.nspname = ? AND l.pid <> pg_catalog.pg_backend_pid()
                    AND l.database = (SELECT d.oid FROM pg_catalog.pg_database d WHERE d.datname = current_database())
                GROUP BY a.pid, a.usename, a.application_name, a.xact_start) h
            ORDER BY h.xact_start LIMIT 3""";

    /** The lock key includes the schema, so that different schemas can be migrated concurrently. */
    private static final String LOCK = "SELECT pg_catalog.%s(pg_catalog.hashtextextended('tailrace migrate ' || ?, 0))";

    /** Lists other migrations, and the open transactions in any database that delay the creation of a slot. */
    private static final String OPEN = """
            SELECT who FROM (
                SELECT format('pid %s (%s, %s) %s', a.pid, a.usename, coalesce(nullif(a.application_name, ''), 'without a name'),
                    CASE WHEN l.pid IS NULL THEN 'has a transaction open in ' || a.datname ELSE 'runs another migration' END) AS who,
                    CASE WHEN l.pid IS NULL THEN age(a.backend_xid) END AS age
                FROM pg_catalog.pg_stat_activity a
                LEFT JOIN pg_catalog.pg_locks l ON l.pid = a.pid AND l.locktype = 'advisory' AND l.granted AND a.datname = current_database()
                    AND l.classid::bigint << 32 | l.objid::bigint = hashtextextended('tailrace migrate ' || ?, 0)
                WHERE (a.backend_xid IS NOT NULL OR l.pid IS NOT NULL) AND a.pid <> pg_catalog.pg_backend_pid()
                UNION ALL
                SELECT format('prepared transaction %L is open in %s', gid, database), age(transaction) FROM pg_catalog.pg_prepared_xacts) o
            ORDER BY age DESC NULLS FIRST LIMIT 5""";

    private final Connection connection;
    private final String schema;
    private final int tries;
    private final Consumer<String> progress;

    /** @param progress receives lines that name the blocking sessions */
    BusyTables(Connection connection, String schema, int tries, Consumer<String> progress) {
        this.connection = connection;
        this.schema = schema;
        this.tries = tries;
        this.progress = progress;
    }

    /**
     * Runs DDL in one transaction under the migration lock, and retries while its tables are locked.
     *
     * @param what a description for messages
     * @throws SQLException with SQLSTATE 55P03 or 40P01, naming the blocking sessions, if all attempts fail
     */
    void change(String what, Jdbc.Work work) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                Jdbc.transaction(connection, () -> {
                    Jdbc.run(connection, WAIT);
                    lock("pg_advisory_xact_lock");
                    work.run();
                });
                return;
            } catch (SQLException failed) {
                if (!IN_USE.contains(failed.getSQLState())) {
                    throw failed;
                }
                String holders = holders();
                if (attempt == tries) {
                    throw new SQLException(
                            ("%s: the tables were in use during all %d attempts, so this step was rolled back: %s. Fix: retry under "
                                            + "lower load, or first stop the executors and end other open transactions; earlier steps remain applied")
                                    .formatted(what, tries, holders),
                            failed.getSQLState(),
                            failed);
                }
                if (attempt % TOLD_EVERY == 1) {
                    progress.accept(
                            "%s is waiting for a lock, attempt %d of %d: %s".formatted(what, attempt, tries, holders));
                }
                Jdbc.list(connection, LET_PASS, row -> true);
            }
        }
    }

    /**
     * Runs a step that blocks no application, in one transaction under the migration lock. The lock timeout is one
     * second per allowed attempt.
     *
     * @throws SQLException with SQLSTATE 55P03, naming the blocking sessions
     */
    void waiting(String what, Jdbc.Work work) throws SQLException {
        try {
            Jdbc.transaction(connection, () -> {
                Jdbc.run(connection, "SET LOCAL lock_timeout = '" + tries + "s'");
                lock("pg_advisory_xact_lock");
                work.run();
            });
        } catch (SQLException failed) {
            if (!"55P03".equals(failed.getSQLState())) {
                throw failed;
            }
            throw new SQLException(
                    "%s waited %d s for other sessions: %s. Fix: let them finish, or end them with SELECT pg_terminate_backend(pid) or ROLLBACK PREPARED; then migrate again"
                            .formatted(what, tries, all()),
                    failed.getSQLState(),
                    failed);
        }
    }

    /** Holds the migration lock across all steps. A pooler prevents session locks, so migrations may interleave there. */
    void alone(Jdbc.Work work) throws SQLException {
        if (!Jdbc.isDirect(connection)) {
            work.run();
            return;
        }
        waiting("the migration", () -> lock("pg_advisory_lock"));
        try {
            work.run();
        } finally {
            lock("pg_advisory_unlock");
        }
    }

    private void lock(String function) throws SQLException {
        Jdbc.list(connection, LOCK.formatted(function), row -> true, schema);
    }

    private String holders() throws SQLException {
        List<String> holders = sessions(HOLDERS);
        return holders.isEmpty() ? all() : String.join("; ", holders);
    }

    /** A timeout does not identify the lock, and a session can lock a table without having a transaction id. */
    private String all() throws SQLException {
        List<String> sessions = new ArrayList<>(sessions(OPEN));
        sessions.addAll(sessions(HOLDERS));
        return sessions.isEmpty() ? "the blocking sessions have since ended" : String.join("; ", sessions);
    }

    private List<String> sessions(String query) throws SQLException {
        return Jdbc.list(connection, query, row -> row.getString(1), schema);
    }
}
