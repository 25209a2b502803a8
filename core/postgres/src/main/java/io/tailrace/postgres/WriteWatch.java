package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;

/**
 * Tells whether a transaction has written or locked a row since some point. PostgreSQL gives a savepoint a transaction id at
 * its first write, and locks that id until the release. The last savepoint ends with the one around it. Not thread-safe.
 */
public final class WriteWatch {
    private static final String COUNT_IDS =
            "SELECT count(*) FROM pg_catalog.pg_locks WHERE pid = pg_catalog.pg_backend_pid() AND locktype = 'transactionid'";

    private final Connection connection;
    private Savepoint start;

    /** Begins to watch the connection's open transaction. */
    public WriteWatch(Connection connection) throws SQLException {
        this.connection = connection;
        this.start = connection.setSavepoint();
    }

    /** Whether it has written since the last call, or the beginning. Releases the savepoints that were set meanwhile. */
    public boolean hasWritten() throws SQLException {
        long ids = countIds();
        connection.releaseSavepoint(start);
        start = connection.setSavepoint();
        return countIds() != ids;
    }

    private long countIds() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(COUNT_IDS)) {
            row.next();
            return row.getLong(1);
        }
    }
}
