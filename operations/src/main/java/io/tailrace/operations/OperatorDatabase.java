package io.tailrace.operations;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.Sql;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Runs an operator's SQL statements on a source database. Each call opens its own connection, with auto-commit and
 * timeouts, unless the instance is from {@link ConsoleConnections} or {@link #on}. A new connection fails if the
 * schema has not been migrated.
 */
public final class OperatorDatabase {

    private static final String QUERY_CANCELED = "57014";

    private final SourceConfig source;
    private final Connector connector;

    /** Lends a connection with auto-commit. */
    interface Connector {
        <T> T use(SqlCallback<T> work) throws SQLException;
    }

    private record NewConnection(Sessions sessions) implements Connector {
        @Override
        public <T> T use(SqlCallback<T> work) throws SQLException {
            try (Connection connection = sessions.openMigrated()) {
                return work.apply(connection);
            }
        }
    }

    public OperatorDatabase(SourceConfig source) {
        this(source, new NewConnection(Sessions.of(source, SessionPurpose.OPERATOR)));
    }

    OperatorDatabase(SourceConfig source, Connector connector) {
        this.source = source;
        this.connector = connector;
    }

    /** Returns an instance for repeated reads. Its statements time out after 2 s and use no parallel workers. */
    public static OperatorDatabase forConsole(SourceConfig source) {
        return new OperatorDatabase(source, new NewConnection(Sessions.of(source, SessionPurpose.CONSOLE)));
    }

    /** Returns an instance that runs all its calls on an open connection, which the caller closes. */
    public static OperatorDatabase on(SourceConfig source, Connection connection) {
        return new OperatorDatabase(source, new Connector() {
            @Override
            public <T> T use(SqlCallback<T> work) throws SQLException {
                return work.apply(connection);
            }
        });
    }

    public interface SqlCallback<T> {
        T apply(Connection connection) throws SQLException;
    }

    /**
     * @param operation the operation, for the error message, such as "listing commands"
     * @throws OperationFailedException if a statement fails; the message names the database
     */
    public <T> T call(String operation, SqlCallback<T> callback) {
        try {
            return connector.use(connection -> {
                T result = callback.apply(connection);
                if (!connection.getAutoCommit()) {
                    // A pooler discards a server connection that is left in a transaction.
                    connection.rollback();
                }
                return result;
            });
        } catch (SQLException e) {
            throw new OperationFailedException(
                    "%s in %s at %s:%d %s"
                            .formatted(operation, source.database(), source.host(), source.port(), outcome(e)),
                    e);
        }
    }

    /** Tells a slow server from a broken one, because the driver reports a late answer as an I/O error. */
    private static String outcome(SQLException error) {
        if (QUERY_CANCELED.equals(error.getSQLState())) {
            return "was cut short. PostgreSQL is running, but may be busy or waiting for a lock";
        }
        return !(error instanceof ConnectFailure) && FailureKinds.hasCause(error, SocketTimeoutException.class)
                ? "got no answer in time. PostgreSQL accepted the login, so it or the network may be overloaded"
                : "failed";
    }

    public <T> List<T> list(String operation, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return call(operation, connection -> Sql.list(connection, sql, mapper, parameters));
    }

    /** Runs a query that always returns a row. */
    public <T> T one(String operation, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return list(operation, sql, mapper, parameters).getFirst();
    }

    /**
     * Runs the callback in a read-only transaction. Fails if a row security policy applies, because hidden rows would
     * appear to be deleted.
     */
    public <T> T read(String operation, SqlCallback<T> callback) {
        return call(operation, connection -> {
            connection.setReadOnly(true);
            connection.setAutoCommit(false);
            Sql.run(connection, "SET LOCAL row_security = off");
            return callback.apply(connection);
        });
    }

    /** Returns empty if the text is not a UUID. */
    public static Optional<UUID> parseUuid(String text) {
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
