package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.AdvisoryLocks;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A session advisory lock that selects the one instance that runs upkeep for a source.
 *
 * <p>All work uses the session that holds the lock, so a former holder cannot continue. A transaction lock would let
 * instances alternate. The server ends the session of a stalled holder after an idle timeout. Not thread-safe.
 */
final class UpkeepLock implements AutoCloseable {

    /** Added to the longest interval between passes to get the idle timeout. */
    private static final Duration MARGIN = Duration.ofMinutes(5);

    private final SourceConfig source;
    private final Duration maxIdle;
    private @Nullable Connection session;

    /** @param maxIdle the longest time between two uses of the session */
    UpkeepLock(SourceConfig source, Duration maxIdle) {
        this.source = source;
        this.maxIdle = maxIdle.plus(MARGIN);
    }

    /** Returns the auto-commit connection that holds the lock, or empty if another instance holds it. */
    Optional<Connection> tryAcquire() throws SQLException {
        if (isHeld()) {
            return Optional.ofNullable(session);
        }
        close();
        Connection connection = Sessions.of(source, SessionPurpose.UPKEEP).openMigrated();
        try {
            if (tryLock(connection)) {
                session = connection;
                return Optional.of(connection);
            }
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
        connection.close();
        return Optional.empty();
    }

    /** Whether the session that holds the lock is still alive. */
    boolean isHeld() {
        Connection connection = session;
        try {
            return connection != null && connection.isValid(5);
        } catch (SQLException _) {
            return false;
        }
    }

    /** Releases the lock by closing the session. */
    @Override
    public void close() {
        Connection connection = session;
        session = null;
        if (connection != null) {
            try {
                connection.close();
            } catch (SQLException _) {
                // The session has already ended, which released the lock.
                session = null;
            }
        }
    }

    private boolean tryLock(Connection connection) throws SQLException {
        AdvisoryLocks.expireAfter(connection, maxIdle);
        return AdvisoryLocks.tryLock(
                connection, "tailrace upkeep of " + source.tables().schema());
    }
}
