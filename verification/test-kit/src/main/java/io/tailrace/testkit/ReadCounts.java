package io.tailrace.testkit;

import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;

/** Counts what PostgreSQL reads of a table, so that a test can bound a cost without asserting a time. */
public final class ReadCounts {

    private static final String OTHER_SESSIONS =
            "SELECT count(*) FROM pg_stat_activity WHERE datname = ? AND pid <> pg_backend_pid()";

    private static final String READS = """
            SELECT t.seq_tup_read + (SELECT sum(i.idx_tup_read) FROM pg_stat_user_indexes i WHERE i.relid = t.relid)
              FROM pg_stat_user_tables t WHERE t.relid = ?::regclass""";

    private ReadCounts() {}

    /** Must close the connections that it opens, because a session reports its statistics when it ends. */
    public interface Work {
        void run() throws SQLException;
    }

    /** Returns the rows and index entries of the table that the work has read. No other session may stay open. */
    public static long during(Stack stack, String table, Work work) throws SQLException {
        long before = soFar(stack, table);
        work.run();
        return soFar(stack, table) - before;
    }

    private static long soFar(Stack stack, String table) throws SQLException {
        try (Connection connection = stack.connect()) {
            if (!Wait.until(
                    Duration.ofMinutes(1), 10, () -> number(connection, OTHER_SESSIONS, stack.database()) == 0)) {
                throw new IllegalStateException("another session of " + stack.database() + " is still open");
            }
            return number(connection, READS, table);
        }
    }

    private static long number(Connection connection, String query, String parameter) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            statement.setString(1, parameter);
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return row.getLong(1);
            }
        }
    }
}
