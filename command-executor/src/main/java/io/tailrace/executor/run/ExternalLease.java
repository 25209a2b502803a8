package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CommandTable;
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
final class ExternalLease {

    private static final Logger LOG = LoggerFactory.getLogger(ExternalLease.class);

    private static final int RENEWALS_PER_LEASE = 3;

    private static final int CHECKS_PER_LEASE = 12;

    private final DataSource pool;
    private final CommandTable table;
    private final Claim claim;
    private final UUID token = UUID.randomUUID();
    private final Duration duration;
    private volatile long renewedAtNanos = System.nanoTime();
    private boolean abandoned;
    private HandlerWatchdog.@Nullable WatchedRun run;

    ExternalLease(WorkerContext context, Claim claim) {
        this.pool = context.pool();
        // Only commands have external handlers.
        this.table = (CommandTable) context.table();
        this.claim = claim;
        this.duration = context.settings().config().externalLease();
    }

    /** Writes the token in the claim's transaction. */
    void acquire(Connection connection) throws SQLException {
        table.acquireLease(connection, claim, token, duration);
    }

    /** Turns the lease into a claim of this transaction. Empty when the lease is lost. */
    Optional<Claim> convertToClaim(Connection connection) throws SQLException {
        return table.convertToClaim(connection, claim, token);
    }

    /** The interval at which to call {@link #renewWhenDue}. */
    Duration checkInterval() {
        return duration.dividedBy(CHECKS_PER_LEASE);
    }

    /** Registers the run to abort when the lease is lost, and returns it. */
    synchronized HandlerWatchdog.WatchedRun attach(HandlerWatchdog.WatchedRun watched) {
        run = watched;
        if (abandoned) {
            watched.fence();
        }
        return watched;
    }

    /** Renews the lease if that is due, and aborts the run if the lease is lost. Never throws. */
    void renewWhenDue() {
        if (checkAbandoned()) {
            return;
        }
        long requestNanos = System.nanoTime();
        if (requestNanos - renewedAtNanos < duration.toNanos() / RENEWALS_PER_LEASE) {
            return;
        }
        try (Connection connection = pool.getConnection()) {
            boolean stillOwned = table.renewLease(connection, claim.request(), token, duration);
            connection.commit();
            if (stillOwned) {
                renewedAtNanos = requestNanos;
            } else {
                abandon("another session has counted an attempt for the row or changed it");
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Failed to renew the lease of an external run; will retry: rowId={}", claim.id(), e);
        }
        if (System.nanoTime() - renewedAtNanos >= duration.toNanos()) {
            abandon("its lease could not be renewed in time");
        }
    }

    private synchronized boolean checkAbandoned() {
        if (run != null && run.isStuck()) {
            abandon("its handler is still running after its timeout, so its lease is no longer renewed");
        }
        return abandoned;
    }

    private synchronized void abandon(String reason) {
        if (abandoned) {
            return;
        }
        abandoned = true;
        LOG.warn(
                "Interrupting an external handler because another worker"
                        + " may have taken over its command: rowId={} {}",
                claim.id(),
                reason);
        if (run != null) {
            run.fence();
        }
    }
}
