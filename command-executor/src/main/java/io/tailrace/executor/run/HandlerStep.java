package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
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
import io.tailrace.executor.connection.RowTransaction;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the handler of a queued row that is alone in its transaction, and ends that transaction. Thread-safe. */
record HandlerStep(WorkerContext context, HandlerInvoker invoker, RowClaimer claimer, RowStamper stamper) {

    static final RowDecision LOST = new ClaimAgain(BackoffReason.LOST);

    private static final RowDecision OUTAGE = new ClaimAgain(BackoffReason.OUTAGE);

    /** A restart of the server costs a row one run, so only more of them suggest a cause in the row. */
    private static final int LOST_RUNS_TO_LOG = 3;

    private static final int LOST_RUNS_BETWEEN_LOGS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(HandlerStep.class);

    /** See {@link RunChain.Attempt#run}. */
    RowDecision run(
            RowTransaction transaction, KeyTurn turn, RowClaimer.Claimed claimed, @Nullable HandlerOutcome refusal) {
        Claim claim = claimed.claim();
        RunHandler run = claimed.run();
        context.recordStart(turn.head(), claim);
        if (!turn.mayRun()) {
            return claimAgain(transaction, turn, LOST);
        }
        HandlerOutcome outcome = refusal != null
                ? refusal
                : invoker.call(
                        run.handler(),
                        transaction,
                        claim,
                        context.channel().config().handlerTimeout(),
                        turn::startRun);
        RowDecision decision = end(transaction, turn, claim, run, outcome);
        if (decision.equals(LOST) && turn.state().countLostRun() % LOST_RUNS_BETWEEN_LOGS == LOST_RUNS_TO_LOG) {
            LOG.warn(
                    "A row loses its database connection in each run, and is run again without using an attempt. {}: {}",
                    transaction.isManaged()
                            ? "The likely cause is a timeout of the transaction manager or its pool, which must exceed executor.handler-timeout"
                            : "The likely cause is a timeout of a proxy or pooler, or a statement that ends its own session",
                    turn.head().record());
        }
        return decision;
    }

    private RowDecision end(
            RowTransaction transaction, KeyTurn turn, Claim claim, RunHandler run, HandlerOutcome outcome) {
        if (outcome.isSuccess()) {
            return complete(transaction, turn, claim);
        }
        boolean stale = outcome.thrown() != null && HandlerErrorKind.requiresNewConnection(outcome.thrown());
        if (stale && transaction.isManaged()) {
            transaction.abort();
        }
        RowDecision decision = fail(transaction, turn, claim, outcome, run.probed());
        if (stale && !transaction.isManaged()) {
            context.pool().evictConnection(transaction.connection());
        }
        return decision;
    }

    /** The handler's writes and the completion commit together or not at all. */
    private RowDecision complete(RowTransaction transaction, KeyTurn turn, Claim claim) {
        try {
            return stamper.complete(transaction, turn, claim)
                    ? new Complete()
                    : claimAgain(transaction, turn, policy(turn, claim).claimLost(null));
        } catch (SQLException thrown) {
            SQLException error = transaction.withSqlState(thrown);
            // Before the outage check: this transaction may hold the resource that the server lacks.
            transaction.rollback();
            FailurePolicy policy = policy(turn, claim);
            if (HandlerErrorKind.lacksOwnGrant(error) && loginMayComplete(transaction)) {
                return claimAgain(transaction, turn, policy.roleLeft());
            }
            return claimAgain(transaction, turn, isOutage(error, policy) ? OUTAGE : policy.afterCommitFailure(error));
        }
    }

    /** The rollback has undone any role of the handler, so only a new transaction can tell whose privilege was missing. */
    private boolean loginMayComplete(RowTransaction rolledBack) {
        Transactions manager = context.channel().manager();
        try (RowTransaction managed = rolledBack.isManaged() && manager != null
                ? RowTransaction.begin(manager, context.pool(), false)
                : null) {
            Connection connection = (managed == null ? rolledBack : managed).connection();
            return context.channel().table().checkRequirements(connection).isEmpty();
        } catch (SQLException e) {
            LOG.debug("Cannot read the privileges of a handler's login", e);
            return false;
        }
    }

    /** Rolls back the handler's writes and stamps the failure, if possible in the same transaction. */
    private RowDecision fail(
            RowTransaction transaction, KeyTurn turn, Claim claim, HandlerOutcome outcome, @Nullable String probed) {
        SQLException rollbackError = invoker.undo(transaction, outcome);
        FailurePolicy policy = policy(turn, claim);
        boolean outage = rollbackError == null
                && outcome.abortReason() == HandlerWatchdog.AbortReason.NONE
                && isOutage(outcome.thrown(), policy);
        RowDecision decision = context.reportToBreaker(
                claim, probed, outcome, outage ? OUTAGE : policy.afterRun(outcome, rollbackError));
        if (rollbackError == null && stampsInPlace(transaction, claim, decision)) {
            try {
                RowDecision stamped = stamper.stamp(transaction.connection(), turn, claim, decision);
                if (transaction.isManaged()) {
                    // A savepoint does not undo the entities and callbacks that a transaction manager holds.
                    transaction.rollback();
                }
                return stamped;
            } catch (SQLException error) {
                LOG.debug(
                        "Storing a row's outcome failed; retrying in a new transaction: {}",
                        turn.head().record(),
                        error);
            }
        }
        RowDecision postponed = claimAgain(transaction, turn, decision);
        return transaction.isManaged() ? stamper.foresee(claim, postponed) : postponed;
    }

    /**
     * Under a manager, most failures are stamped in a second transaction. But the row is free between the two, and {@code
     * schedule_command} would promise its caller another run of a command that is about to die.
     */
    private static boolean stampsInPlace(RowTransaction transaction, Claim claim, RowDecision decision) {
        return switch (decision) {
            case MarkDead _ ->
                !transaction.isManaged() || (claim.request().event() == null && transaction.allowsOwnCommit());
            case ClaimAgain _ -> false;
            case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, Readmit _ -> !transaction.isManaged();
        };
    }

    private FailurePolicy policy(KeyTurn turn, Claim claim) {
        return context.channel().policy(claim, turn.head());
    }

    /** Returns whether a database-wide outage caused the error. If so, the workers pause until it ends. */
    private boolean isOutage(@Nullable Throwable error, FailurePolicy policy) {
        return policy.mayBeOutage(error) && context.database().confirmOutage(new SQLException(error));
    }

    /** Gives up the transaction. A decision that needs a stamp is kept for the next claim, which takes the same locks and fence. */
    private RowDecision claimAgain(RowTransaction transaction, KeyTurn turn, RowDecision decision) {
        transaction.rollback();
        switch (decision) {
            case ClaimAgain repeat -> {
                claimer.refundIfConnected(transaction, turn.head());
                turn.repeat(repeat);
            }
            case MarkDead _ -> {
                turn.state().postponeStamp(decision);
                // Until the stamp, schedule_command takes the dying command for a waiting one.
                turn.backOff(BackoffReason.UNSTAMPED, 1);
            }
            case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, Readmit _ -> {
                turn.state().postponeStamp(decision);
                turn.backOff(BackoffReason.UNSTAMPED);
            }
        }
        return decision;
    }
}
