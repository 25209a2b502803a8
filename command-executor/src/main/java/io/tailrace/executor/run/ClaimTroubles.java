package io.tailrace.executor.run;

import io.tailrace.contract.OneLine;
import io.tailrace.executor.claim.AttemptUse;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.intake.Task;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Diagnoses and logs why rows cannot be claimed, such as SQL errors and long-held locks. Thread-safe. */
final class ClaimTroubles {

    private static final Logger LOG = LoggerFactory.getLogger(ClaimTroubles.class);

    /** Bounds the sets that suppress repeated log messages. */
    private static final int MOST_TOLD = 1_000;

    private final RowTable table;
    private final SourceGate gate;

    private final Duration longestRun;

    /** The number of backoffs from a locked row between two queries for the locking session. */
    private final int patience;

    /** Each SQLSTATE is logged once, because the same error usually affects all rows. */
    private final Set<String> loggedStates = ConcurrentHashMap.newKeySet();

    /** Rows whose locking sessions have been logged. */
    private final Set<UUID> blocked = ConcurrentHashMap.newKeySet();

    /** @param longestRun the longest time that a worker locks a row or its key */
    ClaimTroubles(RowTable table, SourceGate gate, Duration longestRun) {
        this.table = table;
        this.gate = gate;
        this.longestRun = longestRun;
        this.patience = (int) longestRun.dividedBy(Step.MAX_BUSY_BACKOFF) + 10;
    }

    /** Logs a failed claim, stamp or commit. {@link SourceGate} reports outages and unmet requirements instead. */
    void refused(Task head, SQLException error) {
        if (AttemptUse.of(error) == AttemptUse.LOST || gate.isDown(error)) {
            return;
        }
        String state = Objects.requireNonNullElse(error.getSQLState(), "none");
        if (loggedStates.size() < MOST_TOLD && loggedStates.add(state)) {
            LOG.warn(
                    "Rows cannot be claimed or stamped and will be retried; logged once per SQLSTATE: {}",
                    head.record(),
                    error);
        }
    }

    /** Returns whether a database-wide outage caused the error. If so, the workers pause until it ends. */
    boolean areOutage(@Nullable Throwable error, Decisions.Facts facts) {
        return Decisions.mayBeOutage(error, facts) && gate.isDown(new SQLException(error));
    }

    /** Logs when a row stays locked or invisible, and when a locked row is free again. */
    void claimed(Connection connection, Task task, Claim.Verdict verdict) throws SQLException {
        ClaimRequest row = task.record().row();
        if (verdict == Claim.Verdict.BUSY) {
            busy(connection, row, task.stepsBack());
        } else if (!blocked.isEmpty() && blocked.remove(row.id())) {
            LOG.info("Claimed a row that another session had locked: rowId={}", row.id());
        }
        if (verdict == Claim.Verdict.UNSEEN && task.stepsBack() == 10) {
            LOG.info("Row waits for its transaction to become visible: {}", task.record());
        }
    }

    private void busy(Connection connection, ClaimRequest row, int stepsBack) throws SQLException {
        if (stepsBack == 0 || stepsBack % patience != 0 || blocked.size() >= MOST_TOLD || blocked.contains(row.id())) {
            return;
        }
        String sessions = table.sessionsWith(connection, row, longestRun);
        if (sessions.isEmpty()) {
            // An external handler has leased the row, or short transactions lock it in succession.
            return;
        }
        blocked.add(row.id());
        LOG.warn(
                "A row cannot be claimed: an open transaction has locked it or its key for longer than the handler "
                        + "timeout. Later rows of the key are blocked. End that transaction, or SELECT pg_terminate_backend(pid): "
                        + "rowId={} key={} sessions={}",
                row.id(),
                OneLine.of(row.orderingKey()),
                OneLine.whole(sessions));
    }
}
