package io.tailrace.client;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.Stack;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Migration, connection and query helpers for the client tests. */
final class ClientTestDatabase {

    private static final Set<String> FORBIDDEN =
            Set.of("commit", "rollback", "close", "abort", "setAutoCommit", "setSavepoint", "setTransactionIsolation");

    private ClientTestDatabase() {}

    static void migrate(Stack stack, String... roles) throws SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        migrate(stack, TableNames.DEFAULT, roles);
    }

    static void migrate(Stack stack, TableNames tables, String... roles) throws SQLException {
        try (Connection connection = stack.connect()) {
            Schema.migrate(connection, tables, Scope.ALL, ownership(stack), List.of(roles));
        }
    }

    static Ownership ownership(Stack stack) {
        return Ownership.of(new Namespace(stack.namespace()), stack.database());
    }

    /** Opens a connection with autocommit off. */
    static Connection begin(Stack stack) throws SQLException {
        Connection connection = stack.connect();
        // An unexpected lock wait fails the test instead of hanging the build.
        rows(connection, "SELECT set_config('statement_timeout', '20s', false)");
        connection.setAutoCommit(false);
        return connection;
    }

    static Connection connectAs(Stack stack, String role) throws SQLException {
        return DriverManager.getConnection(stack.jdbcUrl().replace("user=postgres", "user=" + role));
    }

    /** Wraps a connection so that closing it or controlling its transaction fails the test. */
    static Connection guarded(Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                ClientTestDatabase.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (_, method, arguments) -> {
                    if (FORBIDDEN.contains(method.getName())) {
                        throw new AssertionError(
                                method.getName() + " must not be called on the application's connection");
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    static List<String> rows(Stack stack, String query) throws SQLException {
        try (Connection connection = stack.connect()) {
            return rows(connection, query);
        }
    }

    /** All rows, columns joined by {@code |}, a NULL as {@code null}. */
    static List<String> rows(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            List<String> all = new ArrayList<>();
            int columns = rows.getMetaData().getColumnCount();
            while (rows.next()) {
                List<String> row = new ArrayList<>();
                for (int i = 1; i <= columns; i++) {
                    row.add(String.valueOf(rows.getString(i)));
                }
                all.add(String.join("|", row));
            }
            return all;
        }
    }

    /** Claims a command as a worker does, and returns the verdict. Rolls back if that is BUSY. */
    static String claim(Connection worker, UUID id) {
        try {
            String verdict = rows(
                            worker,
                            "SELECT verdict FROM tailrace.claim_command('" + id
                                    + "', 's', NULL, 1, 0, NULL, false, 60000)")
                    .get(0);
            if (verdict.equals("BUSY")) {
                worker.rollback();
            }
            return verdict;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    static String value(Stack stack, String query) throws SQLException {
        return rows(stack, query).get(0);
    }
}
