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

/** Connections for an operator's few statements: short-lived, autocommitting, with an end to everything. */
public final class Database {

    private final SourceConfig source;

    public Database(SourceConfig source) {
        this.source = source;
    }

    /** Work with a connection. */
    public interface Work<T> {
        T with(Connection connection) throws SQLException;
    }

    /** @throws OperationFailed naming the database */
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

    /** The rows of one statement. */
    public <T> List<T> list(String what, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return call(what, connection -> Sql.list(connection, sql, mapper, parameters));
    }

    /** For a statement that always returns a row. */
    public <T> T one(String what, String sql, Sql.RowMapper<T> mapper, Object... parameters) {
        return list(what, sql, mapper, parameters).get(0);
    }

    /** Works in a read-only transaction. It fails where a policy hides rows, which would be taken for deleted. */
    public <T> T read(String what, Work<T> work) {
        return call(what, connection -> {
            connection.setReadOnly(true);
            connection.setAutoCommit(false);
            Sql.run(connection, "SET LOCAL row_security = off");
            return work.with(connection);
        });
    }

    /** Empty for a text that cannot be the id of a row. */
    public static Optional<UUID> uuid(String text) {
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException notAnId) {
            return Optional.empty();
        }
    }
}
