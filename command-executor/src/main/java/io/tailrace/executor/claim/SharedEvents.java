package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.claim.SharedClaim.LockedRow;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The statements of a {@link SharedClaim} of events. Immutable. */
final class SharedEvents implements SharedClaim.Statements {

    /** Tells {@code begin_delivery} that a handler runs here, but names no event. */
    private static final String SET_RUNNING = ", set_config('tailrace.running_delivery', 'shared', true)";

    private static final String SELECT = """
            SELECT e.n, %s
              FROM (SELECT locked.n, ?::text AS subscription, (?::uuid[])[locked.n] AS id, (?::text[])[locked.n] AS source,
                           (?::text[])[locked.n] AS ordering_key
                      FROM %s) e
             WHERE %s AND %s AND %s""";

    /**
     * Has no ON CONFLICT. If a handler has marked an event through the inbox, it may be a neighbour, whose own handler must then
     * not run.
     */
    private static final String COMPLETE = """
            WITH done AS (
                INSERT INTO %s (subscription, event_id, event_name, source, ordering_key, raw_partition, raw_offset, status,
                        completed_at)
                SELECT e.*, 'COMPLETED', pg_catalog.clock_timestamp()
                  FROM (SELECT ?::text AS subscription, u.*
                          FROM unnest(?::uuid[], ?::text[], ?::text[], ?::text[], ?::integer[], ?::bigint[])
                                   AS u (id, name, source, ordering_key, raw_partition, raw_offset)) e
                 WHERE (SELECT pg_catalog.pg_current_xact_id_if_assigned()::text::bigint) = ? AND %s
                RETURNING 1)""";

    private final String subscription;
    private final String lock;
    private final String select;
    private final String complete;

    SharedEvents(String subscription, TableNames names, int limitMillis) {
        String table = names.qualified(TableNames.DELIVERY);
        String lockKey = names.qualified("lock_key");
        String keyIsFree = QuickEventClaim.KEY_IS_FREE.formatted(table);
        String lockRow = "pg_try_advisory_xact_lock(%s(s.channel, e.id))".formatted(lockKey);
        this.subscription = subscription;
        this.lock = SharedClaim.lockSql(lockKey, lockRow, limitMillis) + SET_RUNNING;
        this.select = SELECT.formatted(
                QuickEventClaim.COLUMNS,
                SharedClaim.LOCKED,
                QuickEventClaim.HAS_NO_ROW.formatted(table),
                keyIsFree,
                QuickEventClaim.IS_UNMARKED.formatted(names.qualified(TableNames.ERASED_EVENT)));
        this.complete = COMPLETE.formatted(table, keyIsFree) + SharedClaim.ARE_ALL_DONE;
    }

    @Override
    public String lock() {
        return lock;
    }

    @Override
    public void addSelection(RoundTrip trip, Connection connection, List<ClaimRequest> requests) throws SQLException {
        trip.add(
                select,
                subscription,
                Sql.array(connection, "uuid", requests, ClaimRequest::id),
                Sql.array(connection, "text", requests, ClaimRequest::source),
                Sql.array(connection, "text", requests, ClaimRequest::orderingKey));
    }

    @Override
    public LockedRow read(ResultSet row, ClaimRequest request) throws SQLException {
        return new LockedRow(
                Claim.run(request, QuickEventClaim.readUnstamped(row, request), row.getLong("claim_xid")), "");
    }

    @Override
    public void addCompletion(RoundTrip trip, Connection connection, List<LockedRow> rows, long xid)
            throws SQLException {
        List<ClaimRequest> requests =
                rows.stream().map(row -> row.claim().request()).toList();
        List<EventContent> events =
                requests.stream().map(ClaimRequest::requireEvent).toList();
        trip.add(
                complete,
                subscription,
                Sql.array(connection, "uuid", requests, ClaimRequest::id),
                Sql.array(connection, "text", events, EventContent::name),
                Sql.array(connection, "text", requests, ClaimRequest::source),
                Sql.array(connection, "text", requests, ClaimRequest::orderingKey),
                Sql.array(
                        connection,
                        "integer",
                        events,
                        event -> orNull(event.raw().knownPartition())),
                Sql.array(
                        connection,
                        "bigint",
                        events,
                        event -> orNull(event.raw().knownOffset())),
                xid,
                rows.size());
    }

    private static @Nullable Integer orNull(OptionalInt number) {
        return number.isPresent() ? number.getAsInt() : null;
    }

    private static @Nullable Long orNull(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : null;
    }
}
