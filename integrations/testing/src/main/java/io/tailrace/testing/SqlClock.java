package io.tailrace.testing;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * Makes the SQL functions {@code now()} and {@code clock_timestamp()} return the test clock's time.
 *
 * <p>Functions of the same names are created in a test schema, which precedes {@code pg_catalog} in the search path
 * while a handler runs. The production schema is unchanged. The client measures delays from {@code clock_timestamp()},
 * so they follow the test clock. Column defaults, {@code CURRENT_TIMESTAMP} and functions with their own search path
 * use the real time.
 */
final class SqlClock {

    private static final String SCHEMA = "tailrace_testing";

    private static final String OFFSET_SETTING = SCHEMA + ".ahead";

    private static final String[] INSTALL_STATEMENTS = {
        "CREATE SCHEMA IF NOT EXISTS " + SCHEMA,
        "GRANT USAGE ON SCHEMA " + SCHEMA + " TO PUBLIC",
        functionDdl("clock_timestamp", "VOLATILE", "clock_timestamp"),
        functionDdl("now", "STABLE", "transaction_timestamp"),
        functionDdl("transaction_timestamp", "STABLE", "transaction_timestamp"),
        functionDdl("statement_timestamp", "STABLE", "statement_timestamp"),
    };

    private SqlClock() {}

    private static String functionDdl(String name, String volatility, String builtin) {
        return "CREATE OR REPLACE FUNCTION " + SCHEMA + "." + name + "() RETURNS timestamptz LANGUAGE sql " + volatility
                + " AS $$ SELECT pg_catalog." + builtin + "() + current_setting('" + OFFSET_SETTING + "')::interval $$";
    }

    /** Creates the functions if they do not exist, and returns whether it did. */
    static boolean install(Connection connection) throws SQLException {
        String exists = "SELECT to_regprocedure('" + SCHEMA + ".statement_timestamp()') IS NOT NULL";
        if (!Rows.list(connection, exists, row -> row.getBoolean(1)).getFirst()) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(String.join(";", INSTALL_STATEMENTS));
            }
            return true;
        }
        return false;
    }

    interface Work<T, E extends Exception> {
        T run() throws E;
    }

    /** Runs the work with the session's time shifted forward by the given duration. */
    static <T, E extends Exception> T withOffset(Connection connection, Duration offset, Work<T, E> work)
            throws E, SQLException {
        String originalPath = Rows.list(connection, "SHOW search_path", row -> row.getString(1))
                .getFirst();
        Rows.setLocal(connection, OFFSET_SETTING, offset.toString());
        Rows.setLocal(
                connection,
                "search_path",
                SCHEMA + ", pg_catalog" + (originalPath.isBlank() ? "" : ", " + originalPath));
        T result;
        try {
            result = work.run();
        } catch (Throwable error) {
            try {
                Rows.setLocal(connection, "search_path", originalPath);
            } catch (SQLException restoreError) {
                // The transaction is aborted, and its rollback resets the search path.
                error.addSuppressed(restoreError);
            }
            throw error;
        }
        Rows.setLocal(connection, "search_path", originalPath);
        return result;
    }
}
