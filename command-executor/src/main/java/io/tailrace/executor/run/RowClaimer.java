package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.RetryTime;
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
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.connection.RowTransaction;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.limit.Admission;
import io.tailrace.executor.limit.Permit;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.pause.PauseManager;
import io.tailrace.executor.queue.Flow;
import io.tailrace.executor.queue.RowTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks a due command or event in the database and decides whether its handler runs. Thread-safe.
 *
 * <p>A row whose handler crashes the process uses an attempt, so that it cannot cause an endless crash loop. The first
 * rows of a partition whose owner died are suspects; that first crash is not counted. A suspect gets a committed
 * provisional failure before it runs, and the run's transaction removes that failure. If this process dies too, the
 * failure stays and the next owner reports it. As far as time allows, suspects run one at a time, so that a crash
 * costs only one of them an attempt.
 */
final class RowClaimer {

    private static final Logger LOG = LoggerFactory.getLogger(RowClaimer.class);

    private static final String WORKER_DIED_ERROR = RowDecision.formatLastError(FailurePolicy.WORKER_DIED);

    private static final RowDecision REPORT = new Report();

    private static final RowDecision ENTER_LANE = new Wait(0, RetryTime.after(Duration.ZERO), null, Outcome.SNOOZED);

    private static final int MAX_LOGGED_ROWS = 1_000;

    private final WorkerContext context;
    private final Channel channel;
    private final RowTable table;
    private final ReusedIds reusedIds;

    /** Rows whose locking sessions have been logged. */
    private final Set<UUID> loggedRows = ConcurrentHashMap.newKeySet();

    RowClaimer(WorkerContext context) {
        this.context = context;
        this.channel = context.channel();
        this.table = channel.table();
        this.reusedIds = new ReusedIds(table);
    }

    /** A claim in an open transaction, and the next action for its row. */
    record Claimed(Claim claim, RowDecision decision) {
        /** The decision of a claim that is known to run its handler. */
        RunHandler run() {
            return (RunHandler) decision;
        }
    }

    /**
     * Claims the turn's head in a manager's new transaction.
     *
     * @param wasRead whether the executor's own connection has just seen the row; otherwise it was never tried
     */
    Claimed claimManaged(RowTransaction transaction, KeyTurn turn, boolean wasRead) throws SQLException {
        Connection connection = transaction.connection();
        if (!wasRead) {
            return decide(
                    connection,
                    turn,
                    table.openAndClaim(connection, turn.head().record().row()));
        }
        transaction.applySettings();
        Claimed claimed = claim(connection, turn);
        if (claimed.claim().verdict() == Claim.Verdict.GONE || claimed.claim().verdict() == Claim.Verdict.UNSEEN) {
            throw new SQLException(
                    "the handler's transaction does not see its own row; every tenant's connection must reach Tailrace's tables in the source database");
        }
        return claimed;
    }

    /** Claims the turn's head. A provisional failure of the row is removed in the same transaction. */
    Claimed claim(Connection connection, KeyTurn turn) throws SQLException {
        ClaimState.ProvisionalFailure failure = turn.state().provisionalFailure();
        if (failure != null) {
            table.refundAttempt(connection, failure.stamp(), failure.before());
        }
        ClaimRequest request = turn.state().atOwnRevision(turn.head().record().row());
        return decide(connection, turn, table.claim(connection, request));
    }

    /** @param locked the claim of the turn's head */
    Claimed decide(Connection connection, KeyTurn turn, Claim locked) throws SQLException {
        RowTask task = turn.head();
        Claim claim = claimAgainIfCrashed(connection, locked);
        logDelay(connection, task, claim.verdict());
        reusedIds.check(connection, claim);
        channel.secrets().catchUp(connection, task);
        RowDecision withoutRun = switch (claim.verdict()) {
            case BUSY, UNSEEN, EARLY, GONE, SETTLED, REPEAT, DEAD, BEHIND -> REPORT;
            case EXPIRED -> {
                RowDecision lostRequest = ClaimState.of(task).postponedDecision();
                yield lostRequest != null
                        ? lostRequest
                        : channel.policy(claim, task).leaseExpired();
            }
            case RUN -> earlierDecision(task, claim);
        };
        if (withoutRun != null) {
            return new Claimed(claim, withoutRun);
        }
        try {
            Optional<Claim> loaded =
                    context.payloads().load(connection, claim, task.record().headers(), channel);
            if (loaded.isEmpty()) {
                return new Claimed(claim, channel.policy(claim, task).payloadGone());
            }
            claim = loaded.get();
        } catch (KafkaException unreachable) {
            LOG.debug("Cannot read an event's payload from Kafka: {}", task.record(), unreachable);
            return new Claimed(claim, channel.policy(claim, task).payloadUnreachable());
        }
        Optional<CommandHandler> handler = channel.handlers().findHandler(claim);
        if (handler.isEmpty() && ClosedPatterns.cancel(connection, claim, channel)) {
            return new Claimed(claim.settled(), REPORT);
        }
        RowDecision decision = runOrWait(connection, task, claim, handler);
        return switch (decision) {
            case RunHandler run -> prepareRun(connection, turn, task, claim, run);
            case Complete _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _, ClaimAgain _ ->
                new Claimed(claim, decision);
        };
    }

    private Claimed prepareRun(Connection connection, KeyTurn turn, RowTask task, Claim claim, RunHandler run)
            throws SQLException {
        Permit permit = turn.permit();
        if (permit == null || !permit.covers(flowOf(claim))) {
            return new Claimed(claim, withoutPermit(connection, task, flowOf(claim), run, turn.admission()));
        }
        // For an external handler the lease counts the attempt after a crash.
        if (!(run.handler() instanceof ExternalHandler)
                && task.isSuspect()
                && ClaimState.of(task).provisionalFailure() == null) {
            commitProvisionalFailure(connection, task, claim);
            return claim(connection, turn);
        }
        return new Claimed(claim, run);
    }

    static Flow flowOf(Claim claim) {
        return new Flow(claim.name(), claim.requireRow().origin().tenantId());
    }

    private RowDecision withoutPermit(
            Connection connection, RowTask task, Flow ofRow, RunHandler run, Admission admission) throws SQLException {
        switch (admission) {
            case Admission.Park refusal
            when ofRow.equals(task.flow()) -> {
                if (!run.probe()) {
                    return context.limits().park(connection, refusal, ofRow);
                }
                // The circuit breaker waits for this very row.
                task.neverPark();
            }
            // The limits allowed only a claim, or the record has another name or tenant than its row.
            case Permit _, Admission.Wait _, Admission.Park _ -> task.correctFlow(ofRow);
        }
        return new Readmit();
    }

    private Claim claimAgainIfCrashed(Connection connection, Claim claim) throws SQLException {
        if (claim.verdict() != Claim.Verdict.REPEAT || !crashedInLastAttempt(claim.requireRow())) {
            return claim;
        }
        // The row must be stamped dead at its own revision. If it is blocked, that happens on its next dispatch.
        Claim current = table.claim(
                connection,
                claim.request().withRevision(claim.requireRow().progress().revision()));
        return current.verdict() == Claim.Verdict.RUN ? current : claim;
    }

    /** The decision that the router or an earlier run has already made, if any. */
    private @Nullable RowDecision earlierDecision(RowTask task, Claim claim) {
        if (task.record().row().rejected()) {
            return channel.policy(claim, task).rejectedByRouter(task.record().headers());
        }
        RowDecision postponed = ClaimState.of(task).postponedDecision();
        if (postponed != null) {
            return postponed;
        }
        if (crashedInLastAttempt(claim.requireRow())) {
            return FailurePolicy.CRASHED_IN_LAST_ATTEMPT;
        }
        // A replay, upkeep and reconcile send a command as a control message, in which the engine sees no headers.
        return claim.request().event() == null
                ? FailurePolicy.ifMalformed(claim.requireRow()).orElse(null)
                : null;
    }

    private RowDecision runOrWait(Connection connection, RowTask task, Claim claim, Optional<CommandHandler> handler)
            throws SQLException {
        Optional<RowDecision> forward =
                handler.isPresent() ? Optional.empty() : context.peers().forward(task.record());
        if (forward.isPresent()) {
            // The row first gets a place and passes through its lane. That blocks its key, and the router dispatches
            // it again if no executor replies. The claim fences a duplicate.
            boolean onLane =
                    task.record().isFromLane() && claim.requireRow().progress().place() != null;
            return onLane ? forward.get() : ENTER_LANE;
        }
        Optional<RowDecision> decision = context.pauses().decide(connection, claim, handler);
        return decision.isPresent() ? decision.get() : withoutHandler(connection, task, claim);
    }

    private RowDecision withoutHandler(Connection connection, RowTask task, Claim claim) throws SQLException {
        EventContent event = claim.request().event();
        String name = event == null
                        || channel.config().switchedOffReason(claim.name()).isPresent()
                ? claim.name()
                : channel.handlers().nameToPause(claim.name(), event.version());
        context.metrics().recordMissingHandler();
        if (context.pauses().setsAside(connection, name)) {
            return MarkDead.setAside(PauseManager.describeSetAside(name));
        }
        boolean wait = context.pauses().mayWait(name);
        if (event != null && !wait) {
            return channel.policy(claim, task).eventHandlerMissing();
        }
        RowDecision decision = channel.policy(claim, task)
                .handlerMissing(wait, context.pauses().describeMissingHandler(name));
        return switch (decision) {
            case Pause pause -> {
                // Commits with the stamp.
                context.pauses().pauseForMissingHandler(connection, name);
                yield new Pause(name, pause.errorDetails());
            }
            case RunHandler _, Complete _, Report _, Forward _, Wait _, MarkDead _, Readmit _, ClaimAgain _ -> decision;
        };
    }

    private boolean crashedInLastAttempt(ClaimedRow row) {
        ClaimedRow.Progress progress = row.progress();
        if (row.isDead() || !WORKER_DIED_ERROR.equals(progress.error())) {
            return false;
        }
        RetryPolicy policy = channel.config().policyOf(row.name());
        return progress.attempts() >= progress.maxAttempts().orElse(policy.maxAttempts());
    }

    /** Ends the claim's transaction. No reply is sent for the failure while this process lives. */
    private void commitProvisionalFailure(Connection connection, RowTask task, Claim claim) throws SQLException {
        RowDecision failure = channel.policy(claim, task).provisionalFailure();
        Stamp stamp = table.stamp(connection, claim, failure, false).orElseThrow(RowStamper::claimLost);
        // Before the commit, whose acknowledgement may be lost. Removing a failure that was not committed is harmless.
        ClaimState.of(task)
                .charge(new ClaimState.ProvisionalFailure(
                        stamp, claim.requireRow().progress()));
        connection.commit();
        task.markSuspectRun();
    }

    /** For a run that was aborted without a fault of the row. Without a connection, the next claim or {@link #refundAll} removes the failure. */
    void refundIfConnected(RowTransaction ended, RowTask task) {
        try {
            if (!ended.isManaged()) {
                refund(ended.connection(), task);
            } else if (ClaimState.of(task).provisionalFailure() != null) {
                try (Connection connection = context.pool().getConnection()) {
                    refund(connection, task);
                }
            }
        } catch (SQLException e) {
            LOG.debug("A failure recorded in case of a crash stays until the row is next locked: {}", task.record(), e);
        }
    }

    /** For rows that this executor does not claim again. Their next owner finds a higher revision and has them dispatched again. */
    void refundAll(List<RowTask> tasks) {
        List<RowTask> marked = tasks.stream()
                .filter(task -> ClaimState.of(task).provisionalFailure() != null)
                .toList();
        if (marked.isEmpty()) {
            return;
        }
        try (Connection connection = context.pool().getConnection()) {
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
        ClaimState.ProvisionalFailure failure = state.provisionalFailure();
        if (failure != null) {
            table.refundAttempt(connection, failure.stamp(), failure.before());
            connection.commit();
            state.onRefundCommitted();
        }
    }

    /** Logs when a row stays locked or invisible, and when a locked row is free again. */
    private void logDelay(Connection connection, RowTask task, Claim.Verdict verdict) throws SQLException {
        ClaimRequest row = task.record().row();
        int backoffs = ClaimState.of(task).backoffs();
        if (verdict == Claim.Verdict.BUSY) {
            logLockHolders(connection, row, backoffs);
        } else if (!loggedRows.isEmpty() && loggedRows.remove(row.id())) {
            LOG.info(
                    "Another database session has released its lock on a row; the row's handler can run now: rowId={}",
                    row.id());
        }
        if (verdict == Claim.Verdict.UNSEEN && backoffs == 10) {
            LOG.info(
                    "A row arrived through Kafka before its commit is visible"
                            + " in PostgreSQL; its handler runs once it is: {}",
                    task.record());
        }
    }

    private void logLockHolders(Connection connection, ClaimRequest row, int backoffs) throws SQLException {
        // A worker locks a row or its key for at most the handler timeout, so the query waits that long.
        Duration handlerTimeout = channel.config().handlerTimeout();
        long backoffsPerLockCheck = handlerTimeout.dividedBy(KeyTurn.MAX_BUSY_BACKOFF) + 10;
        if (backoffs == 0
                || backoffs % backoffsPerLockCheck != 0
                || loggedRows.size() >= MAX_LOGGED_ROWS
                || loggedRows.contains(row.id())) {
            return;
        }
        String sessions = table.describeLockHolders(connection, row, handlerTimeout);
        if (sessions.isEmpty()) {
            table.requireNoRowSecurity(connection);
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
