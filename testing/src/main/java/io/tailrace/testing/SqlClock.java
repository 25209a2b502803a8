package io.tailrace.testing;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/**
 * Lets {@code now()} and {@code clock_timestamp()} of a session tell another time, without anything that a production database has: two functions
 * of those names in a schema of the test's own, which stands before {@code pg_catalog} in the search path for as long as a handler runs. Delays that
 * the client schedules are counted from {@code clock_timestamp()}, so they follow. Defaults of columns, {@code CURRENT_TIMESTAMP} and
 * functions with a search path of their own keep the true time.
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

    /** Makes the functions, where they are not yet. */
    static void install(Connection connection) throws SQLException {
        String exists = "SELECT to_regprocedure('" + SCHEMA + ".statement_timestamp()') IS NOT NULL";
        if (!Rows.list(connection, exists, row -> row.getBoolean(1)).get(0)) {
            try (Statement statement = connection.createStatement()) {
                statement.execute(String.join(";", MAKE));
            }
        }
    }

    /** What is done meanwhile. */
    interface Work<T, E extends Exception> {
        T run() throws E;
    }

    /** The session is so far ahead while this is done. */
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
                // A transaction that is of no more use takes the setting with it.
                thrown.addSuppressed(gone);
            }
            throw thrown;
        }
        Rows.set(connection, "search_path", before);
        return result;
    }
}
