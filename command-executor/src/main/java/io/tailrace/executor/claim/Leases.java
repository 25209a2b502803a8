package io.tailrace.executor.claim;

import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Leases the rows of a table to handlers that run outside a transaction: a token on the row replaces the lock. Every method
 * runs in the transaction of its connection, and only those that say so end it. Immutable.
 */
public record Leases(RowTable table) {

    /**
     * The token of a lease that no worker holds. To the SQL functions it is a token like any other, so the lease's end uses
     * an attempt. {@code status} recognizes it.
     */
    private static final UUID NO_HOLDER = new UUID(0, 0);

    private static final String NOTE_ERROR =
            "UPDATE %s t SET last_error = ? FROM (SELECT ?::text AS subscription, ?::uuid AS id) q WHERE %s";

    private static final String NOTE_RUN = """
            SELECT %s(q.subscription, q.id, t.created_at, ?::bigint, 0, 'Interrupted', false)
              FROM (SELECT ?::text AS subscription, ?::uuid AS id) q, %s t WHERE %s""";

    private static final String IS_HELD = """
            SELECT t.status = 'PENDING' AND t.claimed_until > pg_catalog.clock_timestamp()
              FROM (SELECT ?::text AS subscription, ?::uuid AS id) q, %s t WHERE %s""";

    private static final String RESERVE = """
            UPDATE %s t SET claimed_until = pg_catalog.clock_timestamp() + ?::bigint * interval '1 millisecond',
                   claim_token = CASE WHEN ? THEN q.id END
              FROM (SELECT ?::text AS subscription, ?::uuid AS id) q WHERE %s""";

    /** The limits and the lock of {@code end_external}. Without a key, the key's lock is NULL. */
    private static final String LOCK_KEY = """
            SELECT pg_catalog.set_config('idle_in_transaction_session_timeout', '%1$s', true),
                   pg_catalog.set_config('statement_timeout', '%1$s', true), pg_catalog.set_config('lock_timeout', '5000', true);
            SELECT pg_catalog.pg_advisory_xact_lock(%2$s(?::text, ?::text, ?::text))""";

    /**
     * One update, because a second pending version of the row would add an index entry that the key's claims must read. With
     * {@code claim_token = ?}, the planner could read the whole index of leased commands instead of finding the id.
     */
    private static final String COMPLETE = """
            UPDATE %s t SET status = 'COMPLETED', completed_at = pg_catalog.clock_timestamp(), not_before = NULL, hold = NULL,
                   claim_token = NULL, claimed_until = NULL
              FROM (SELECT ?::text AS subscription, ?::uuid AS id) q
             WHERE %s AND t.claim_token IS NOT DISTINCT FROM ?::uuid AND t.turn <= ? AND t.status = 'PENDING'
            RETURNING true""";

    private static final String CLAIM_LOST =
            "the row cannot be leased because this transaction no longer holds its lock";

    /**
     * Leases a claimed row, and throws if the claim is lost. Leasing does not raise the revision, or the partition's next
     * owner would skip the record.
     */
    public void acquire(Connection connection, Claim claim, UUID token, Duration lease) throws SQLException {
        Object[] parameters = leaseParameters(claim, token, lease);
        if (!Sql.isTrue(connection, select("begin_external", parameters), parameters)) {
            throw new SQLException(CLAIM_LOST);
        }
    }

    /**
     * Releases the claim's savepoint, leases the row as {@link #acquire} does, and commits, all in one round trip.
     *
     * @param readsCancellation whether to look for a request to cancel the command
     * @return whether it has found such a request
     * @throws SQLException if the claim is lost, or the commit has failed or is in doubt
     */
    public boolean acquireAndCommit(
            Connection connection, Claim claim, UUID token, Duration lease, boolean readsCancellation)
            throws SQLException {
        Object[] parameters = leaseParameters(claim, token, lease);
        String isLeased = "(" + select("begin_external", parameters) + ")";
        RoundTrip trip = new RoundTrip()
                .add(RowTable.RELEASE)
                .add("SELECT false AS is_cancel_requested, " + Completion.failUnless(isLeased), parameters);
        if (readsCancellation && table instanceof CommandTable commands && commands.storesCancelRequests(connection)) {
            trip.add(table.select("is_cancel_requested", 1), claim.id());
        }
        try {
            return trip.add("COMMIT").isTrue(connection);
        } catch (SQLException error) {
            throw Completion.meansClaimLost(error) ? new SQLException(CLAIM_LOST, error) : error;
        }
    }

    private Object[] leaseParameters(Claim claim, UUID token, Duration lease) {
        return Stream.concat(
                        Stream.of(table.completionParameters(claim)),
                        Stream.of(claim.request().place().packed(), token, lease.toMillis()))
                .toArray();
    }

    /** Ends the lease and stamps the row as completed. Returns false, and changes nothing, when the lease is lost. */
    public boolean complete(Connection connection, Claim claim, UUID token) throws SQLException {
        return completion(claim, token).isTrue(connection);
    }

    /** Like {@link #complete}, and commits in the same round trip. */
    public boolean completeAndCommit(Connection connection, Claim claim, UUID token) throws SQLException {
        return completion(claim, token).add("COMMIT").isTrue(connection);
    }

    private RoundTrip completion(Claim claim, UUID token) {
        ClaimRequest row = claim.request();
        return new RoundTrip()
                .add(
                        LOCK_KEY.formatted(table.limitMillis, table.names.qualified("lock_key")),
                        table.channel,
                        row.source(),
                        Sql.text(claim.requireRow().orderingKey()))
                .add(
                        COMPLETE.formatted(table.table, table.rowCondition),
                        table.channel,
                        row.id(),
                        token,
                        row.revision());
    }

    /** Returns false when the lease is lost. */
    public boolean renew(Connection connection, ClaimRequest row, UUID token, Duration lease) throws SQLException {
        Object[] parameters = identifying(row, row.revision(), token, lease.toMillis());
        return Sql.isTrue(connection, select("renew_external", parameters), parameters);
    }

    /** Turns the lease into a claim of this transaction, so that a failure can be stamped. Empty when the lease is lost. */
    public Optional<Claim> convertToClaim(Connection connection, Claim claim, UUID token) throws SQLException {
        ClaimRequest row = claim.request();
        Object key = Sql.text(claim.requireRow().orderingKey());
        Object[] parameters = identifying(row, row.source(), key, row.revision(), token, table.limitMillis);
        return Sql.first(
                connection,
                select("end_external", parameters) + " AS xid WHERE xid IS NOT NULL",
                result -> Claim.run(row, claim.requireRow(), result.getLong(1)),
                parameters);
    }

    /**
     * Makes a claimed row count as running for a while, and the end of that time uses no attempt. A command gets its id as a
     * token, because the index of leased commands needs one.
     */
    public void reserve(Connection connection, Claim claim, Duration time) throws SQLException {
        reserve(connection, claim, OptionalLong.of(time.toMillis()));
    }

    /** Like {@link #reserve}, but the end of that time uses an attempt. */
    public void leaveToExpire(Connection connection, Claim claim, Duration time) throws SQLException {
        acquire(connection, claim, NO_HOLDER, time);
    }

    /** Shows an operator the error of a claimed row before it is stamped. */
    public void noteError(Connection connection, Claim claim, ErrorDetails error) throws SQLException {
        String sql = NOTE_ERROR.formatted(table.table, table.rowCondition);
        Sql.run(connection, sql, RowDecision.formatLastError(error), table.channel, claim.id());
    }

    /** Adds a run that used no attempt to the log of a claimed row, from which {@code trace} reads it. */
    public void noteUnfinishedRun(Connection connection, Claim claim) throws SQLException {
        String sql = NOTE_RUN.formatted(table.names.qualified("note_run"), table.table, table.rowCondition);
        Sql.run(connection, sql, claim.xid(), table.channel, claim.id());
    }

    /** Whether the row has a lease or a reservation that has neither expired nor been ended. Takes no lock. */
    public boolean isHeld(Connection connection, Claim claim) throws SQLException {
        return Sql.isTrue(connection, IS_HELD.formatted(table.table, table.rowCondition), table.channel, claim.id());
    }

    /** Reserves a command without an end. It runs when it is due, and until then a cancellation is only remembered. */
    public void reserveUntilNextRun(Connection connection, Claim claim) throws SQLException {
        reserve(connection, claim, OptionalLong.empty());
    }

    private void reserve(Connection connection, Claim claim, OptionalLong millis) throws SQLException {
        boolean isCommand = switch (table) {
            case CommandTable _ -> true;
            case InboxTable _ -> false;
        };
        String sql = RESERVE.formatted(table.table, table.rowCondition);
        Sql.run(connection, sql, millis, isCommand, table.channel, claim.id());
    }

    /** Each function of the inbox is named after that of commands. */
    private String select(String function, Object[] parameters) {
        String name = switch (table) {
            case CommandTable _ -> function;
            case InboxTable _ -> function + "_delivery";
        };
        return table.select(name, parameters.length);
    }

    private Object[] identifying(ClaimRequest row, Object... values) {
        Stream<Object> identity = switch (table) {
            case CommandTable _ -> Stream.of(row.id());
            case InboxTable _ -> Stream.of(table.channel, row.id());
        };
        return Stream.concat(identity, Stream.of(values)).toArray();
    }
}
