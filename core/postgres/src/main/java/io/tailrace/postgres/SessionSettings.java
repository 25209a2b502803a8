package io.tailrace.postgres;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * The PostgreSQL settings that Tailrace applies to its sessions, overriding server, database and role defaults. Any
 * role may set them. The driver itself sends {@code client_encoding}, {@code DateStyle} and {@code TimeZone}.
 */
public final class SessionSettings {

    private static final List<String> COMMON_SETTINGS = List.of(
            // Output formats and SQL parsing.
            "bytea_output=hex",
            "extra_float_digits=3",
            "array_nulls=on",
            "backslash_quote=safe_encoding",
            "standard_conforming_strings=on",
            "quote_all_identifiers=off",
            // Transactions. Each part sets the limits that it needs.
            "default_transaction_isolation=read committed",
            "default_transaction_deferrable=off",
            "lock_timeout=0",
            "idle_in_transaction_session_timeout=0",
            "idle_session_timeout=0",
            // Errors are expected results, and must not quote payloads.
            "exit_on_error=off",
            "client_min_messages=notice",
            "log_parameter_max_length_on_error=0");

    /** Handlers keep the application's planner settings, and do not write into a database that was made read-only. */
    private static final List<String> NON_WORKER_SETTINGS = List.of(
            "default_transaction_read_only=off",
            "default_table_access_method=heap",
            // The executor's statements do not depend on these two; the results of a handler's SQL may.
            "IntervalStyle=postgres",
            "transform_null_equals=off",
            "jit=off",
            "enable_indexscan=on",
            // The purge scans a table by page ranges, from its first page.
            "enable_tidscan=on",
            "synchronize_seqscans=off");

    private SessionSettings() {}

    /** Returns the statements for a session with a dedicated backend, separated by semicolons. */
    public static String sessionSql(SessionPurpose purpose) {
        // With the default isolation the first query could wait for a serializable snapshot.
        return "BEGIN ISOLATION LEVEL READ COMMITTED; " + statements(purpose, false) + "; COMMIT";
    }

    /** Applies {@link #sessionSql}. */
    public static void apply(Connection session, SessionPurpose purpose) throws SQLException {
        run(session, sessionSql(purpose));
    }

    /**
     * Returns the first statements of each transaction behind a pooler, where {@code default_transaction_*} would take
     * effect too late.
     */
    public static String transactionSql(SessionPurpose purpose, boolean standby) {
        return "SET TRANSACTION ISOLATION LEVEL READ COMMITTED"
                + (purpose == SessionPurpose.WORKER || standby ? "; " : ", READ WRITE; ") + statements(purpose, true);
    }

    static void run(Connection session, String sql) throws SQLException {
        try (Statement statement = session.createStatement()) {
            statement.execute(sql);
        }
    }

    private static String statements(SessionPurpose purpose, boolean local) {
        List<String> settings = new ArrayList<>(COMMON_SETTINGS);
        List<String> calls = new ArrayList<>();
        // Unknown before PostgreSQL 17.
        calls.add(setIf("transaction_timeout", "IS NOT NULL", "'0'", local));
        // Commits are reported to Kafka, so a crash must not undo them. A stronger level is kept.
        calls.add(setIf("synchronous_commit", "= 'off'", "'local'", local));
        if (purpose != SessionPurpose.WORKER) {
            settings.addAll(NON_WORKER_SETTINGS);
            // With off, a row hidden by a policy raises an error. Upkeep must not mistake such a row for a deleted one.
            settings.add("row_security=" + (purpose == SessionPurpose.UPKEEP ? "off" : "on"));
            // The catalog comes first unless the path names it later. The rest stays for the user's triggers.
            calls.add(setIf(
                    "search_path",
                    "LIKE '%pg_catalog%'",
                    "'pg_catalog, ' || pg_catalog.current_setting('search_path')",
                    local));
        }
        if (purpose == SessionPurpose.ENGINE) {
            // The stream prints run_at in this zone. In others, an old date has an offset with seconds.
            settings.add("TimeZone=UTC");
        }
        if (purpose == SessionPurpose.CONSOLE) {
            settings.add("max_parallel_workers_per_gather=0");
        }
        settings.forEach(
                setting -> calls.add("pg_catalog.set_config('%s', %s)".formatted(setting.replace("=", "', '"), local)));
        String timeout = switch (purpose) {
            case CONSOLE -> "'2s'";
            case UPKEEP, OPERATOR -> "'30s'";
            case ENGINE, WORKER, SCHEMA -> "0";
        };
        return (local ? "SET LOCAL" : "SET") + " statement_timeout = " + timeout + "; SELECT "
                + String.join(", ", calls);
    }

    private static String setIf(String name, String condition, String value, boolean local) {
        return "CASE WHEN pg_catalog.current_setting('%1$s', true) %2$s THEN pg_catalog.set_config('%1$s', %3$s, %4$s) END"
                .formatted(name, condition, value, local);
    }
}
