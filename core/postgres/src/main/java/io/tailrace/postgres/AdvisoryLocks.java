package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Session-level PostgreSQL advisory locks that also work behind a transaction pooler.
 *
 * <p>Behind a pooler they are transaction locks held by a second connection. Both forms use the same keys,
 * so they exclude each other. The second connection's transaction has no
 * id and no snapshot, so it does not hold back vacuum.
 */
public final class AdvisoryLocks {

    private static final String RELEASE_LAST = "ROLLBACK TO tailrace_lock; RELEASE tailrace_lock";

    private AdvisoryLocks() {}

    /**
     * Makes the server release the locks once the session has been idle for the given time. Call it before the first
     * lock.
     */
    public static void expireAfter(Connection session, Duration idleTimeout) throws SQLException {
        Optional<PooledSession> pooled = PooledSession.of(session);
        if (pooled.isPresent()) {
            SessionSettings.run(
                    pooled.get().lockHolder(),
                    "SET LOCAL idle_in_transaction_session_timeout = " + idleTimeout.toMillis());
        } else {
            SessionSettings.run(session, "SET idle_session_timeout = " + idleTimeout.toMillis());
        }
    }

    /** Takes a lock unless another session has it. */
    public static boolean tryLock(Connection session, String name) throws SQLException {
        Optional<PooledSession> pooled = PooledSession.of(session);
        if (pooled.isEmpty()) {
            return call(session, "pg_try_advisory_lock", name);
        }
        Connection holder = pooled.get().lockHolder();
        SessionSettings.run(holder, "SAVEPOINT tailrace_lock");
        boolean acquired = call(holder, "pg_try_advisory_xact_lock", name);
        // A query keeps its snapshot until the next statement. SET takes none.
        SessionSettings.run(holder, acquired ? "SET LOCAL lock_timeout = 0" : RELEASE_LAST);
        return acquired;
    }

    /** Releases a lock, which must be the one taken last. */
    public static void unlock(Connection session, String name) throws SQLException {
        Optional<PooledSession> pooled = PooledSession.of(session);
        if (pooled.isPresent()) {
            SessionSettings.run(pooled.get().lockHolder(), RELEASE_LAST);
        } else {
            call(session, "pg_advisory_unlock", name);
        }
    }

    private static boolean call(Connection connection, String function, String name) throws SQLException {
        return Sql.isTrue(connection, "SELECT " + function + "(hashtextextended(?, 0))", name);
    }
}
