package io.tailrace.operations.upkeep;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.AdvisoryLocks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** A session advisory lock that lets only one purge run in a schema at a time, whether by upkeep or by an operator. */
public final class CleanUpTurn {

    private static final Duration LOOK_AGAIN = Duration.ofMillis(250);

    private final String name;

    public CleanUpTurn(TableNames tables) {
        this.name = "tailrace clean-up of " + tables.schema();
    }

    @FunctionalInterface
    public interface Work<T> {
        T done() throws SQLException;
    }

    /**
     * Acquires the lock, runs the work and releases the lock.
     *
     * @param connection in auto-commit mode; the work must use this connection
     * @return empty on timeout or shutdown
     */
    public <T> Optional<T> in(Connection connection, Duration patience, Waiting waiting, Work<T> work)
            throws SQLException {
        long deadline = System.nanoTime() + patience.toNanos();
        while (!AdvisoryLocks.tryLock(connection, name)) {
            if (System.nanoTime() - deadline > 0 || !waiting.forTime(LOOK_AGAIN)) {
                return Optional.empty();
            }
        }
        T result;
        try {
            result = work.done();
        } catch (SQLException | RuntimeException failed) {
            try {
                AdvisoryLocks.unlock(connection, name);
            } catch (SQLException lost) {
                // The session has ended, which released the lock.
                failed.addSuppressed(lost);
            }
            throw failed;
        }
        AdvisoryLocks.unlock(connection, name);
        return Optional.of(result);
    }
}
