package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ExternalTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the lease on a command row while its external handler runs. Renewal starts after a third of the lease and is
 * retried until it succeeds. If the lease is lost or expires, the handler is interrupted, because another worker may
 * have the row. Renewal also stops for a handler that ignores its timeout.
 *
 * <p>The lease is measured on a monotonic clock from before each request, so it expires here no later than in the
 * database. Thread-safe.
 */
final class Lease {

    private static final Logger LOG = LoggerFactory.getLogger(Lease.class);

    private static final int PART = 3;

    private static final int BEATS = 12;

    private final DataSource pool;
    private final ExternalTable table;
    private final Claim row;
    private final UUID token = UUID.randomUUID();
    private final Duration length;
    private long since = System.nanoTime();
    private boolean over;
    private RunGuard.@Nullable Watched run;

    Lease(DataSource pool, ExternalTable table, Claim row, Duration length) {
        this.pool = pool;
        this.table = table;
        this.row = row;
        this.length = length;
    }

    /** Writes the token in the claim's transaction. */
    void begin(Connection connection) throws SQLException {
        table.begin(connection, row, token, length);
    }

    /** Turns the lease into a claim of this transaction. Empty when the lease is lost. */
    Optional<Claim> end(Connection connection) throws SQLException {
        return table.end(connection, row, token);
    }

    /** The interval at which to call {@link #renewWhenDue}. */
    Duration beat() {
        return length.dividedBy(BEATS);
    }

    /** Registers the run to abort when the lease is lost, and returns it. */
    synchronized RunGuard.Watched guards(RunGuard.Watched watched) {
        run = watched;
        if (over) {
            watched.fence();
        }
        return watched;
    }

    /** Renews the lease if that is due, and aborts the run if the lease is lost. Never throws. */
    void renewWhenDue() {
        if (isGivenUp()) {
            return;
        }
        long asked = System.nanoTime();
        if (asked - started() < length.toNanos() / PART) {
            return;
        }
        try (Connection connection = pool.getConnection()) {
            boolean mine = table.renew(connection, row.request(), token, length);
            connection.commit();
            if (mine) {
                renewed(asked);
            } else {
                giveUp("another session has counted an attempt for the row or changed it");
            }
        } catch (SQLException | RuntimeException notNow) {
            LOG.debug("Failed to renew the lease of an external run; will retry: rowId={}", row.id(), notNow);
        }
        if (System.nanoTime() - started() >= length.toNanos()) {
            giveUp("its lease could not be renewed in time");
        }
    }

    private synchronized boolean isGivenUp() {
        if (run != null && run.isOutlasting()) {
            giveUp("its handler is still running after its timeout, so its lease is no longer renewed");
        }
        return over;
    }

    private synchronized long started() {
        return since;
    }

    private synchronized void renewed(long asked) {
        since = asked;
    }

    private synchronized void giveUp(String why) {
        if (over) {
            return;
        }
        over = true;
        LOG.warn("Interrupting an external run because another worker may have its row: rowId={} {}", row.id(), why);
        if (run != null) {
            run.fence();
        }
    }
}
