package io.tailrace.executor.run;

import io.tailrace.client.DeferredRow;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.Leases;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowDecision.ClaimAgain;
import io.tailrace.executor.claim.RowDecision.Complete;
import io.tailrace.executor.claim.RowDecision.Forward;
import io.tailrace.executor.claim.RowDecision.MarkDead;
import io.tailrace.executor.claim.RowDecision.Pause;
import io.tailrace.executor.claim.RowDecision.Readmit;
import io.tailrace.executor.claim.RowDecision.Report;
import io.tailrace.executor.claim.RowDecision.RunHandler;
import io.tailrace.executor.claim.RowDecision.Wait;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.scrub.RowScrubber;
import io.tailrace.postgres.Commits;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the lease on a row while its handler runs outside a database transaction. The worker and the renewal timer
 * share it.
 *
 * <p>Renewal starts after a third of the lease and is retried until it succeeds. If the lease is lost or expires, the
 * handler is interrupted, because another worker may have the row. Renewal also stops for a handler that ignores its
 * timeout. The lease is measured on a monotonic clock from before each request, so it expires here no later than in the
 * database.
 *
 * <table>
 * <caption>Crash points</caption>
 * <tr><th>the worker dies after</th><th>the next owner of the partition</th></tr>
 * <tr><td>the lease has committed</td><td>waits until the lease expires, then counts an attempt</td></tr>
 * <tr><td>the effect, before the stamp</td><td>does the same, and the effect happens again: at least once. The first answer is lost with the worker.</td></tr>
 * <tr><td>the row is held for a {@link LostRequest}</td><td>waits for its limit, then counts an attempt if the request used one</td></tr>
 * <tr><td>the stamp has committed</td><td>finds the stamp, as for any row</td></tr>
 * </table>
 *
 * <p>A worker that was only suspended finds another token on the row, and writes nothing.
 */
final class ExternalRun {

    private static final Logger LOG = LoggerFactory.getLogger(ExternalRun.class);

    private static final int RENEWALS_PER_LEASE = 3;

    /** How soon a worker that waits for a job notices that an operator has ended the lease. */
    private static final Duration RECHECK = Duration.ofSeconds(1);

    final Claim claim;
    final RunHandler decision;

    private final DataSource pool;
    private final Leases leases;
    private final UUID token = UUID.randomUUID();
    private final Duration duration;

    /** The lease lasts at least until then, so that a crash does not let two requests overlap. */
    private final Deadline longestRequest;

    private volatile long renewedAtNanos = System.nanoTime();
    private volatile boolean isCancelRequested;
    private boolean abandoned;
    private HandlerWatchdog.@Nullable WatchedRun run;
    private volatile @Nullable LostRequest lostRequest;
    private volatile boolean lossUsesAttempt;
    private volatile List<DeferredRow> answer = List.of();

    ExternalRun(WorkerContext context, Claim claim, RunHandler decision) {
        this.pool = context.pool();
        this.leases = new Leases(context.channel().table());
        this.duration = context.channel().config().externalLease();
        this.claim = claim;
        this.decision = decision;
        this.longestRequest = Deadline.after(
                decision.handler() instanceof RemoteHandler remote ? remote.longestRequest() : Duration.ZERO);
    }

    /** Writes the token in the claim's transaction, and commits. */
    void leaseAndCommit(Connection connection) throws SQLException {
        // Only a command that has snoozed can get here with a request; the claim cancels any other.
        boolean mayHaveRequest = decision.handler() instanceof RemoteHandler
                && claim.requireRow().progress().revision() > 0;
        isCancelRequested = leases.acquireAndCommit(connection, claim, token, nextLease(), mayHaveRequest);
    }

    /** Whether a webhook's command had a request to cancel it when it was leased. */
    boolean isCancelRequested() {
        return isCancelRequested;
    }

    private Duration nextLease() {
        return Collections.max(List.of(duration, longestRequest.remaining()));
    }

    /** Keeps the rows that the handler wants inserted with its success. */
    void recordAnswer(List<DeferredRow> rows) {
        answer = rows;
    }

    /** The database has refused to insert or commit the answer. */
    static final class AnswerRefused extends Exception {
        private static final long serialVersionUID = 1L;

        final SQLException error;

        AnswerRefused(SQLException error) {
            super(error);
            this.error = error;
        }
    }

    /**
     * Completes the row, inserts the answer, erases the row's secrets, and commits. Returns false, and changes nothing, when
     * the lease is lost.
     */
    boolean completeAndCommit(Connection connection, RowScrubber scrubber) throws SQLException, AnswerRefused {
        if (answer.isEmpty() && !scrubber.needsScrub(claim.request(), claim.name())) {
            return leases.completeAndCommit(connection, claim, token);
        }
        // First, because it is the fence, and because it frees the command's dedup_key for a command of the answer.
        if (!leases.complete(connection, claim, token)) {
            return false;
        }
        try {
            AnswerRows.insert(connection, answer);
            scrubber.scrub(connection, claim);
            Commits.commit(connection);
            return true;
        } catch (SQLException error) {
            if (answer.isEmpty() || HandlerErrorKind.of(error) == HandlerErrorKind.CONNECTION_LOST) {
                throw error;
            }
            throw new AnswerRefused(error);
        }
    }

    /** Renews the lease of a row whose answer waits, shows an operator why, and commits. False when the lease is lost. */
    boolean keepLease(Connection connection, ErrorDetails cause) throws SQLException {
        if (!leases.renew(connection, claim.request(), token, duration)) {
            return false;
        }
        leases.noteError(connection, claim, cause);
        connection.commit();
        return true;
    }

    /** Records a call that was cut short without using an attempt, because it may have had its effect. */
    void noteInterruptedCall(Connection connection, Claim converted) throws SQLException {
        leases.noteUnfinishedRun(connection, converted);
    }

    /** Turns the lease into a claim of this transaction. Empty when the lease is lost. */
    Optional<Claim> convertToClaim(Connection connection) throws SQLException {
        return leases.convertToClaim(connection, claim, token);
    }

    /** Notes whether the endpoint may go on working after the handler has thrown this. */
    void noteIfLost(@Nullable Throwable thrown) {
        if (thrown instanceof RequestAbandoned interrupted) {
            lostRequest = interrupted.request();
        } else if (thrown instanceof RequestFailed failed) {
            lostRequest = failed.lost().orElse(null);
            lossUsesAttempt = failed.usesAttempt();
        }
    }

    /**
     * Keeps the row and its key from running before the limit of a lost request.
     *
     * @param converted the claim of this transaction, from {@link #convertToClaim}
     * @return false if there is nothing to wait for
     */
    boolean holdForLostRequest(Connection connection, Claim converted, @Nullable ErrorDetails error)
            throws SQLException {
        LostRequest request = lostRequest;
        if (request == null || request.limit().isExpired()) {
            return false;
        }
        if (lossUsesAttempt) {
            leases.leaveToExpire(connection, converted, request.limit().remaining());
        } else {
            leases.reserve(connection, converted, request.limit().remaining());
        }
        if (error != null) {
            leases.noteError(connection, converted, error);
        }
        return true;
    }

    boolean isJobLikelyRunning() {
        LostRequest request = lostRequest;
        return request != null && request.isLikelyRunning();
    }

    /** Blocks while the job of a lost request is likely running: until its limit, the end of its lease, or a stop. */
    void awaitJob(HandlerWatchdog watchdog) {
        LostRequest request = lostRequest;
        if (request == null || !request.isLikelyRunning()) {
            return;
        }
        HandlerWatchdog.WatchedRun wait = watchdog.watch(null, request.limit().remaining(), claim);
        try {
            while (mayBeHeld()) {
                new StopSignal().isStoppedWithin(RECHECK);
            }
        } catch (InterruptedException limitOrStop) {
            // The row's next claim finds out which it was.
        } finally {
            wait.finish();
            // The watchdog's interrupt must not affect the thread's next work.
            Thread.interrupted();
        }
    }

    private boolean mayBeHeld() {
        try (Connection connection = pool.getConnection()) {
            return leases.isHeld(connection, claim);
        } catch (SQLException e) {
            LOG.debug("Cannot read whether the lease of a lost request has ended; will retry: rowId={}", claim.id(), e);
            return true;
        }
    }

    /** Keeps a cancellation from freeing the key while the endpoint works. Call it while holding the claim. */
    void reserveIfStillWorking(Connection connection, RowDecision result) throws SQLException {
        if (decision.handler() instanceof RemoteHandler && leases.table() instanceof CommandTable && isSnooze(result)) {
            leases.reserveUntilNextRun(connection, claim);
        }
    }

    private static boolean isSnooze(RowDecision result) {
        return switch (result) {
            case Wait wait -> wait.outcome() == Outcome.SNOOZED;
            case RunHandler _, Complete _, Report _, Forward _, Pause _, MarkDead _, Readmit _, ClaimAgain _ -> false;
        };
    }

    /** Registers the run to abort when the lease is lost, and returns it. */
    synchronized HandlerWatchdog.WatchedRun attach(HandlerWatchdog.WatchedRun watched) {
        run = watched;
        if (abandoned) {
            watched.abort(HandlerWatchdog.AbortReason.FENCED);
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
            boolean stillOwned = leases.renew(connection, claim.request(), token, nextLease());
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
                "Interrupting an external handler because another worker" + " may have taken over its row: rowId={} {}",
                claim.id(),
                reason);
        if (run != null) {
            run.abort(HandlerWatchdog.AbortReason.FENCED);
        }
    }
}
