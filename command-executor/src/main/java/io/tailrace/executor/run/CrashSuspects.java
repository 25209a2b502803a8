package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.reply.ExecutorReply;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts an attempt for a row whose handler crashes the process, so that the row cannot cause an endless crash loop.
 *
 * <p>The first rows of a partition whose owner died are suspects; that first crash is not counted. A suspect gets a
 * committed provisional failure before it runs, and the run's transaction removes that failure. If this process dies
 * too, the failure stays and the next owner reports it. Suspects of one channel run one at a time, so that a crash
 * costs only one of them an attempt. Thread-safe.
 */
record CrashSuspects(DataSource pool, RowTable table, ExecutorConfig config) {

    private static final Logger LOG = LoggerFactory.getLogger(CrashSuspects.class);

    private static final String WORKER_DIED_ERROR = ExecutorReply.formatLastError(FailurePolicy.WORKER_DIED);

    /** Claims a row. Its provisional failure, if any, is removed in the same transaction. */
    Claim claim(Connection connection, RowTask task) throws SQLException {
        ClaimRequest request = task.record().row();
        ClaimState state = ClaimState.of(task);
        if (state.failure != null) {
            request = request.withRevision(state.failure.revision());
            if (state.beforeFailure != null) {
                table.refundAttempt(connection, state.failure, state.beforeFailure);
            }
        }
        Claim claim = table.claim(connection, request);
        if (claim.verdict() != Claim.Verdict.REPEAT || !crashedInLastAttempt(claim.requireRow())) {
            return claim;
        }
        // The row must be stamped dead at its own revision. If it is blocked, that happens on its next dispatch.
        Claim current = table.claim(
                connection, request.withRevision(claim.requireRow().progress().revision()));
        return current.verdict() == Claim.Verdict.RUN ? current : claim;
    }

    boolean crashedInLastAttempt(ClaimedRow row) {
        ClaimedRow.Progress progress = row.progress();
        if (row.isDead() || !WORKER_DIED_ERROR.equals(progress.error())) {
            return false;
        }
        RetryPolicy policy = config.policyOf(row.name());
        return progress.attempts() >= progress.maxAttempts().orElse(policy.maxAttempts());
    }

    boolean needsProvisionalFailure(RowTask task) {
        return task.isSuspect() && ClaimState.of(task).beforeFailure == null;
    }

    /** Ends the claim's transaction. No reply is sent for the failure while this process lives. */
    void commitProvisionalFailure(Connection connection, RowTask task, Claim claim, RowDecision.Wait failure)
            throws SQLException {
        Stamp stamp = RowStamper.write(connection, table, claim, failure, false).orElseThrow(RowStamper::claimLost);
        // Before the commit, whose acknowledgement may be lost. Removing a failure that was not committed is harmless.
        ClaimState state = ClaimState.of(task);
        state.failure = stamp;
        state.beforeFailure = claim.requireRow().progress();
        connection.commit();
        task.markSuspectRun();
    }

    /** For a run that was aborted without a fault of the row. Without a connection, the next claim or {@link #refundAll} removes the failure. */
    void refundIfConnected(Connection connection, RowTask task) {
        try {
            refund(connection, task);
        } catch (SQLException e) {
            LOG.debug("The provisional failure stays until the next claim: {}", task.record(), e);
        }
    }

    /** For rows that this executor does not claim again. Their next owner finds a higher revision and has them dispatched again. */
    void refundAll(List<RowTask> tasks) {
        List<RowTask> marked = tasks.stream()
                .filter(task -> ClaimState.of(task).beforeFailure != null)
                .toList();
        if (marked.isEmpty()) {
            return;
        }
        try (Connection connection = pool.getConnection()) {
            for (RowTask task : marked) {
                refund(connection, task);
            }
        } catch (SQLException error) {
            LOG.warn(
                    "A failure that was recorded in advance, in case the handler crashed the process,"
                            + " could not be removed; these rows may have one retry fewer: rows={}",
                    marked.size(),
                    error);
        }
    }

    private void refund(Connection connection, RowTask task) throws SQLException {
        ClaimState state = ClaimState.of(task);
        if (state.failure != null && state.beforeFailure != null) {
            table.refundAttempt(connection, state.failure, state.beforeFailure);
            connection.commit();
            state.beforeFailure = null;
        }
    }
}
