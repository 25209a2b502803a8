package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;

/** The {@link QuickClaim} of an event, which must have neither an inbox row nor the mark of an erasure. Immutable. */
final class QuickEventClaim implements QuickClaim {

    /** The columns for {@link #readUnstamped}, and the claim's transaction. */
    static final String COLUMNS =
            "pg_current_xact_id()::text::bigint AS claim_xid, (date_part('epoch', now()) * 1000)::bigint AS now_ms";

    /** For the event {@code e}. Not an EXISTS, which the planner could turn into a join that reads the whole subscription. */
    static final String HAS_NO_ROW =
            "(SELECT true FROM %1$s d WHERE d.subscription = e.subscription AND d.event_id = e.id) IS NULL";

    /** An event that an erasure has marked is left to {@code claim_delivery}. */
    static final String IS_UNMARKED = "(SELECT true FROM %s m WHERE m.id = e.id) IS NULL";

    /** Index: (subscription, source, ordering_key, place), in which a row that never waited has no entry. */
    static final String KEY_IS_FREE = """
            (SELECT w.place FROM %1$s w
              WHERE w.subscription = e.subscription AND w.source = e.source AND w.ordering_key = e.ordering_key
                AND w.place IS NOT NULL AND (w.status = 'PENDING' OR w.halts) ORDER BY w.place LIMIT 1) IS NULL""";

    /**
     * Without a key, the key's lock is NULL. OFFSET hides the values from the planner. It would otherwise find a cheaper plan
     * for an event without a key, and therefore plan each claim again.
     */
    private static final String CLAIM = """
            SELECT set_config('tailrace.running_delivery',
                       CASE WHEN pg_try_advisory_xact_lock(%1$s(?::text, ?::text, ?::text)) IS FALSE THEN ''
                            WHEN pg_try_advisory_xact_lock(%1$s(?::text, ?::uuid)) THEN ?::text ELSE '' END, true),
                   %2$s;
            SELECT %3$s
              FROM (SELECT ?::text AS subscription, ?::uuid AS id, ?::text AS source, ?::text AS ordering_key OFFSET 0) e
             WHERE current_setting('tailrace.running_delivery') <> '' AND %4$s AND %5$s AND %6$s""";

    private final String subscription;
    private final String sql;

    QuickEventClaim(String subscription, TableNames names, int limitMillis) {
        String table = names.qualified(TableNames.DELIVERY);
        this.subscription = subscription;
        this.sql = CLAIM.formatted(
                names.qualified("lock_key"),
                LIMITS.formatted(limitMillis),
                COLUMNS,
                HAS_NO_ROW.formatted(table),
                KEY_IS_FREE.formatted(table),
                IS_UNMARKED.formatted(names.qualified(TableNames.ERASED_EVENT)));
    }

    @Override
    public RoundTrip addTo(RoundTrip trip, ClaimRequest request) {
        Object key = Sql.text(request.orderingKey());
        String running = subscription + " " + request.id();
        return trip.add(
                sql,
                subscription,
                request.source(),
                key,
                subscription,
                request.id(),
                running,
                subscription,
                request.id(),
                request.source(),
                key);
    }

    @Override
    public Optional<Claim> read(ResultSet row, ClaimRequest request) throws SQLException {
        return Optional.of(Claim.run(request, readUnstamped(row, request), row.getLong("claim_xid")));
    }

    @Override
    public String giveUp() {
        return "SET LOCAL tailrace.running_delivery = ''";
    }

    static ClaimedRow readUnstamped(ResultSet row, ClaimRequest request) throws SQLException {
        long lagMillis = row.getLong("now_ms") - request.requireEvent().raw().committedMillis();
        return ClaimedRow.ofEvent(request, ClaimedRow.Progress.unstamped(OptionalInt.empty()), Math.max(0, lagMillis));
    }
}
