package io.tailrace.executor.claim;

import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Leases command rows to external handlers, which run outside a transaction. A token on the row replaces the lock.
 * Leasing does not raise the revision, or the partition's next owner would skip the record. Immutable.
 */
public final class CommandLeases {

    private final CommandTable commands;

    CommandLeases(CommandTable commands) {
        this.commands = commands;
    }

    /** Leases a claimed row. Throws if the claim is lost. */
    public void acquire(Connection connection, Claim claim, UUID token, Duration lease) throws SQLException {
        ClaimRequest row = claim.request();
        String sql = commands.select("begin_external", 6);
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
    public boolean renew(Connection connection, ClaimRequest row, UUID token, Duration lease) throws SQLException {
        String sql = commands.select("renew_external", 4);
        return Sql.isTrue(connection, sql, row.id(), row.revision(), token, lease.toMillis());
    }

    /** Turns the lease into a claim of this transaction, so that the result can be stamped. Empty when the lease is lost. */
    public Optional<Claim> convertToClaim(Connection connection, Claim claim, UUID token) throws SQLException {
        ClaimRequest row = claim.request();
        return Sql.first(
                connection,
                commands.select("end_external", 6) + " AS xid WHERE xid IS NOT NULL",
                result -> new Claim(row, Claim.Verdict.RUN, claim.requireRow(), 0, null, "", result.getLong(1)),
                row.id(),
                row.source(),
                Sql.text(claim.requireRow().orderingKey()),
                row.revision(),
                token,
                commands.limitMillis);
    }
}
