package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;
import org.postgresql.PGConnection;
import org.postgresql.jdbc.PreferQueryMode;

/**
 * Claims and completes a command in plain SQL. That costs the server far less than the SQL functions, whose expressions it
 * sets up again in each transaction.
 *
 * <p>The claim takes only the usual case: a due command that was never stamped, of a key without waiting rows. It takes the
 * same locks as {@code claim_command}, which decides every other case. Immutable.
 */
final class QuickClaim {

    /** The columns for {@link CommandTable#readContent}. */
    static final String CONTENT = """
            c.command_name AS row_name, c.ordering_key AS row_key, c.payload::text AS row_payload, c.payload_binary AS row_binary,
            c.content_type AS row_content_type, c.headers::text AS row_headers, c.tenant_id AS row_tenant, c.user_id AS row_user,
            c.user_roles AS row_roles, c.correlation_id AS row_correlation, c.causation_id AS row_causation,
            c.traceparent AS row_traceparent, (date_part('epoch', now() - c.run_at) * 1000)::bigint AS lag_ms""";

    static final String IS_UNSTAMPED_AND_DUE = """
            c.status = 'PENDING' AND c.turn = 0 AND c.attempts = 0 AND c.place IS NULL AND c.not_before IS NULL
            AND c.claim_token IS NULL AND isfinite(c.run_at) AND c.run_at <= now()""";

    /** A leased row has a place too. Index: (ordering_key, place), in which a row that never waited has no entry. */
    static final String KEY_IS_FREE = """
            (SELECT w.place FROM %1$s w WHERE w.ordering_key = c.ordering_key AND w.place IS NOT NULL
                AND (w.status = 'PENDING' OR w.halts) ORDER BY w.place LIMIT 1) IS NULL""";

    /** Those of {@code claim_command}: a worker that hangs or disappears loses its transaction and its locks. */
    static final String LIMITS = """
            set_config('idle_in_transaction_session_timeout', '%1$s', true), set_config('statement_timeout', '%1$s', true),
            set_config('tcp_keepalives_idle', '10', true), set_config('tcp_keepalives_interval', '10', true),
            set_config('tcp_keepalives_count', '3', true),
            CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
                 THEN set_config('transaction_timeout', '%1$s', true) END""";

    /** The number of statements before the one that returns the row. */
    static final int STATEMENTS_BEFORE_ROW = 1;

    /** Undoes what a claim without a row has set. Its locks are those that {@code claim_command} takes next. */
    static final String GIVE_UP = RowTable.RELEASE + "; SET LOCAL tailrace.running_command = ''";

    static final int GIVE_UP_STATEMENTS = 2;

    /**
     * Two queries, so that the snapshot of the second is newer than the key's lock. Without a key that lock is NULL. The lock
     * of a {@code dedup_key} is outside the subquery, because {@code take_command} expects it after the row's.
     */
    private static final String CLAIM = """
            SELECT set_config('tailrace.running_command',
                       CASE WHEN pg_try_advisory_xact_lock(%1$s('commands', ?::text, ?::text)) IS FALSE THEN '' ELSE ?::text END, true),
                   %2$s;
            SELECT r.*, pg_current_xact_id()::text::bigint AS claim_xid,
                   r.dedup_key IS NULL OR pg_try_advisory_xact_lock(%1$s('commands', r.id)) AS may_run
              FROM (SELECT c.id, c.dedup_key, c.max_attempts AS row_max_attempts, %3$s
                      FROM %4$s c
                     WHERE c.id = ? AND current_setting('tailrace.running_command') <> ''
                       AND c.ordering_key IS NOT DISTINCT FROM ?::text AND %5$s AND %6$s
                       FOR UPDATE OF c SKIP LOCKED) r;
            %7$s""";

    /** As {@code complete_command}. It finds the row by id, because a handler that updates the row changes its ctid. */
    private static final String COMPLETE = """
            WITH done AS (
                UPDATE %s c SET status = 'COMPLETED', completed_at = pg_catalog.clock_timestamp(), not_before = NULL, hold = NULL
                 WHERE c.id = ? AND c.turn <= ? AND c.status IN ('PENDING', 'COMPLETED')
                   AND pg_catalog.pg_current_xact_id_if_assigned()::text::bigint = ?
                RETURNING 1)""";

    final String sql;
    final Completion completion;

    QuickClaim(TableNames names, int limitMillis) {
        String table = names.qualified(names.internalCommand());
        this.sql = CLAIM.formatted(
                names.qualified("lock_key"),
                LIMITS.formatted(limitMillis),
                CONTENT,
                table,
                IS_UNSTAMPED_AND_DUE,
                KEY_IS_FREE.formatted(table),
                RowTable.SAVEPOINT);
        this.completion = Completion.of(COMPLETE.formatted(table), "EXISTS (SELECT FROM done)");
    }

    /** Whether the server keeps the plans of this connection's statements. If not, the functions are cheaper: they keep their own. */
    static boolean paysOn(Connection connection) throws SQLException {
        if (!connection.isWrapperFor(PGConnection.class)) {
            return false;
        }
        PGConnection driver = connection.unwrap(PGConnection.class);
        return driver.getPrepareThreshold() != 0 && driver.getPreferQueryMode() != PreferQueryMode.SIMPLE;
    }

    /** Whether the record can belong to a command that was never stamped. */
    static boolean mayTake(ClaimRequest request) {
        return request.revision() == 0 && !request.rejected();
    }

    static Object[] parameters(ClaimRequest request) {
        Object key = Sql.text(request.orderingKey());
        return new Object[] {request.source(), key, request.id().toString(), request.id(), key};
    }

    /** Empty if a transaction that scheduled a duplicate is still open. */
    static Optional<Claim> read(ResultSet row, ClaimRequest request) throws SQLException {
        if (!row.getBoolean("may_run")) {
            return Optional.empty();
        }
        int maxAttempts = row.getInt("row_max_attempts");
        ClaimedRow.Progress progress =
                ClaimedRow.Progress.unstamped(row.wasNull() ? OptionalInt.empty() : OptionalInt.of(maxAttempts));
        return Optional.of(new Claim(
                request,
                Claim.Verdict.RUN,
                CommandTable.readContent(row, progress),
                0,
                null,
                "",
                row.getLong("claim_xid")));
    }
}
