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

    private static final String AHEAD = SCHEMA + ".ahead";

    private static final String[] MAKE = {
        "CREATE SCHEMA IF NOT EXISTS " + SCHEMA,
        "GRANT USAGE ON SCHEMA " + SCHEMA + " TO PUBLIC",
        function("clock_timestamp", "VOLATILE", "clock_timestamp"),
        function("now", "STABLE", "transaction_timestamp"),
        function("transaction_timestamp", "STABLE", "transaction_timestamp"),
        function("statement_timestamp", "STABLE", "statement_timestamp"),
    };

    private SqlClock() {}

    private static String function(String name, String volatility, String real) {
        return "CREATE OR REPLACE FUNCTION " + SCHEMA + "." + name + "() RETURNS timestamptz LANGUAGE sql " + volatility
                + " AS $$ SELECT pg_catalog." + real + "() + current_setting('" + AHEAD + "')::interval $$";
    }

    /** Creates the functions if they do not exist. */
    static void install(Connection connection) throws SQLException {
        String exists = "SELECT to_regprocedure('" + SCHEMA + ".statement_timestamp()') IS NOT NULL";
        if (!Rows.list(connection, exists, row -> row.getBoolean(1)).get(0)) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(String.join(";", MAKE));
            }
        }
    }

    interface Work<T, E extends Exception> {
        T run() throws E;
    }

    /** Runs the work with the session's time shifted forward by the given duration. */
    static <T, E extends Exception> T during(Connection connection, Duration ahead, Work<T, E> work)
            throws E, SQLException {
        String before = Rows.list(connection, "SHOW search_path", row -> row.getString(1))
                .get(0);
        Rows.set(connection, AHEAD, ahead.toString());
        Rows.set(connection, "search_path", SCHEMA + ", pg_catalog" + (before.isBlank() ? "" : ", " + before));
        T result;
        try {
            result = work.run();
        } catch (Throwable thrown) {
            try {
                Rows.set(connection, "search_path", before);
            } catch (SQLException gone) {
                // The transaction is aborted, and its rollback resets the search path.
                thrown.addSuppressed(gone);
            }
            throw thrown;
        }
        Rows.set(connection, "search_path", before);
        return result;
    }
}
