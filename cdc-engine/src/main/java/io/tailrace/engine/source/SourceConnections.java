package io.tailrace.engine.source;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.SessionPurpose;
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
 * Opens the engine's database connections and aborts them on shutdown. They must be direct, because a lease and a
 * stream each belong to one backend.
 *
 * <p>Thread-safe. A JDBC call cannot be interrupted and blocks until its timeout if the server does not respond. {@link
 * #abort} ends such calls, so that a stop does not wait for them.
 */
public final class SourceConnections {

    private static final String CONNECTION_FAILED = "08001";

    private static final Logger LOG = LoggerFactory.getLogger(SourceConnections.class);

    private final Sessions sessions;
    private final Set<Connection> open = ConcurrentHashMap.newKeySet();
    private volatile boolean aborted;

    public SourceConnections(SourceConfig source) {
        this.sessions = Sessions.of(source, SessionPurpose.ENGINE);
    }

    /** Opens a connection in autocommit mode. */
    Connection openSql(String applicationName) throws SQLException {
        return openTracked(sessions.named(applicationName));
    }

    /** Opens a connection for long statements. Only TCP keep-alive detects a dead server. */
    Connection openWithoutTimeout(String applicationName) throws SQLException {
        return sessions.named(applicationName).socketTimeout(Duration.ZERO).open();
    }

    /** Opens a connection for replication commands, which support neither parameters nor the extended protocol. */
    Connection openReplication(String applicationName) throws SQLException {
        return openTracked(sessions.named(applicationName).replication());
    }

    /** Opens a replication connection for creating a slot, which waits for open transactions. */
    Connection openReplicationWithoutTimeout(String applicationName) throws SQLException {
        return openTracked(
                sessions.named(applicationName).socketTimeout(Duration.ZERO).replication());
    }

    /** Aborts the tracked connections and refuses new ones. */
    public void abort() {
        aborted = true;
        open.forEach(SourceConnections::abort);
        open.clear();
    }

    /** Exempts a connection from {@link #abort}, because a graceful stop still needs it. */
    void exemptFromAbort(Connection connection) {
        open.remove(connection);
    }

    @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The set is concurrent.
    private Connection openTracked(Sessions factory) throws SQLException {
        if (aborted) {
            throw closingError();
        }
        Connection connection = factory.open();
        for (Connection old : open) {
            if (old.isClosed()) {
                open.remove(old);
            }
        }
        open.add(connection);
        // Checked again, because a concurrent abort may have missed this connection.
        if (aborted) {
            abort(connection);
            throw closingError();
        }
        return connection;
    }

    private static SQLException closingError() {
        return new SQLException("no database connection is opened because the engine is closing", CONNECTION_FAILED);
    }

    static void abort(Connection connection) {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            LOG.debug("Failed to abort a database connection", e);
        }
    }

    static void closeQuietly(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException e) {
            LOG.debug("Failed to close a database connection", e);
        }
    }
}
