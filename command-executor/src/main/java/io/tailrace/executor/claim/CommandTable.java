package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.RowDecision.ClaimAgain;
import io.tailrace.executor.claim.RowDecision.Complete;
import io.tailrace.executor.claim.RowDecision.Forward;
import io.tailrace.executor.claim.RowDecision.MarkDead;
import io.tailrace.executor.claim.RowDecision.Pause;
import io.tailrace.executor.claim.RowDecision.Readmit;
import io.tailrace.executor.claim.RowDecision.Report;
import io.tailrace.executor.claim.RowDecision.RunHandler;
import io.tailrace.executor.claim.RowDecision.Wait;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Locks commands in the {@code internal_command} table and writes their outcomes. Thread-safe. */
public final class CommandTable extends RowTable {

    /** As {@code complete_command}. It finds the row by id, because a handler that updates the row changes its ctid. */
    private static final String COMPLETE = """
            WITH done AS (
                UPDATE %s c SET status = 'COMPLETED', completed_at = pg_catalog.clock_timestamp(), not_before = NULL, hold = NULL
                 WHERE c.id = ? AND c.turn <= ? AND c.status IN ('PENDING', 'COMPLETED')
                   AND pg_catalog.pg_current_xact_id_if_assigned()::text::bigint = ?
                RETURNING 1)""";

    /**
     * The columns of a claim that only makes a dead letter of a row that the router has rejected. The row may have 64 MiB,
     * and a few of those at once would exhaust the heap. So a payload that no dead letter could hold stays in the table.
     * The name and the headers are cut at lengths at which they are still invalid.
     */
    private static final String OF_REJECTED_ROW = """
            verdict, detail, wait_ms, met, claim_xid, lag_ms, left(row_name, 1024) AS row_name, row_key,
            CASE WHEN octet_length(row_payload) <= 8388608 THEN row_payload END AS row_payload,
            CASE WHEN octet_length(row_binary) <= 8388608 THEN row_binary END AS row_binary,
            row_content_type, left(row_headers, 1048576) AS row_headers, row_tenant, row_user, row_roles, row_correlation,
            row_causation, row_traceparent, row_status, row_turn, row_attempts, row_max_attempts, row_place, row_not_before_ms,
            row_first_failed_ms, row_failed_ms, row_reason, row_error""";

    private static final String MAY_CALL =
            "SELECT coalesce(has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE'), false)";

    private final QuickClaim quick;
    private final SharedCommands shared;
    private final Completion inPlainSql;
    private final Completion byFunction;
    private final String claimSql;
    private final String claimRejectedSql;

    /** False until the role is known to have the right to apply cancellations. */
    private volatile boolean hasCancelRequests;

    /** @param limit the server ends a claim's transaction after this time */
    public CommandTable(TableNames names, Duration limit) {
        super(names, Topics.COMMANDS, names.internalCommand(), DatabaseRequirements.COMMANDS, "t.id = q.id", limit);
        this.quick = new QuickCommandClaim(names, limitMillis);
        this.shared = new SharedCommands(names, limitMillis);
        this.inPlainSql = Completion.of(COMPLETE.formatted(table), "EXISTS (SELECT FROM done)");
        this.byFunction = Completion.of("", names.qualified("complete_command") + "(?,?,?)");
        this.claimSql = select("claim_command", 8);
        this.claimRejectedSql = select(OF_REJECTED_ROW, "claim_command", 8);
    }

    /** Each takes the lock of its key. */
    @Override
    public int maxSharedRows() {
        return 50;
    }

    @Override
    public int maxSharedBytes() {
        return SharedCommands.MAX_BYTES;
    }

    @Override
    Claim callClaimFunction(RoundTrip trip, Connection connection, ClaimRequest request) throws SQLException {
        return trip.add(
                        request.rejected() ? claimRejectedSql : claimSql,
                        request.id(),
                        request.source(),
                        Sql.text(request.orderingKey()),
                        request.place().packed(),
                        request.revision(),
                        request.xid(),
                        request.rejected(),
                        limitMillis)
                .add(SAVEPOINT)
                .first(connection, row -> read(row, request))
                .orElseThrow();
    }

    private static Claim read(ResultSet result, ClaimRequest request) throws SQLException {
        return RowColumns.readClaim(
                result,
                request,
                result.getString("detail"),
                row -> RowColumns.readContent(
                        row, RowColumns.readProgress(row, Sql.nullableLong(row, "row_max_attempts"))));
    }

    @Override
    QuickClaim quickClaim() {
        return quick;
    }

    @Override
    SharedClaim.Statements sharedStatements() {
        return shared;
    }

    @Override
    Completion completion(Connection connection) throws SQLException {
        return QuickClaim.paysOn(connection) ? inPlainSql : byFunction;
    }

    @Override
    Object[] completionParameters(Claim claim) {
        return new Object[] {claim.id(), claim.request().revision(), claim.xid()};
    }

    /**
     * Cancels a claimed command instead of stamping its failure, if somebody has requested that during its run. The row keeps the
     * error. A wait that uses no attempt is spared this round trip, because the database cancels a waiting command by itself.
     */
    public boolean cancelIfRequested(Connection connection, Claim claim, RowDecision decision) throws SQLException {
        int used;
        switch (decision) {
            // A cancellation would hide that the call has succeeded.
            case MarkDead dead when dead.reason() != Reason.ANSWER_REFUSED -> used = dead.attemptsUsed();
            case Wait wait when wait.attemptsUsed() > 0 -> used = wait.attemptsUsed();
            case RunHandler _,
                    Complete _,
                    Report _,
                    Forward _,
                    Wait _,
                    Pause _,
                    MarkDead _,
                    Readmit _,
                    ClaimAgain _ -> {
                return false;
            }
        }
        ErrorDetails details = decision.errorDetails();
        Object error = Sql.text(details == null ? null : RowDecision.formatLastError(details));
        return storesCancelRequests(connection)
                && Sql.isTrue(connection, select("cancel_claimed", 4), claim.id(), claim.xid(), used, error);
    }

    /** Whether a pending command will be cancelled unless its run succeeds. Needs no claim. */
    public boolean isCancelRequested(Connection connection, UUID id) throws SQLException {
        return storesCancelRequests(connection) && Sql.isTrue(connection, select("is_cancel_requested", 1), id);
    }

    boolean storesCancelRequests(Connection connection) throws SQLException {
        if (!hasCancelRequests
                && Sql.isTrue(connection, MAY_CALL, names.qualified("cancel_claimed") + "(uuid,bigint,integer,text)")) {
            hasCancelRequests = true;
        }
        return hasCancelRequests;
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

    @Override
    Optional<Stamp> stampAs(Connection connection, String state, Claim claim, Object... values) throws SQLException {
        return callStamp(connection, "stamp_" + state, List.of(claim.id()), claim, values);
    }
}
