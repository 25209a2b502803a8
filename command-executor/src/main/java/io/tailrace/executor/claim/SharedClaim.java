package io.tailrace.executor.claim;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Locks several commands to run them in one transaction. It takes only the simple case: a due command that was never
 * stamped, of a key without waiting rows. {@code claim_command} decides every other case. Not thread-safe.
 */
public final class SharedClaim {

    /** Larger commands run alone, which bounds the memory of a claim. */
    private static final int MAX_ROW_BYTES = 16 * 1024;

    /**
     * The limits of {@code claim_command}. Two shared transactions may lock the application's rows in opposite order,
     * and the lock timeout ends that sooner than deadlock detection.
     */
    private static final String LOCK_KEYS = """
            SELECT ARRAY(SELECT k FROM unnest(?::text[]) k WHERE pg_try_advisory_xact_lock(%1$s('commands', ?::text, k))),
                   pg_current_xact_id()::text::bigint,
                   set_config('idle_in_transaction_session_timeout', '%2$s', true), set_config('statement_timeout', '%2$s', true),
                   set_config('tcp_keepalives_idle', '10', true), set_config('tcp_keepalives_interval', '10', true),
                   set_config('tcp_keepalives_count', '3', true), set_config('lock_timeout', '100', true),
                   CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
                        THEN set_config('transaction_timeout', '%2$s', true) END""";

    /** A leased row has a place too. Index: (ordering_key, place). */
    private static final String KEY_IS_FREE = """
            (SELECT w.place FROM %1$s w WHERE w.ordering_key = c.ordering_key AND w.place IS NOT NULL
                AND (w.status = 'PENDING' OR w.halts) ORDER BY w.place LIMIT 1) IS NULL""";

    /** A statement of its own, so that its snapshot is newer than the key locks. The lateral join forces a lookup by id. */
    private static final String LOCK_ROWS = """
            SELECT r.* FROM unnest(?::uuid[]) AS wanted (id), LATERAL (
                SELECT c.id, c.ctid::text AS version, c.command_name AS row_name, c.ordering_key AS row_key, c.payload::text AS row_payload,
                       c.payload_binary AS row_binary, c.content_type AS row_content_type, c.headers::text AS row_headers,
                       c.tenant_id AS row_tenant, c.user_id AS row_user, c.user_roles AS row_roles, c.correlation_id AS row_correlation,
                       c.causation_id AS row_causation, c.traceparent AS row_traceparent,
                       (date_part('epoch', now() - c.run_at) * 1000)::bigint AS lag_ms
                  FROM %1$s c
                 WHERE c.id = wanted.id AND c.status = 'PENDING' AND c.turn = 0 AND c.attempts = 0
                   AND num_nonnulls(c.place, c.not_before, c.claim_token, c.dedup_key) = 0 AND isfinite(c.run_at) AND c.run_at <= now()
                   AND coalesce(octet_length(c.payload::text), octet_length(c.payload_binary), 0)
                       + coalesce(octet_length(c.headers::text), 0) <= %2$s
                   AND %3$s
                   FOR UPDATE OF c SKIP LOCKED) r""";

    /**
     * A handler may have cancelled or rescheduled another claimed command, which changes its ctid, or requeued an earlier
     * one of its key.
     */
    private static final String COMPLETE = """
            UPDATE %1$s c SET status = 'COMPLETED', completed_at = clock_timestamp()
             WHERE c.ctid = ANY (?::tid[]) AND (SELECT pg_current_xact_id()::text::bigint) = ? AND %2$s""";

    private final Connection connection;
    private final String table;
    private final long xid;
    private final Map<UUID, LockedRow> rows = new HashMap<>();
    private final List<String> takenVersions = new ArrayList<>();

    private record LockedKeys(List<String> keys, long xid) {}

    private record LockedRow(UUID id, String version, ClaimedRow content) {}

    /** Locks the keys and rows that are free. All requests must have the same source. */
    public SharedClaim(Connection connection, RowTable commands, List<ClaimRequest> requests) throws SQLException {
        this.connection = connection;
        this.table = commands.table;
        Object[] keys = requests.stream()
                .map(ClaimRequest::orderingKey)
                .filter(Objects::nonNull)
                .distinct()
                .toArray();
        LockedKeys locked = Sql.one(
                connection,
                LOCK_KEYS.formatted(commands.names.qualified("lock_key"), commands.limitMillis),
                row -> new LockedKeys(List.of((String[]) row.getArray(1).getArray()), row.getLong(2)),
                connection.createArrayOf("text", keys),
                requests.get(0).source());
        this.xid = locked.xid();
        List<ClaimRequest> free = requests.stream()
                .filter(request ->
                        request.orderingKey() == null || locked.keys().contains(request.orderingKey()))
                .toList();
        String sql = LOCK_ROWS.formatted(table, MAX_ROW_BYTES, KEY_IS_FREE.formatted(table));
        Sql.list(connection, sql, SharedClaim::readRow, Sql.array(connection, "uuid", free, ClaimRequest::id))
                .forEach(row -> rows.put(row.id(), row));
    }

    /**
     * Takes a locked command for its run. Empty if it was not locked, differs from its record, or was taken before: a
     * command can be queued twice.
     */
    public Optional<Claim> take(ClaimRequest request, String name) {
        LockedRow row = rows.remove(request.id());
        if (row == null
                || !name.equals(row.content().name())
                || !Objects.equals(request.orderingKey(), row.content().orderingKey())) {
            return Optional.empty();
        }
        takenVersions.add(row.version());
        return Optional.of(new Claim(request, Claim.Verdict.RUN, row.content(), 0, null, "", xid));
    }

    /** Completes the taken commands and commits. Returns false if one of them has changed; the caller must then roll back. */
    public boolean completeAndCommit() throws SQLException {
        // A plan that is cached while the table is small would scan it for ever.
        Sql.run(connection, "SET LOCAL enable_seqscan = off");
        String sql = COMPLETE.formatted(table, KEY_IS_FREE.formatted(table)) + "; SET LOCAL enable_seqscan TO DEFAULT";
        if (Sql.run(connection, sql, connection.createArrayOf("text", takenVersions.toArray()), xid)
                != takenVersions.size()) {
            return false;
        }
        connection.commit();
        return true;
    }

    private static LockedRow readRow(ResultSet row) throws SQLException {
        return new LockedRow(
                row.getObject("id", UUID.class),
                row.getString("version"),
                CommandTable.readContent(row, ClaimedRow.Progress.UNSTAMPED));
    }
}
