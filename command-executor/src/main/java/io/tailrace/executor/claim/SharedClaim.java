package io.tailrace.executor.claim;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Locks several rows to run them in one transaction. It takes only the case of a {@link QuickClaim}. The claim and the
 * completion need one round trip each. Not thread-safe.
 */
public final class SharedClaim {

    /**
     * Takes the advisory locks, and leaves the positions of the rows that got theirs for the next statement, whose snapshot is
     * then newer than the locks. Without a key, the key's lock is NULL.
     *
     * <p>Two shared transactions may lock the application's rows in opposite order. The lock timeout ends that sooner than
     * deadlock detection.
     */
    private static final String LOCK = """
            SELECT set_config('tailrace.shared_rows', ARRAY(
                       SELECT e.n FROM (SELECT ?::text) s (channel),
                                       unnest(?::uuid[], ?::text[], ?::text[]) WITH ORDINALITY e (id, source, ordering_key, n)
                        WHERE CASE WHEN pg_try_advisory_xact_lock(%s(s.channel, e.source, e.ordering_key)) IS FALSE THEN false
                                   ELSE %s END)::text, true),
                   set_config('lock_timeout', '100', true), %s, %s""";

    /** The FROM item with the positions that {@link #LOCK} has left, counted from 1. */
    static final String LOCKED = "unnest(current_setting('tailrace.shared_rows')::integer[]) AS locked (n)";

    /** Follows a WITH clause whose query {@code done} returns a row for each completion. */
    static final String ARE_ALL_DONE =
            " SELECT count(*) = ?, %s, %s FROM done".formatted(Completion.WAIT_FOR_FLUSH, Plans.AS_USUAL);

    /** What differs between the tables. Immutable. */
    sealed interface Statements permits SharedCommands, SharedEvents {

        /** The result of {@link SharedClaim#lockSql}. */
        String lock();

        /** Adds the query for the locked rows that may run, with their positions as {@code n} and {@code claim_xid}. */
        void addSelection(RoundTrip trip, Connection connection, List<ClaimRequest> requests) throws SQLException;

        LockedRow read(ResultSet row, ClaimRequest request) throws SQLException;

        /** Adds the statement that completes the rows, and returns whether it has completed all. */
        void addCompletion(RoundTrip trip, Connection connection, List<LockedRow> rows, long xid) throws SQLException;
    }

    /** @param version the {@code ctid}; empty for an event, which has no row yet */
    record LockedRow(Claim claim, String version) {}

    private static final String PLAN_BY_KEY = "SELECT " + Plans.BY_KEY;
    private static final String PLAN_AS_USUAL =
            "SET LOCAL enable_seqscan TO DEFAULT; SET LOCAL plan_cache_mode TO DEFAULT";

    private final Connection connection;
    private final Statements statements;
    private final Map<UUID, LockedRow> rows = new HashMap<>();
    private final Set<UUID> taken = new HashSet<>();

    /** Locks the keys and rows that are free. Of several requests for one row, the first counts. */
    SharedClaim(Connection connection, String channel, Statements statements, List<ClaimRequest> requests)
            throws SQLException {
        this.connection = connection;
        this.statements = statements;
        Set<UUID> seen = new HashSet<>();
        List<ClaimRequest> wanted = requests.stream()
                .filter(request -> seen.add(request.id()) && mayTake(request))
                .toList();
        RoundTrip trip = new RoundTrip()
                .add(
                        statements.lock(),
                        channel,
                        Sql.array(connection, "uuid", wanted, ClaimRequest::id),
                        Sql.array(connection, "text", wanted, ClaimRequest::source),
                        Sql.array(connection, "text", wanted, ClaimRequest::orderingKey));
        statements.addSelection(trip, connection, wanted);
        trip.add(PLAN_AS_USUAL)
                .list(connection, row -> statements.read(row, wanted.get(row.getInt("n") - 1)))
                .forEach(row -> rows.put(row.claim().id(), row));
    }

    /** @param lockRow takes the advisory lock of the row {@code e} itself, if it has one */
    static String lockSql(String lockKey, String lockRow, int limitMillis) {
        return LOCK.formatted(lockKey, lockRow, QuickClaim.LIMITS.formatted(limitMillis), Plans.BY_KEY);
    }

    private static boolean mayTake(ClaimRequest request) {
        EventContent event = request.event();
        return QuickClaim.mayTake(request) && (event == null || !event.payloadOmitted());
    }

    /**
     * Gives out a locked row. Empty if it was not locked, differs from its record, or was given out before: a row can be queued
     * twice. No later row of its key may then run in this transaction.
     */
    public Optional<Claim> take(ClaimRequest request, String name) {
        LockedRow row = rows.get(request.id());
        return row != null
                        && taken.add(request.id())
                        && request.equals(row.claim().request())
                        && name.equals(row.claim().name())
                        && Objects.equals(
                                request.orderingKey(), row.claim().requireRow().orderingKey())
                ? Optional.of(row.claim())
                : Optional.empty();
    }

    /**
     * Completes rows that were taken, and makes the caller's commit wait for the WAL flush.
     *
     * @return false if a row or its key has changed; the caller must then roll back
     * @throws SQLException with SQLSTATE 23505 if a handler has marked one of the events in the inbox
     */
    public boolean complete(List<Claim> ran) throws SQLException {
        if (ran.isEmpty()) {
            return true;
        }
        List<LockedRow> done = ran.stream()
                .map(claim -> Objects.requireNonNull(rows.get(claim.id())))
                .toList();
        RoundTrip trip = new RoundTrip().add(PLAN_BY_KEY);
        statements.addCompletion(trip, connection, done, ran.getFirst().xid());
        return trip.isTrue(connection);
    }
}
