package io.tailrace.schema;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** JDBC helpers for the queries and transactions of schema migrations and checks. */
final class SchemaJdbc {

    interface ResultMapper<T> {
        T read(ResultSet row) throws SQLException;
    }

    interface SqlAction {
        void run() throws SQLException;
    }

    private SchemaJdbc() {}

    static <T> List<T> list(Connection connection, String sql, ResultMapper<T> reader, Object... parameters)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            try (ResultSet rows = statement.executeQuery()) {
                List<T> results = new ArrayList<>();
                while (rows.next()) {
                    results.add(reader.read(rows));
                }
                return results;
            }
        }
    }

    static <T> Optional<T> first(Connection connection, String sql, ResultMapper<T> reader, Object... parameters)
            throws SQLException {
        return list(connection, sql, reader, parameters).stream().findFirst();
    }

    static boolean exists(Connection connection, String sql, Object... parameters) throws SQLException {
        return !list(connection, sql, _ -> true, parameters).isEmpty();
    }

    /** Executes one or more statements, separated by semicolons. */
    static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(sql);
        }
    }

    /** Runs the work in one transaction. Expects a connection in autocommit mode, and restores that mode. */
    static void inTransaction(Connection connection, SqlAction work) throws SQLException {
        connection.setAutoCommit(false);
        try {
            // The connection may be an application's, with any defaults.
            run(
                    connection,
                    "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = 0;"
                            + " SET LOCAL standard_conforming_strings = on; SET LOCAL quote_all_identifiers = off");
            work.run();
            connection.commit();
        } catch (SQLException | RuntimeException | Error failure) {
            try {
                connection.rollback();
            } catch (SQLException rollbackError) {
                failure.addSuppressed(rollbackError);
            }
            throw failure;
        } finally {
            connection.setAutoCommit(true);
        }
    }

    /** Whether the connection is known to bypass poolers. A pooler reports a process id that differs from the backend's. */
    static boolean isDirect(Connection connection) throws SQLException {
        try {
            // Uses reflection, because this module does not depend on the driver.
            Class<?> driver = Class.forName("org.postgresql.PGConnection");
            return connection.isWrapperFor(driver)
                    && exists(
                            connection,
                            "SELECT WHERE pg_catalog.pg_backend_pid() = ?",
                            driver.getMethod("getBackendPID").invoke(connection.unwrap(driver)));
        } catch (ReflectiveOperationException anotherDriver) {
            return false;
        }
    }
}
