package io.tailrace.executor.hold;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Pending writes to the {@code pause} table, in order. Any thread may add; one thread writes. */
final class Learnt {

    private static final Logger LOG = LoggerFactory.getLogger(Learnt.class);

    /** An update is dropped after this many failures. The workers then detect its cause again. */
    private static final int TRIES = 10;

    /** Guarded by itself. */
    private final Queue<Word> words = new ArrayDeque<>();

    /** Failures of the first pending update. Used only by the writing thread. */
    private int refusals;

    interface Word {
        void write(Connection connection) throws SQLException;
    }

    void add(Word word) {
        synchronized (words) {
            words.add(word);
        }
    }

    /** Writes each update in its own transaction. Stops at the first failure, which the next call retries. */
    void write(Connection connection) throws SQLException {
        for (Word word = next(); word != null; word = next()) {
            try {
                word.write(connection);
                connection.commit();
            } catch (SQLException | RuntimeException refused) {
                takeBack(connection, refused);
                if (!isGivenUp(refused)) {
                    return;
                }
            }
            refusals = 0;
            synchronized (words) {
                words.remove();
            }
        }
    }

    /** Throws if the connection is lost, so that the failure does not count against the update. */
    private static void takeBack(Connection connection, Exception refused) throws SQLException {
        try {
            connection.rollback();
        } catch (SQLException lost) {
            throw new SQLException(lost.getMessage(), lost.getSQLState(), refused);
        }
    }

    /** Counts a failure. An update that always fails must not block later ones. */
    private boolean isGivenUp(Exception refused) {
        refusals++;
        if (refusals < TRIES) {
            LOG.debug("Failed to update the pause table; will retry", refused);
            return false;
        }
        LOG.warn(
                "A change to a paused name cannot be stored in the pause table; it is detected again from the name's next rows",
                refused);
        return true;
    }

    private @Nullable Word next() {
        synchronized (words) {
            return words.peek();
        }
    }
}
