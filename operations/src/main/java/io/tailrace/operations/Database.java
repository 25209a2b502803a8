package io.tailrace.operations;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Runs an operator's SQL statements on a source database. Each call opens its own connection, with auto-commit and
 * timeouts.
 */
public final class Database {

    private final SourceConfig source;

    public Database(SourceConfig source) {
        this.source = source;
    }

    public interface Work<T> {
        T with(Connection connection) throws SQLException;
    }

    /**
     * @param what the operation, for the error message, such as "listing commands"
     * @throws OperationFailed if a statement fails; the message names the database
     */
    public <T> T call(String what, Work<T> work) {
        try (Connection connection = Sessions.of(source, Purpose.OPERATOR).open()) {
            T result = work.with(connection);
            if (!connection.getAutoCommit()) {
                // A pooler discards a server connection that is left in a transaction.
                connection.rollback();
            }
            return result;
        } catch (SQLException failed) {
            throw new OperationFailed(
                    "%s in %s at %s:%d failed".formatted(what, source.database(), source.host(), source.port()),
                    failed);
        }
    }

    public <T> List<T> list(String what, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return call(what, connection -> Sql.list(connection, sql, mapper, parameters));
    }

    /** Runs a query that always returns a row. */
    public <T> T one(String what, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return list(what, sql, mapper, parameters).get(0);
    }

    /**
     * Runs the callback in a read-only transaction. Fails if a row security policy applies, because hidden rows would
     * appear to be deleted.
     */
    public <T> T read(String what, Work<T> work) {
        return call(what, connection -> {
            connection.setReadOnly(true);
            connection.setAutoCommit(false);
            Sql.run(connection, "SET LOCAL row_security = off");
            return work.with(connection);
        });
    }

    /** Returns empty if the text is not a UUID. */
    public static Optional<UUID> uuid(String text) {
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }
}
