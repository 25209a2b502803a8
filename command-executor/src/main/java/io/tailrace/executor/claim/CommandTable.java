package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Locks commands in the {@code internal_command} table and writes their outcomes. Immutable. */
public final class CommandTable extends RowTable {

    private final String claimSql;

    /** @param limit the server ends a claim's transaction after this time */
    public CommandTable(TableNames names, Duration limit) {
        super(
                names,
                Topics.COMMANDS,
                names.internalCommand(),
                DatabaseRequirements.COMMANDS,
                "t.id = q.id",
                names.qualified("complete_command") + "(?,?,?)",
                limit);
        this.claimSql = select("claim_command", 8) + "; " + SAVEPOINT;
    }

    @Override
    public Claim claim(Connection connection, ClaimRequest request) throws SQLException {
        Sql.RowMapper<ClaimedRow> content =
                row -> readContent(row, readProgress(row, Sql.nullableLong(row, "row_max_attempts")));
        return Sql.one(
                connection,
                claimSql,
                row -> readClaim(row, request, row.getString("detail"), content),
                request.id(),
                request.source(),
                Sql.text(request.orderingKey()),
                request.place().packed(),
                request.revision(),
                request.xid(),
                request.rejected(),
                limitMillis);
    }

    @Override
    Object[] completionParameters(Claim claim) {
        return new Object[] {claim.id(), claim.request().revision(), claim.xid()};
    }

    /** Locks a completed or cancelled row, but not its key. Returns false for any other row. */
    public boolean lockIfFinished(Connection connection, ClaimRequest request) throws SQLException {
        String sql = "SELECT status IN ('COMPLETED', 'CANCELLED') FROM " + table + " WHERE id = ? FOR UPDATE";
        return Sql.isTrue(connection, sql, request.id());
    }

    @Override
    public List<Stamp> stampBlocked(Connection connection, String orderingKey, long after, List<ClaimRequest> queued)
            throws SQLException {
        Array ids = Sql.array(connection, "uuid", queued, ClaimRequest::id);
        Array revisions = Sql.array(connection, "integer", queued, ClaimRequest::revision);
        Array places =
                Sql.array(connection, "bigint", queued, row -> row.place().packed());
        return callBatchStamp(connection, "stamp_behind", orderingKey, after, ids, revisions, places);
    }

    @Override
    public void markDeadLettersPublished(Connection connection, List<UUID> ids, List<Integer> revisions)
            throws SQLException {
        Sql.run(
                connection,
                select("announced_commands", 2),
                connection.createArrayOf("uuid", ids.toArray()),
                connection.createArrayOf("integer", revisions.toArray()));
    }

    /**
     * Leases a claimed row to an external handler: a token on the row replaces the lock. Throws if the claim is lost.
     * Leasing does not raise the revision, or the partition's next owner would skip the record.
     */
    public void acquireLease(Connection connection, Claim claim, UUID token, Duration lease) throws SQLException {
        ClaimRequest row = claim.request();
        String sql = select("begin_external", 6);
        if (!Sql.isTrue(
                connection,
                sql,
                row.id(),
                row.revision(),
                claim.xid(),
                row.place().packed(),
                token,
                lease.toMillis())) {
            throw new SQLException(
                    "the command cannot be updated because this transaction no longer holds its row lock");
        }
    }

    /** Returns false when the lease is lost. */
    public boolean renewLease(Connection connection, ClaimRequest row, UUID token, Duration lease) throws SQLException {
        String sql = select("renew_external", 4);
        return Sql.isTrue(connection, sql, row.id(), row.revision(), token, lease.toMillis());
    }

    /** Turns the lease into a claim of this transaction, so that the result can be stamped. Empty when the lease is lost. */
    public Optional<Claim> convertToClaim(Connection connection, Claim claim, UUID token) throws SQLException {
        ClaimRequest row = claim.request();
        return Sql.first(
                connection,
                select("end_external", 6) + " AS xid WHERE xid IS NOT NULL",
                result -> new Claim(row, Claim.Verdict.RUN, claim.requireRow(), 0, null, "", result.getLong(1)),
                row.id(),
                row.source(),
                Sql.text(claim.requireRow().orderingKey()),
                row.revision(),
                token,
                limitMillis);
    }

    @Override
    Optional<Stamp> stampAs(Connection connection, String state, Claim claim, Object... values) throws SQLException {
        return callStamp(connection, "stamp_" + state, List.of(claim.id()), claim, values);
    }

    static ClaimedRow readContent(ResultSet row, ClaimedRow.Progress progress) throws SQLException {
        String text = row.getString("row_payload");
        byte[] binary = row.getBytes("row_binary");
        String contentType = row.getString("row_content_type");
        Origin origin = new Origin(
                row.getString("row_tenant"),
                row.getString("row_user"),
                row.getString("row_roles"),
                row.getString("row_correlation"),
                row.getString("row_causation"),
                row.getString("row_traceparent"));
        return new ClaimedRow(
                row.getString("row_name"),
                row.getString("row_key"),
                binary != null ? Bytes.of(binary) : text != null ? Bytes.utf8(text) : null,
                contentType != null ? contentType : binary != null ? "application/octet-stream" : "application/json",
                row.getString("row_headers"),
                origin,
                progress,
                row.getLong("lag_ms"));
    }
}
