package io.tailrace.operations.upkeep;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.AdvisoryLocks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Whose turn it is to delete: of the upkeep and of all operators that purge, one at a time in a database. A session advisory lock, given
 * back when the work has ended, or with the session.
 */
public final class CleanUpTurn {

    private static final Duration LOOK_AGAIN = Duration.ofMillis(250);

    private final String name;

    public CleanUpTurn(TableNames tables) {
        this.name = "tailrace clean-up of " + tables.schema();
    }

    /** What is done in it. */
    @FunctionalInterface
    public interface Work<T> {
        T done() throws SQLException;
    }

    /**
     * Waits for the turn, and works.
     *
     * @param connection commits by itself; the work is done on it
     * @return empty when somebody else has it for longer than that, or when a stop comes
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
                // The session has ended, and the turn with it.
                failed.addSuppressed(lost);
            }
            throw failed;
        }
        AdvisoryLocks.unlock(connection, name);
        return Optional.of(result);
    }
}
