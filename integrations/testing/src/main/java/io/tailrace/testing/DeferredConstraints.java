package io.tailrace.testing;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;

/** Checks deferred constraints without committing the transaction. */
final class DeferredConstraints {

    private DeferredConstraints() {}

    /** @throws SQLException if a deferred constraint is violated */
    static void check(Connection connection) throws SQLException {
        Savepoint savepoint = connection.setSavepoint();
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET CONSTRAINTS ALL IMMEDIATE");
        }
        // The rollback restores the deferred mode.
        connection.rollback(savepoint);
    }
}
