package io.tailrace.executor.claim;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.SchemaCheck;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks that a database has the schema, privileges and settings that the executor requires. The server must also be
 * writable and have free disk space and locks. Immutable.
 *
 * @param functions those that the role must be allowed to call
 * @param hiddenRowsEffect the consequence of row-level security hiding rows
 */
record DatabaseRequirements(List<String> privileges, List<String> functions, String hiddenRowsEffect) {

    static final DatabaseRequirements COMMANDS = new DatabaseRequirements(
            List.of("SELECT", "UPDATE"),
            List.of(
                    "claim_command(uuid,text,text,bigint,integer,bigint,boolean,integer)",
                    "renew_external(uuid,integer,uuid,bigint)",
                    "wake_held(integer)"),
            "commands would be treated as deleted");

    static final DatabaseRequirements INBOX = new DatabaseRequirements(
            List.of("SELECT", "INSERT", "UPDATE"),
            List.of(
                    "claim_delivery(text,uuid,text,text,bigint,integer,boolean,boolean,bigint,integer)",
                    "stamp_delivery_held(text,uuid,integer,bigint,bigint,text,text)",
                    "mark_missing(text,text,uuid,uuid,text)",
                    "wake_held_events(text,integer)"),
            "events would be handled again");

    private static final List<String> INBOX_LEASE_FUNCTIONS = List.of(
            "begin_external_delivery(text,uuid,integer,bigint,text,text,text,integer,bigint,bigint,uuid,bigint)",
            "renew_external_delivery(text,uuid,integer,uuid,bigint)",
            "end_external_delivery(text,uuid,text,text,integer,uuid,integer)");

    static final DatabaseRequirements INBOX_WITH_LEASES = new DatabaseRequirements(
            INBOX.privileges,
            Stream.concat(INBOX.functions.stream(), INBOX_LEASE_FUNCTIONS.stream())
                    .toList(),
            INBOX.hiddenRowsEffect);

    private static final List<String> PAUSE_FUNCTIONS = List.of(
            "held_names(text)",
            "hold_name(text,text,text,text,text,bigint)",
            "release_name(text,text,text)",
            "wake_held(text,integer)",
            "probe_held(text,text,bigint)",
            "put_off_probe(text,text,bigint)");

    /**
     * Finds conditions that break a claim or hide its row. {@code transaction_timeout} is checked because it is the
     * only limit that a running transaction cannot raise.
     */
    private static final String REQUIREMENTS_QUERY = """
            SELECT coalesce((SELECT setting::bigint FROM pg_settings WHERE name = 'transaction_timeout'), 0),
                n.tab IS NOT NULL AND row_security_active(n.tab),
                n.tab IS NOT NULL AND (SELECT bool_and(has_table_privilege(n.tab, r)) FROM unnest(n.rights) AS u (r))
                    AND (SELECT bool_and(has_function_privilege(to_regprocedure(f)::oid, 'EXECUTE')) FROM unnest(n.functions) AS u (f)),
                current_user
            FROM (SELECT to_regclass(?)::oid AS tab, ?::text[] AS rights, ?::text[] AS functions) AS n""";

    private static final String READ_ONLY = "25006";

    private static final String IS_READ_ONLY = "SELECT current_setting('transaction_read_only')::boolean";

    /** Forces the next query to spill to disk. */
    private static final String SET_MIN_WORK_MEM = "SET LOCAL work_mem = '64kB'";

    /**
     * Fails if the disk is full or the lock table cannot supply {@code max_locks_per_transaction} locks. The locks are
     * shared and use the two-integer key space, so they cannot conflict with claims.
     */
    private static final String PROBE_DISK_AND_LOCKS = """
            SELECT (SELECT count(*) FROM generate_series(1, 10000)),
                (SELECT count(pg_try_advisory_xact_lock_shared(1952541036, n))
                    FROM generate_series(1, current_setting('max_locks_per_transaction')::integer) AS n)""";

    /**
     * The unmet requirements, each with its fix. Commits only after a repair; see {@link FilteredPublication}.
     *
     * @throws SQLException also when the server is read-only, or out of disk space or locks
     */
    List<String> findUnmet(Connection connection, RowTable rows) throws SQLException {
        Optional<String> notMigrated = SchemaCheck.problem(connection, rows.names);
        if (notMigrated.isPresent()) {
            // A standby may have yet to replay the migration.
            requireHealthyServer(connection);
            return List.of(notMigrated.get());
        }
        String schema = TableNames.quoted(rows.names.schema());
        List<String> all =
                Stream.concat(functions.stream(), PAUSE_FUNCTIONS.stream()).toList();
        List<String> problems = Sql.one(
                connection,
                REQUIREMENTS_QUERY,
                row -> describe(row, schema, rows.table, rows.limitMillis),
                rows.table,
                connection.createArrayOf("text", privileges.toArray()),
                Sql.array(connection, "text", all, function -> schema + "." + function));
        FilteredPublication.repairOrDescribe(connection, rows.names, rows.table).ifPresent(problems::add);
        requireHealthyServer(connection);
        return problems;
    }

    private static void requireHealthyServer(Connection connection) throws SQLException {
        try {
            if (Sql.isTrue(connection, IS_READ_ONLY)) {
                throw new SQLException(
                        "the server is read-only: it is a standby, or default_transaction_read_only is on", READ_ONLY);
            }
            Sql.run(connection, SET_MIN_WORK_MEM);
            Sql.run(connection, PROBE_DISK_AND_LOCKS);
        } catch (SQLException error) {
            // Exceeding a limit of the role does not indicate a server outage.
            if (SqlStates.kindOf(error.getSQLState()).orElse(FailureKind.TRANSIENT) == FailureKind.TRANSIENT) {
                throw error;
            }
        }
    }

    private List<String> describe(ResultSet row, String schema, String table, int limitMillis) throws SQLException {
        long transactionTimeout = row.getLong(1);
        boolean hidden = row.getBoolean(2);
        boolean hasPrivileges = row.getBoolean(3);
        List<String> problems = new ArrayList<>();
        String role = TableNames.quoted(row.getString(4));
        if (transactionTimeout > 0 && transactionTimeout < limitMillis) {
            problems.add(
                    ("the server ends every transaction after %d ms (transaction_timeout), but a handler's transaction may "
                                    + "take %d ms: ALTER ROLE %s SET transaction_timeout = 0, or lower executor.handler-timeout")
                            .formatted(transactionTimeout, limitMillis, role));
        }
        if (!hasPrivileges) {
            problems.add(
                    ("role %1$s lacks privileges on %2$s or on required functions: GRANT %4$s ON %2$s TO %1$s; GRANT EXECUTE "
                                    + "ON ALL FUNCTIONS IN SCHEMA %3$s TO %1$s")
                            .formatted(role, table, schema, String.join(", ", privileges)));
        }
        if (hidden) {
            problems.add("row-level security hides rows of %s from role %s, %s: ALTER ROLE %s BYPASSRLS"
                    .formatted(table, role, hiddenRowsEffect, role));
        }
        return problems;
    }
}
