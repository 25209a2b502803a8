package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.claim.SharedClaim.LockedRow;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/** The statements of a {@link SharedClaim} of commands. It takes no command with a {@code dedup_key}. Immutable. */
final class SharedCommands implements SharedClaim.Statements {

    /** Bounds the memory of a claim. A command that exceeds its equal share is left out. */
    static final int MAX_BYTES = 800 * 1024;

    /** The lateral join forces a lookup by id. */
    private static final String LOCK_ROWS = """
            SELECT locked.n, (SELECT pg_current_xact_id()::text::bigint) AS claim_xid, r.* FROM %5$s, LATERAL (
                SELECT c.ctid::text AS version, c.max_attempts AS row_max_attempts, %3$s
                  FROM %1$s c
                 WHERE c.id = (?::uuid[])[locked.n] AND %4$s AND c.dedup_key IS NULL
                   AND coalesce(octet_length(c.payload::text), octet_length(c.payload_binary), 0)
                       + coalesce(octet_length(c.headers::text), 0) <= ?
                   AND %2$s
                   FOR UPDATE OF c SKIP LOCKED) r""";

    /**
     * A handler may have cancelled or rescheduled another claimed command, which changes its ctid, or requeued an earlier
     * one of its key.
     */
    private static final String COMPLETE = """
            WITH done AS (
                UPDATE %1$s c SET status = 'COMPLETED', completed_at = pg_catalog.clock_timestamp()
                 WHERE c.ctid = ANY ((SELECT ?::tid[])::tid[])
                   AND (SELECT pg_catalog.pg_current_xact_id_if_assigned()::text::bigint) = ? AND %2$s
                RETURNING 1)""";

    private final String lock;
    private final String lockRows;
    private final String complete;

    SharedCommands(TableNames names, int limitMillis) {
        String table = names.qualified(names.internalCommand());
        String keyIsFree = QuickCommandClaim.KEY_IS_FREE.formatted(table);
        this.lock = SharedClaim.lockSql(names.qualified("lock_key"), "true", limitMillis);
        this.lockRows = LOCK_ROWS.formatted(
                table,
                keyIsFree,
                QuickCommandClaim.CONTENT,
                QuickCommandClaim.IS_UNSTAMPED_AND_DUE,
                SharedClaim.LOCKED);
        this.complete = COMPLETE.formatted(table, keyIsFree) + SharedClaim.ARE_ALL_DONE;
    }

    @Override
    public String lock() {
        return lock;
    }

    @Override
    public void addSelection(RoundTrip trip, Connection connection, List<ClaimRequest> requests) throws SQLException {
        trip.add(
                lockRows,
                Sql.array(connection, "uuid", requests, ClaimRequest::id),
                MAX_BYTES / Math.max(1, requests.size()));
    }

    @Override
    public LockedRow read(ResultSet row, ClaimRequest request) throws SQLException {
        return new LockedRow(
                Claim.run(request, QuickCommandClaim.readUnstamped(row), row.getLong("claim_xid")),
                row.getString("version"));
    }

    @Override
    public void addCompletion(RoundTrip trip, Connection connection, List<LockedRow> rows, long xid)
            throws SQLException {
        trip.add(complete, Sql.array(connection, "text", rows, LockedRow::version), xid, rows.size());
    }
}
