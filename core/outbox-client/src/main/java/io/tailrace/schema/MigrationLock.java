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
final class MigrationLock {

    /** About three minutes: each attempt waits two seconds and backs off for one. */
    static final int MAX_ATTEMPTS = 60;

    private static final int ATTEMPTS_PER_REPORT = 10;

    private static final String SET_LOCK_TIMEOUT = "SET LOCAL lock_timeout = '2s'";

    private static final String BACK_OFF = "SELECT pg_catalog.pg_sleep(1)";

    /** lock_not_available and deadlock_detected. Both roll the step back completely. */
    private static final Set<String> LOCK_FAILURES = Set.of("55P03", "40P01");

    /** Lists sessions with granted locks on the schema's tables. Omits their queries, which may contain payloads. */
    private static final String LOCK_HOLDERS = """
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
    private static final String OPEN_TRANSACTIONS = """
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
    private final int maxAttempts;
    private final Consumer<String> progress;

    /** @param progress receives lines that name the blocking sessions */
    MigrationLock(Connection connection, String schema, int maxAttempts, Consumer<String> progress) {
        this.connection = connection;
        this.schema = schema;
        this.maxAttempts = maxAttempts;
        this.progress = progress;
    }

    /**
     * Runs DDL in one transaction under the migration lock, and retries while its tables are locked.
     *
     * @param step a description for messages
     * @throws SQLException with SQLSTATE 55P03 or 40P01, naming the blocking sessions, if all attempts fail
     */
    void runWithRetries(String step, SchemaJdbc.SqlAction work) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                SchemaJdbc.inTransaction(connection, () -> {
                    SchemaJdbc.run(connection, SET_LOCK_TIMEOUT);
                    callLockFunction("pg_advisory_xact_lock");
                    work.run();
                });
                return;
            } catch (SQLException e) {
                if (!LOCK_FAILURES.contains(e.getSQLState())) {
                    throw e;
                }
                String holders = describeLockHolders();
                if (attempt == maxAttempts) {
                    throw new SQLException(
                            ("%s: the tables were in use during all %d attempts, so this step was rolled back: %s. Fix: retry under "
                                            + "lower load, or first stop the executors and end other open transactions; earlier steps remain applied")
                                    .formatted(step, maxAttempts, holders),
                            e.getSQLState(),
                            e);
                }
                if (attempt % ATTEMPTS_PER_REPORT == 1) {
                    progress.accept("%s is waiting for a lock, attempt %d of %d: %s"
                            .formatted(step, attempt, maxAttempts, holders));
                }
                SchemaJdbc.list(connection, BACK_OFF, _ -> true);
            }
        }
    }

    /**
     * Runs a step that blocks no application, in one transaction under the migration lock. The lock timeout is one
     * second per allowed attempt.
     *
     * @throws SQLException with SQLSTATE 55P03, naming the blocking sessions
     */
    void runWithTimeout(String step, SchemaJdbc.SqlAction work) throws SQLException {
        try {
            SchemaJdbc.inTransaction(connection, () -> {
                SchemaJdbc.run(connection, "SET LOCAL lock_timeout = '" + maxAttempts + "s'");
                callLockFunction("pg_advisory_xact_lock");
                work.run();
            });
        } catch (SQLException e) {
            if (!"55P03".equals(e.getSQLState())) {
                throw e;
            }
            throw new SQLException(
                    "%s waited %d s for other sessions to release their locks: %s. Fix: let them finish, or end them with SELECT pg_terminate_backend(pid) or ROLLBACK PREPARED; then migrate again"
                            .formatted(step, maxAttempts, describeAllBlockers()),
                    e.getSQLState(),
                    e);
        }
    }

    /** Holds the migration lock across all steps. A pooler prevents session locks, so migrations may interleave there. */
    void runExclusively(SchemaJdbc.SqlAction work) throws SQLException {
        if (!SchemaJdbc.isDirect(connection)) {
            work.run();
            return;
        }
        runWithTimeout("the migration", () -> callLockFunction("pg_advisory_lock"));
        try {
            work.run();
        } finally {
            callLockFunction("pg_advisory_unlock");
        }
    }

    private void callLockFunction(String function) throws SQLException {
        SchemaJdbc.list(connection, LOCK.formatted(function), _ -> true, schema);
    }

    private String describeLockHolders() throws SQLException {
        List<String> holders = querySessions(LOCK_HOLDERS);
        return holders.isEmpty() ? describeAllBlockers() : String.join("; ", holders);
    }

    /** A timeout does not identify the lock, and a session can lock a table without having a transaction id. */
    private String describeAllBlockers() throws SQLException {
        List<String> sessions = new ArrayList<>(querySessions(OPEN_TRANSACTIONS));
        sessions.addAll(querySessions(LOCK_HOLDERS));
        return sessions.isEmpty() ? "the blocking sessions have since ended" : String.join("; ", sessions);
    }

    private List<String> querySessions(String query) throws SQLException {
        return SchemaJdbc.list(connection, query, row -> row.getString(1), schema);
    }
}
