package io.tailrace.operations;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;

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
}
