package io.tailrace.executor.limit;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.AdvisoryLocks;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls the functions of {@code R__permits.sql} and {@code R__parking.sql}, which explain the terms. An instance serves
 * one channel. Every method runs in the transaction of its connection. Immutable.
 */
public final class PermitTable {

    private static final List<String> FUNCTIONS = List.of(
            "sync_permits(text,uuid,bigint,jsonb,integer)",
            "confirm_limit(text,text,text[],text,integer,boolean,integer,bigint)",
            "park_flow(text,text,text,text)",
            "wake_limited(text)");

    private static final String UNUSABLE_FUNCTIONS = """
            SELECT quote_ident(current_user) FROM unnest(?::text[]) AS u (f)
            WHERE has_function_privilege(to_regprocedure(f)::oid, 'EXECUTE') IS NOT TRUE""";

    private final String channel;
    private final String schema;
    private final String select;

    public PermitTable(TableNames names, String channel) {
        this.channel = channel;
        this.schema = TableNames.quoted(names.schema());
        this.select = "SELECT * FROM " + schema + ".";
    }

    /**
     * What an executor reports of one bucket.
     *
     * @param period zero for {@code max-running}
     * @param starts the runs that the database may not have counted towards the rate yet
     * @param waitingSince the {@link System#nanoTime} since which a row has waited, if one does
     * @param isShort whether operators should be told that the limit binds
     */
    public record Ask(
            String bucket,
            int capacity,
            Duration period,
            int held,
            int need,
            int want,
            int starts,
            OptionalLong waitingSince,
            boolean isShort) {}

    /**
     * The result of a sync.
     *
     * @param granted for each bucket that was asked about, the permits that the executor may use, including those in use
     * @param contested the buckets of which the executor may have to give permits back
     */
    public record Answer(Map<String, Integer> granted, Set<String> contested) {}

    /** Returns why the database cannot keep limits for this role, with the fix. */
    public Optional<String> findProblem(Connection connection) throws SQLException {
        return Sql.first(
                connection,
                UNUSABLE_FUNCTIONS,
                row ->
                        "role %1$s may not call the functions for limits: GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA %2$s TO %1$s"
                                .formatted(row.getString(1), schema),
                Sql.array(connection, "text", FUNCTIONS, function -> schema + "." + function));
    }

    /** Takes the lock that shows others that the executor is alive, even while it does not sync. */
    public static boolean tryLockPresence(Connection session, UUID executor) throws SQLException {
        return AdvisoryLocks.tryLock(session, "tailrace limits " + executor);
    }

    /**
     * Borrows and returns permits. Other executors wait until the transaction ends.
     *
     * @param generation must rise after a call has failed, which might still arrive and undo a later one
     * @param term how long after this call the executor may still start a run
     */
    public Answer sync(Connection connection, UUID executor, long generation, List<Ask> asks, Duration term)
            throws SQLException {
        record Row(String bucket, @Nullable Long granted) {}
        Map<String, Integer> granted = new HashMap<>();
        Set<String> contested = new HashSet<>();
        List<Row> rows = Sql.list(
                connection,
                select + "sync_permits(?,?,?,?::jsonb,?)",
                row -> new Row(row.getString("bucket"), Sql.nullableLong(row, "granted")),
                channel,
                executor,
                generation,
                toJson(asks),
                Math.toIntExact(term.toMillis()));
        for (Row row : rows) {
            Long permits = row.granted();
            if (permits == null) {
                contested.add(row.bucket());
            } else {
                granted.put(row.bucket(), Math.toIntExact(permits));
            }
        }
        return new Answer(granted, contested);
    }

    private static String toJson(List<Ask> asks) {
        long now = System.nanoTime();
        ArrayNode all = JsonNodeFactory.instance.arrayNode();
        for (Ask ask : asks) {
            var fields = all.addObject()
                    .put("bucket", ask.bucket())
                    .put("capacity", ask.capacity())
                    .put("period_ms", ask.period().toMillis())
                    .put("held", ask.held())
                    .put("need", ask.need())
                    .put("want", ask.want())
                    .put("starts", ask.starts())
                    .put("short", ask.isShort());
            ask.waitingSince().ifPresent(since -> fields.put("waited_ms", TimeUnit.NANOSECONDS.toMillis(now - since)));
        }
        return all.toString();
    }

    /** Records that an executor has the limit, and how many of its parked rows may be awake when none has just run. */
    public void confirm(Connection connection, LimitConfig limit, int minWindow) throws SQLException {
        Sql.run(
                connection,
                select + "confirm_limit(?,?,?,?,?,?,?,?)",
                channel,
                limit.name(),
                connection.createArrayOf("text", limit.names().toArray()),
                limit.describe(),
                minWindow,
                limit.perTenant(),
                limit.rate().map(LimitConfig.Rate::count).orElse(0),
                limit.rate().map(rate -> rate.period().toMillis()).orElse(0L));
    }

    /**
     * Prepares the parking of a row, and returns the hold with which this transaction must stamp it.
     *
     * @param tenant empty for a row without one
     */
    public String park(Connection connection, LimitConfig limit, String name, String tenant) throws SQLException {
        String hold = LimitConfig.HOLD_PREFIX + limit.name() + " " + name + (tenant.isEmpty() ? "" : " " + tenant);
        Sql.run(
                connection,
                select + "park_flow(?,?,?,?)",
                channel,
                hold,
                limit.name(),
                Sql.text(limit.perTenant() ? tenant : null));
        return hold;
    }

    /** Dispatches as many parked rows as are likely to run within seconds. */
    public void wake(Connection connection) throws SQLException {
        Sql.run(connection, select + "wake_limited(?)", channel);
    }
}
