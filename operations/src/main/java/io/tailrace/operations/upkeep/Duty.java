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
 * The right to keep a source up: a session advisory lock of its database. The work is done in the session that holds the lock, so who has
 * lost the one cannot do the other. A holder that stands still loses the session when it has said nothing for longer than it ever does.
 * Used by one thread.
 */
final class Duty implements AutoCloseable {

    /** Beyond the longest silence between two passes. */
    private static final Duration MARGIN = Duration.ofMinutes(5);

    private final SourceConfig source;
    private final Duration silence;
    private @Nullable Connection held;

    /** @param silence the longest time between two uses */
    Duty(SourceConfig source, Duration silence) {
        this.source = source;
        this.silence = silence.plus(MARGIN);
    }

    /** The session that holds the lock, which commits by itself; empty while another instance has it. */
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

    /** Whether the session is still there, and with it the lock. */
    boolean isHeld() {
        Connection connection = held;
        try {
            return connection != null && connection.isValid(5);
        } catch (SQLException gone) {
            return false;
        }
    }

    /** Gives it back, in whatever state the session is. */
    @Override
    public void close() {
        Connection connection = held;
        held = null;
        if (connection != null) {
            try {
                connection.close();
            } catch (SQLException gone) {
                // It was lost already: then so is the lock.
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
