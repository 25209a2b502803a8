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

/** Finds out and tells what keeps rows from being claimed, so that none of them waits without a word. Thread-safe. */
final class ClaimTroubles {

    private static final Logger LOG = LoggerFactory.getLogger(ClaimTroubles.class);

    /** Names and rows are without end, the memory of what was told is not. */
    private static final int MOST_TOLD = 1_000;

    private final RowTable table;
    private final SourceGate gate;

    private final Duration longestRun;

    /** Steps back from a row that another session has, before that session is looked for. */
    private final int patience;

    /** SQLSTATEs that kept rows from their claims, each told once: what keeps one row keeps them all. */
    private final Set<String> refused = ConcurrentHashMap.newKeySet();

    /** Rows of which it was told who has them. */
    private final Set<UUID> blocked = ConcurrentHashMap.newKeySet();

    /** @param longestRun no worker has a row or its key for longer */
    ClaimTroubles(RowTable table, SourceGate gate, Duration longestRun) {
        this.table = table;
        this.gate = gate;
        this.longestRun = longestRun;
        this.patience = (int) longestRun.dividedBy(Step.MAX_BUSY_BACKOFF) + 10;
    }

    /** A claim, a stamp or its commit was refused. An outage, or what an operator has to mend, is the gate's to tell. */
    void refused(Task head, SQLException error) {
        if (AttemptUse.of(error) == AttemptUse.LOST || gate.isDown(error)) {
            return;
        }
        String state = Objects.requireNonNullElse(error.getSQLState(), "none");
        if (refused.size() < MOST_TOLD && refused.add(state)) {
            LOG.warn(
                    "Rows cannot be claimed or stamped, each is tried until it can; said once per SQLSTATE: {}",
                    head.record(),
                    error);
        }
    }

    /** Whether a run has ended so because of an outage, which others meet too. Then no row is handed out until it is over. */
    boolean areOutage(@Nullable Throwable error, Decisions.Facts facts) {
        return Decisions.mayBeOutage(error, facts) && gate.isDown(new SQLException(error));
    }

    /** Logs when a row stays locked or invisible, and when a locked row is free again. */
    void claimed(Connection connection, Task task, Claim.Verdict verdict) throws SQLException {
        ClaimRequest row = task.record().row();
        if (verdict == Claim.Verdict.BUSY) {
            busy(connection, row, task.stepsBack());
        } else if (!blocked.isEmpty() && blocked.remove(row.id())) {
            LOG.info("The row that another session had locked is claimed: rowId={}", row.id());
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
            // An external handler has it, or others that come and go.
            return;
        }
        blocked.add(row.id());
        LOG.warn(
                "A row cannot be claimed, an open transaction has locked it or its key for longer than any handler may run; what is behind it"
                        + " waits too. End that transaction, or SELECT pg_terminate_backend(pid): rowId={} key={} sessions={}",
                row.id(),
                OneLine.of(row.orderingKey()),
                OneLine.whole(sessions));
    }
}
