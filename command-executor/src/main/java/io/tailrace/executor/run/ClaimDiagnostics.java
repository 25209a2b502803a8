package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.consumer.RowTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs why a row cannot be claimed: a long-held lock, or a commit that is not visible yet. Thread-safe. */
final class ClaimDiagnostics {

    private static final Logger LOG = LoggerFactory.getLogger(ClaimDiagnostics.class);

    /** Bounds the set that suppresses repeated log messages. */
    private static final int MAX_LOGGED = 1_000;

    private final RowTable table;

    private final Duration handlerTimeout;

    /** The number of backoffs from a locked row between two queries for the locking session. */
    private final int backoffsPerLockCheck;

    /** Rows whose locking sessions have been logged. */
    private final Set<UUID> loggedRows = ConcurrentHashMap.newKeySet();

    /** @param handlerTimeout the longest time that a worker locks a row or its key */
    ClaimDiagnostics(RowTable table, Duration handlerTimeout) {
        this.table = table;

        this.handlerTimeout = handlerTimeout;
        this.backoffsPerLockCheck = (int) handlerTimeout.dividedBy(RowResult.MAX_BUSY_BACKOFF) + 10;
    }

    /** Logs when a row stays locked or invisible, and when a locked row is free again. */
    void onClaim(Connection connection, RowTask task, Claim.Verdict verdict) throws SQLException {
        ClaimRequest row = task.record().row();
        if (verdict == Claim.Verdict.BUSY) {
            logLockHolders(connection, row, task.backoffs());
        } else if (!loggedRows.isEmpty() && loggedRows.remove(row.id())) {
            LOG.info(
                    "Another database session has released its lock on a row; the row's handler can run now: rowId={}",
                    row.id());
        }
        if (verdict == Claim.Verdict.UNSEEN && task.backoffs() == 10) {
            LOG.info(
                    "A row arrived through Kafka before its commit is visible"
                            + " in PostgreSQL; its handler runs once it is: {}",
                    task.record());
        }
    }

    private void logLockHolders(Connection connection, ClaimRequest row, int backoffs) throws SQLException {
        if (backoffs == 0
                || backoffs % backoffsPerLockCheck != 0
                || loggedRows.size() >= MAX_LOGGED
                || loggedRows.contains(row.id())) {
            return;
        }
        String sessions = table.describeLockHolders(connection, row, handlerTimeout);
        if (sessions.isEmpty()) {
            // An external handler has leased the row, or short transactions lock it in succession.
            return;
        }
        loggedRows.add(row.id());
        LOG.warn(
                "A row cannot be claimed: an open transaction has locked it or its key for longer than the handler "
                        + "timeout. Later rows of the key are blocked. End that transaction, or SELECT pg_terminate_backend(pid): "
                        + "rowId={} key={} sessions={}",
                row.id(),
                SafeText.of(row.orderingKey()),
                SafeText.singleLine(sessions));
    }
}
