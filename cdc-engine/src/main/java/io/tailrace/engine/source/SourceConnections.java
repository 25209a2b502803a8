package io.tailrace.engine.source;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens direct connections to a source. Nothing here goes through a pooler: a lease and a stream belong to one backend.
 *
 * <p>Thread-safe. A call on a connection cannot be interrupted, and against a server that says nothing it takes as long as its
 * timeout; {@link #abort} ends all that are under way, so that a stop does not wait for them.
 */
public final class SourceConnections {

    private static final String CONNECTION_FAILED = "08001";

    private static final Logger LOG = LoggerFactory.getLogger(SourceConnections.class);

    private final Sessions sessions;
    private final Set<Connection> open = ConcurrentHashMap.newKeySet();
    private volatile boolean aborted;

    /** Connections to that database, as that user. */
    public SourceConnections(SourceConfig source) {
        this.sessions = Sessions.of(source, Purpose.ENGINE);
    }

    /** For SQL; autocommit. */
    Connection sql(String applicationName) throws SQLException {
        return open(sessions.named(applicationName));
    }

    /** For what may take as long as it takes; a vanished server is found out by TCP. */
    Connection patient(String applicationName) throws SQLException {
        return sessions.named(applicationName).socketTimeout(Duration.ZERO).open();
    }

    /** For replication commands, which take no parameters and no extended protocol. */
    Connection replication(String applicationName) throws SQLException {
        return open(sessions.named(applicationName).replication());
    }

    /** For the replication command that waits for the transactions that are open. */
    Connection patientReplication(String applicationName) throws SQLException {
        return open(sessions.named(applicationName).socketTimeout(Duration.ZERO).replication());
    }

    /** Ends whatever is asked or opened now, and lets nothing be opened any more. */
    public void abort() {
        aborted = true;
        open.forEach(SourceConnections::abort);
        open.clear();
    }

    /** Takes a connection out of what {@link #abort} ends: a stop in order still needs it. */
    void keep(Connection connection) {
        open.remove(connection);
    }

    private Connection open(Sessions wanted) throws SQLException {
        if (aborted) {
            throw closing();
        }
        Connection connection = wanted.open();
        for (Connection old : open) {
            if (old.isClosed()) {
                open.remove(old);
            }
        }
        open.add(connection);
        // Between the first look and the entry in the list.
        if (aborted) {
            abort(connection);
            throw closing();
        }
        return connection;
    }

    private static SQLException closing() {
        return new SQLException("the engine is closing", CONNECTION_FAILED);
    }

    private static void abort(Connection connection) {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            LOG.debug("A connection could not be broken off", e);
        }
    }

    static void closeQuietly(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException e) {
            LOG.debug("A connection did not close in order", e);
        }
    }
}
