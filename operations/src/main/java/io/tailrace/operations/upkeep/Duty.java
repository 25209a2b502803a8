package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.AdvisoryLocks;
import io.tailrace.postgres.Purpose;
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
final class Duty implements AutoCloseable {

    /** Added to the longest interval between passes to get the idle timeout. */
    private static final Duration MARGIN = Duration.ofMinutes(5);

    private final SourceConfig source;
    private final Duration silence;
    private @Nullable Connection held;

    /** @param silence the longest time between two uses of the session */
    Duty(SourceConfig source, Duration silence) {
        this.source = source;
        this.silence = silence.plus(MARGIN);
    }

    /** Returns the auto-commit connection that holds the lock, or empty if another instance holds it. */
    Optional<Connection> take() throws SQLException {
        if (isHeld()) {
            return Optional.ofNullable(held);
        }
        close();
        Connection connection = Sessions.of(source, Purpose.UPKEEP).open();
        try {
            if (lock(connection)) {
                held = connection;
                return Optional.of(connection);
            }
        } catch (SQLException failed) {
            connection.close();
            throw failed;
        }
        connection.close();
        return Optional.empty();
    }

    /** Whether the session that holds the lock is still alive. */
    boolean isHeld() {
        Connection connection = held;
        try {
            return connection != null && connection.isValid(5);
        } catch (SQLException gone) {
            return false;
        }
    }

    /** Releases the lock by closing the session. */
    @Override
    public void close() {
        Connection connection = held;
        held = null;
        if (connection != null) {
            try {
                connection.close();
            } catch (SQLException gone) {
                // The session has already ended, which released the lock.
                held = null;
            }
        }
    }

    private boolean lock(Connection connection) throws SQLException {
        AdvisoryLocks.expireAfter(connection, silence);
        return AdvisoryLocks.tryLock(
                connection, "tailrace upkeep of " + source.tables().schema());
    }
}
