package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/**
 * Ends transactions whose outcome Kafka will learn, and which a failover must therefore not undo. If the wait for a
 * synchronous standby is cancelled, PostgreSQL reports success with only a warning. Such a commit counts as in doubt here,
 * like one whose connection was lost. Stateless.
 */
public final class Commits {

    /** The SQLSTATE of a commit that is in doubt. */
    public static final String RESOLUTION_UNKNOWN = "08007";

    /** The warning has no SQLSTATE of its own, and its text is translated. */
    private static final String WAITING_ROUTINE = "SyncRepWaitForLSN";

    private Commits() {}

    /** Commits, and throws unless the synchronous standbys have confirmed that. */
    public static void commit(Connection connection) throws SQLException {
        connection.clearWarnings();
        connection.commit();
        requireConfirmed(connection.getWarnings());
    }

    /**
     * Ends a transaction that has only locked a row, once the synchronous standbys have that row's state. The commit that
     * wrote it is visible without them if its wait was cancelled, or its session or server ended meanwhile.
     */
    public static void confirmLockedRow(Connection connection) throws SQLException {
        if (Sql.isTrue(connection, "SELECT pg_catalog.current_setting('synchronous_standby_names') <> ''")) {
            commit(connection);
        } else {
            connection.rollback();
        }
    }

    /** Whether a recent transaction has committed on this server. */
    public static boolean hasCommitted(Connection connection, long xid) throws SQLException {
        return Sql.isTrue(connection, "SELECT pg_catalog.pg_xact_status(?::text::xid8) = 'committed'", xid);
    }

    /** Returns null for a connection that is closed, or back in its pool. */
    public static @Nullable SQLWarning warningsIfOpen(Connection connection) {
        try {
            return connection.isClosed() ? null : connection.getWarnings();
        } catch (SQLException | RuntimeException closed) {
            return null;
        }
    }

    /** @param warnings those of the connection or statement that has committed */
    public static void requireConfirmed(@Nullable SQLWarning warnings) throws SQLException {
        for (SQLWarning each = warnings; each != null; each = each.getNextWarning()) {
            ServerErrorMessage message = each instanceof PSQLWarning server ? server.getServerErrorMessage() : null;
            if (message != null && WAITING_ROUTINE.equals(message.getRoutine())) {
                throw new SQLException(
                        "the commit may be missing on the synchronous standby, because its wait was cancelled",
                        RESOLUTION_UNKNOWN);
            }
        }
    }
}
