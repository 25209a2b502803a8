package io.tailrace.executor.claim;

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
 * runs in the transaction of its connection. Immutable.
 */
public record Leases(RowTable table) {

    private static final String RESERVE = """
            UPDATE %s t SET claimed_until = pg_catalog.clock_timestamp() + ?::bigint * interval '1 millisecond',
                   claim_token = CASE WHEN ? AND pg_catalog.to_regproc(?) IS NOT NULL THEN q.id END
              FROM (SELECT ?::text AS subscription, ?::uuid AS id) q WHERE %s""";

    /**
     * Leases a claimed row, and throws if the claim is lost. Leasing does not raise the revision, or the partition's next
     * owner would skip the record.
     */
    public void acquire(Connection connection, Claim claim, UUID token, Duration lease) throws SQLException {
        Object[] parameters = Stream.concat(
                        Stream.of(table.completionParameters(claim)),
                        Stream.of(claim.request().place().packed(), token, lease.toMillis()))
                .toArray();
        if (!Sql.isTrue(connection, select("begin_external", parameters), parameters)) {
            throw new SQLException("the row cannot be leased because this transaction no longer holds its lock");
        }
    }

    /** Returns false when the lease is lost. */
    public boolean renew(Connection connection, ClaimRequest row, UUID token, Duration lease) throws SQLException {
        Object[] parameters = identifying(row, row.revision(), token, lease.toMillis());
        return Sql.isTrue(connection, select("renew_external", parameters), parameters);
    }

    /** Turns the lease into a claim of this transaction, so that the result can be stamped. Empty when the lease is lost. */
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
     * token, because the index of leased commands needs one. The claim of a schema that has not been migrated would count an
     * attempt for that token, so it gets none there.
     */
    public void reserve(Connection connection, Claim claim, Duration time) throws SQLException {
        reserve(connection, claim, OptionalLong.of(time.toMillis()));
    }

    /** Reserves a command without an end. It runs when it is due, and until then a cancellation is only remembered. */
    public void reserveUntilNextRun(Connection connection, Claim claim) throws SQLException {
        reserve(connection, claim, OptionalLong.empty());
    }

    private void reserve(Connection connection, Claim claim, OptionalLong millis) throws SQLException {
        Sql.run(
                connection,
                RESERVE.formatted(table.table, table.rowCondition),
                millis,
                table instanceof CommandTable,
                table.names.qualified("begin_external_delivery"),
                table.channel,
                claim.id());
    }

    /** Each function of the inbox is named after that of commands. */
    private String select(String function, Object[] parameters) {
        return table.select(table instanceof InboxTable ? function + "_delivery" : function, parameters.length);
    }

    private Object[] identifying(ClaimRequest row, Object... values) {
        Stream<Object> identity =
                table instanceof InboxTable ? Stream.of(table.channel, row.id()) : Stream.of(row.id());
        return Stream.concat(identity, Stream.of(values)).toArray();
    }
}
