package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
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
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.SessionSettings;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.postgresql.PGConnection;

/**
 * Locks (claims) command or inbox rows and writes (stamps) their outcomes. Every method runs in the transaction of its
 * connection, and only those that say so end it. The SQL functions document their locks. Thread-safe.
 *
 * <p>A completion that a claim finds may not be durable yet, because its wait for a standby may have been cancelled. After the
 * verdict {@code SETTLED}, a worker must therefore commit its row lock before the offset advances.
 */
public abstract sealed class RowTable permits CommandTable, InboxTable {

    /** One name for all rows, so that the server parses the claim once. */
    static final String SAVEPOINT = "SAVEPOINT tailrace_claimed";

    /**
     * Precedes every stamp. A row that the transaction locks and a subtransaction updates gets a MultiXact. Its old index entries are
     * then never marked dead, and each order check visits all rows completed since the last VACUUM.
     */
    static final String RELEASE = "RELEASE " + SAVEPOINT;

    /** The application's connection may have any defaults. Behind a pooler, a chained transaction may have them too. */
    private static final String SETTINGS = SessionSettings.transactionSql(SessionPurpose.WORKER, false);

    private static final String REFUND = """
            UPDATE %1$s c
               SET status = 'PENDING', attempts = ?, reason = ?, last_error = ?, not_before = to_timestamp(?::bigint / 1000.0),
                   first_failed_at = to_timestamp(?::bigint / 1000.0), failed_at = to_timestamp(?::bigint / 1000.0)
             WHERE c.ctid = (SELECT t.ctid FROM (SELECT ?::text AS subscription, ?::uuid AS id) q, %1$s t
                              WHERE %2$s AND t.turn = ? AND t.status IN ('PENDING', 'DEAD')
                                AND ceil(extract(epoch FROM t.failed_at) * 1000) = ?::bigint
                                FOR UPDATE OF t SKIP LOCKED)""";

    private static final String ASK_ROW =
            "SELECT %s FROM (SELECT ?::text AS subscription, ?::uuid AS id) q, %s t WHERE %s";

    final TableNames names;
    final String channel;
    final String table;
    final int limitMillis;
    final String rowCondition;
    private final DatabaseRequirements requirements;

    /**
     * @param rowCondition selects the row {@code t} by {@code q.id} and {@code q.subscription}
     * @param limit the server ends a claim's transaction after this time
     */
    RowTable(
            TableNames names,
            String channel,
            String table,
            DatabaseRequirements requirements,
            String rowCondition,
            Duration limit) {
        this.names = names;
        this.channel = channel;
        this.table = names.qualified(table);
        this.limitMillis = Math.toIntExact(limit.toMillis());
        this.requirements = requirements;
        this.rowCondition = rowCondition;
    }

    /** Returns the unmet database requirements, each with its fix. */
    public List<String> checkRequirements(Connection connection) throws SQLException {
        return requirements.findUnmet(connection, this);
    }

    /**
     * Fails if row-level security applies to this connection. A policy that hides a row raises no error of its own, and makes
     * the row look deleted or locked. Call this in the claim's transaction, whose lock keeps the table's settings as they are.
     */
    public void requireNoRowSecurity(Connection connection) throws SQLException {
        if (Sql.isTrue(connection, "SELECT row_security_active(?::text)", table)) {
            throw new SQLException("row-level security hides rows of " + table + " from the executor");
        }
    }

    /**
     * Tries to lock the row and its key. Also sets the savepoint for {@link #rollbackToSavepoint}. A completion may not be durable
     * yet, so the caller must commit before it acts on a settled row.
     */
    public Claim claim(Connection connection, ClaimRequest request) throws SQLException {
        return claimAfter(new RoundTrip(), connection, request);
    }

    /**
     * Like {@link #claim}, as the first statement of a transaction that the application has begun. Applies a worker's settings in
     * the same round trip.
     */
    public Claim openAndClaim(Connection connection, ClaimRequest request) throws SQLException {
        return claimAfter(new RoundTrip().add(SETTINGS), connection, request);
    }

    /** Sends the trip's statements with the claim. A quick claim that finds no row costs a second round trip. */
    private Claim claimAfter(RoundTrip trip, Connection connection, ClaimRequest request) throws SQLException {
        if (!QuickClaim.mayTake(request) || !QuickClaim.paysOn(connection)) {
            return callClaimFunction(asWorker(trip), connection, request);
        }
        QuickClaim quick = quickClaim();
        Optional<Claim> taken = quick.addTo(trip, request)
                .add(SAVEPOINT)
                .first(connection, row -> quick.read(row, request))
                .flatMap(claim -> claim);
        return taken.isPresent()
                ? taken.get()
                : callClaimFunction(asWorker(new RoundTrip().add(RELEASE).add(quick.giveUp())), connection, request);
    }

    /** Adds what the claim function needs to know of a worker. */
    RoundTrip asWorker(RoundTrip trip) {
        return trip;
    }

    /** Locks the rows that can run in one transaction: at most {@link #maxSharedRows}. Sets no savepoint. */
    public SharedClaim claimMany(Connection connection, List<ClaimRequest> requests) throws SQLException {
        return new SharedClaim(connection, channel, sharedStatements(), requests);
    }

    /** PostgreSQL reserves 64 locks for a transaction by default. */
    public abstract int maxSharedRows();

    /** The payloads that a shared claim may hold. */
    public abstract int maxSharedBytes();

    /** Stamps the row as completed. If this returns false the claim is lost, and the caller must roll back. */
    public boolean complete(Connection connection, Claim claim) throws SQLException {
        return Sql.isTrue(connection, completion(connection).alone(), completionParameters(claim));
    }

    /** Like {@link #complete}, and releases the claim's savepoint first. The caller's commit then waits for the WAL flush. */
    public boolean releaseAndComplete(Connection connection, Claim claim) throws SQLException {
        return runUnlessClaimLost(connection, durableCompletion(connection, claim));
    }

    /** Like {@link #releaseAndComplete}, and commits in the same round trip. */
    public boolean completeAndCommit(Connection connection, Claim claim) throws SQLException {
        return runUnlessClaimLost(
                connection, durableCompletion(connection, claim).add("COMMIT"));
    }

    /**
     * Like {@link #completeAndCommit}, and claims the next row in the same round trip. The server begins that claim only when the
     * commit is durable.
     *
     * @return empty if the first claim is lost; the caller must then roll back
     * @throws SQLException if the commit has failed or is in doubt
     */
    public Optional<Claim> completeAndClaim(Connection connection, Claim done, ClaimRequest next) throws SQLException {
        RoundTrip trip = durableCompletion(connection, done).add("COMMIT AND CHAIN");
        // A connection to a pooler does not notice that a chained transaction begins.
        if (!(connection.unwrap(Connection.class) instanceof PGConnection)) {
            trip.add(SETTINGS);
        }
        try {
            return Optional.of(claimAfter(trip, connection, next));
        } catch (SQLException error) {
            if (Completion.meansClaimLost(error)) {
                return Optional.empty();
            }
            // An error of the next claim is no failure of this row. But it may hide that the standby has not confirmed
            // the commit.
            throw hasCommitted(connection, done, error)
                    ? new SQLException(error.getMessage(), Commits.RESOLUTION_UNKNOWN, error)
                    : error;
        }
    }

    private static boolean hasCommitted(Connection connection, Claim claim, SQLException error) {
        try {
            connection.rollback();
            return Commits.hasCommitted(connection, claim.xid());
        } catch (SQLException unknown) {
            error.addSuppressed(unknown);
            return false;
        }
    }

    private RoundTrip durableCompletion(Connection connection, Claim claim) throws SQLException {
        return new RoundTrip().add(RELEASE).add(completion(connection).durable(), completionParameters(claim));
    }

    /** Sends the trip's statements, the table's claim function and the savepoint. */
    abstract Claim callClaimFunction(RoundTrip trip, Connection connection, ClaimRequest request) throws SQLException;

    abstract QuickClaim quickClaim();

    abstract SharedClaim.Statements sharedStatements();

    abstract Completion completion(Connection connection) throws SQLException;

    abstract Object[] completionParameters(Claim claim);

    /** Rolls back the handler's writes and keeps the claim's locks. Works once for each claim. */
    public void rollbackToSavepoint(Connection connection) throws SQLException {
        Sql.run(connection, "ROLLBACK TO " + SAVEPOINT + "; " + RELEASE);
    }

    /**
     * Stamps the row as waiting, paused or dead, and leaves the transaction open.
     *
     * @param stopsKey whether later rows of a dead row's key wait for an operator
     * @return empty when the claim is lost, or the decision stores nothing
     */
    public Optional<Stamp> stamp(Connection connection, Claim claim, RowDecision decision, boolean stopsKey)
            throws SQLException {
        ErrorDetails details = decision.errorDetails();
        Object error = Sql.text(details == null ? null : RowDecision.formatLastError(details));
        return switch (decision) {
            case Wait(int attemptsUsed, RetryTime due, var _, var _) ->
                stampAs(connection, "waiting", claim, attemptsUsed, due.waitMillis(), due.epochMillis(), error);
            case Pause(String name, var _) -> stampAs(connection, "held", claim, name, error);
            case MarkDead(int attemptsUsed, Reason reason, var _) ->
                stampAs(connection, "dead", claim, attemptsUsed, reason.text(), error, stopsKey);
            case RunHandler _, Complete _, Report _, Forward _, Readmit _, ClaimAgain _ -> Optional.empty();
        };
    }

    /** Calls this table's function for a state, such as {@code stamp_waiting} or {@code stamp_delivery_waiting}. */
    abstract Optional<Stamp> stampAs(Connection connection, String state, Claim claim, Object... values)
            throws SQLException;

    /**
     * Stamps queued rows as blocked by a waiting row of their key. The transaction must hold the key's lock.
     *
     * @param after packed place of the waiting row; only later rows are stamped
     * @param queued at least one row
     * @return the stamped rows; the others must be claimed one by one
     */
    public abstract List<Stamp> stampBlocked(
            Connection connection, String orderingKey, long after, List<ClaimRequest> queued) throws SQLException;

    /** Records that Kafka has acknowledged the dead letters of these rows at these revisions. */
    public abstract void markDeadLettersPublished(Connection connection, List<UUID> ids, List<Integer> revisions)
            throws SQLException;

    /** Whether a dead row stops its key. */
    public boolean stopsKey(Connection connection, ClaimRequest request) throws SQLException {
        return Sql.isTrue(connection, ASK_ROW.formatted("t.halts", table, rowCondition), channel, request.id());
    }

    /** Whether Kafka has taken a request for the row's dead letter. */
    public boolean isAnnounced(Connection connection, ClaimRequest dead) throws SQLException {
        String sql = ASK_ROW.formatted("t.announced_at IS NOT NULL", table, rowCondition);
        return Sql.isTrue(connection, sql, channel, dead.id());
    }

    /**
     * Removes a provisional failure that was stamped before a run. Does nothing if the row is locked or has another stamp.
     *
     * @param failure identified by revision and time: if its commit failed, another worker may have stamped the same revision
     * @param before the row's state before that stamp; revision and place are not restored
     */
    public void refundAttempt(Connection connection, Stamp failure, ClaimedRow.Progress before) throws SQLException {
        Sql.run(
                connection,
                REFUND.formatted(table, rowCondition),
                before.attempts(),
                before.reason(),
                before.error(),
                before.notBeforeMillis(),
                before.firstFailedMillis(),
                before.failedMillis(),
                channel,
                failure.id(),
                failure.revision(),
                failure.failedMillis());
    }

    /**
     * Describes the sessions that lock a row or its key; empty when there are none.
     *
     * @param olderThan leaves out younger transactions, which belong to other workers
     */
    public String describeLockHolders(Connection connection, ClaimRequest request, Duration olderThan)
            throws SQLException {
        return new LockHolders(names, channel, table, rowCondition).describe(connection, request, olderThan);
    }

    /** The query that calls a function of the schema. */
    final String select(String function, int parameters) {
        return select("*", function, parameters);
    }

    final String select(String columns, String function, int parameters) {
        return "SELECT " + columns + " FROM " + names.qualified(function) + "(?" + ",?".repeat(parameters - 1) + ")";
    }

    /** Calls a stamp function with the row's identity, the claim's fence and the values. */
    final Optional<Stamp> callStamp(
            Connection connection, String function, List<Object> identity, Claim claim, Object... values)
            throws SQLException {
        ClaimRequest request = claim.request();
        List<Object> parameters = new ArrayList<>(identity);
        Collections.addAll(
                parameters, request.revision(), claim.xid(), request.place().packed());
        Collections.addAll(parameters, values);
        return Sql.first(
                connection,
                select(function, parameters.size()),
                row -> RowColumns.readStamp(
                        row, request.id(), row.getLong("wait_ms"), Sql.nullableLong(row, "not_before_ms")),
                parameters.toArray());
    }

    final List<Stamp> callBatchStamp(Connection connection, String function, Object... parameters) throws SQLException {
        return Sql.list(
                connection,
                select(function, parameters.length),
                row -> RowColumns.readStamp(row, row.getObject("id", UUID.class), 0, null),
                parameters);
    }

    private static boolean runUnlessClaimLost(Connection connection, RoundTrip trip) throws SQLException {
        try {
            trip.run(connection);
            return true;
        } catch (SQLException error) {
            if (Completion.meansClaimLost(error)) {
                return false;
            }
            throw error;
        }
    }
}
