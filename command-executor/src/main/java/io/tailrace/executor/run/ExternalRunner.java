package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.retry.ErrorDetails;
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
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.pause.FailureKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an external handler in three steps: a transaction leases the row, the handler runs without a connection, and
 * another transaction stamps its result. {@link ExternalRun} lists the crash points. Thread-safe.
 */
record ExternalRunner(WorkerContext context, HandlerInvoker invoker, RowStamper stamper, RunChain chain) {

    private static final Logger LOG = LoggerFactory.getLogger(ExternalRunner.class);

    /** Returns a lease whose commit was in doubt or whose permit has run out, without using an attempt. */
    private static final RowDecision NOT_CALLED = new ClaimAgain(BackoffReason.LOST);

    /** Commits the claim's transaction. */
    void lease(Connection connection, KeyTurn turn, Claim claim, RunHandler decision) throws SQLException {
        context.recordStart(turn.head(), claim);
        ExternalRun run = new ExternalRun(context, claim, decision);
        // Before the commit: if its acknowledgement is lost, only this worker can return the lease early.
        turn.state().lease(run);
        run.leaseAndCommit(connection);
    }

    void call(KeyTurn turn) {
        ClaimState state = turn.state();
        ExternalRun run = state.require(ClaimState.Leased.class).run();
        try {
            state.recordCall(chain.around(
                    chain.describe(run.claim, run.decision.handler()), refusal -> decisionOfCall(run, turn, refusal)));
        } catch (RuntimeException | Error bug) {
            // The effect may have happened, so the lease is left to expire, which uses an attempt.
            state.dropLease();
            throw bug;
        }
    }

    private RowDecision decisionOfCall(ExternalRun run, KeyTurn turn, @Nullable HandlerOutcome refusal) {
        Channel channel = context.channel();
        ExternalHandler handler = (ExternalHandler) run.decision.handler();
        Duration timeout = handler.timeout().orElse(channel.config().handlerTimeout());
        HandlerOutcome outcome =
                refusal != null ? refusal : invoker.callExternal(handler, run, timeout, turn::startRun);
        if (outcome.isSuccess()) {
            run.recordAnswer(outcome.answer());
            return new Complete();
        }
        run.noteIfLost(outcome.thrown());
        RowDecision decision = channel.policy(
                        run.claim, turn.head().record().headers(), turn.state().conflicts(), timeout)
                .afterRun(outcome, null);
        return stamper.foresee(run.claim, context.reportToBreaker(run.claim, run.decision.probed(), outcome, decision));
    }

    /** Ends the lease, and stamps the result of the call if there was one. */
    void stamp(Connection connection, KeyTurn turn) throws SQLException {
        ClaimState state = turn.state();
        ClaimState.WithLease phase = state.require(ClaimState.WithLease.class);
        RowDecision decision = switch (phase) {
            case ClaimState.Called called -> called.decision();
            case ClaimState.Leased _ -> NOT_CALLED;
        };
        boolean hadLease = switch (decision) {
            case Complete _ -> stampSuccess(connection, turn, phase.run());
            case RunHandler _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _, ClaimAgain _ ->
                stampFailure(connection, turn, phase.run(), decision);
        };
        if (!hadLease) {
            connection.rollback();
            state.dropLease();
            onLeaseLost(turn, phase);
        }
    }

    private boolean stampSuccess(Connection connection, KeyTurn turn, ExternalRun run) throws SQLException {
        try {
            if (!run.completeAndCommit(connection, context.scrubber())) {
                return false;
            }
        } catch (ExternalRun.AnswerRefused refusal) {
            connection.rollback();
            return stampRefusal(connection, turn, run, refusal.error);
        }
        stamper.onCompleted(turn, run.claim);
        return true;
    }

    /** An answer that waits stays in memory, and the row's next turn tries to insert it again, without a call. */
    private boolean stampRefusal(Connection connection, KeyTurn turn, ExternalRun run, SQLException error)
            throws SQLException {
        RowDecision decision = context.channel().policy(run.claim, turn.head()).afterRefusedAnswer(error);
        if (decision instanceof MarkDead) {
            return stampFailure(connection, turn, run, decision);
        }
        ErrorDetails cause = Objects.requireNonNull(decision.errorDetails());
        if (!run.keepLease(connection, cause)) {
            return false;
        }
        if (HandlerErrorKind.of(error) != HandlerErrorKind.CONFLICT) {
            // The breaker pauses the name. Otherwise a whole backlog would be called, and its answers would fill the
            // heap.
            var _ = context.pauses()
                    .breakers()
                    .onFailure(
                            run.claim,
                            run.decision.probed(),
                            FailureKind.UNAVAILABLE,
                            cause.message(),
                            FailurePolicy.MISSING_PRIVILEGE_WAIT);
        }
        turn.backOff(BackoffReason.UNSTAMPED);
        return true;
    }

    private boolean stampFailure(Connection connection, KeyTurn turn, ExternalRun run, RowDecision failure)
            throws SQLException {
        Claim claim = run.convertToClaim(connection).orElse(null);
        if (claim == null) {
            return false;
        }
        boolean isHeld = run.holdForLostRequest(connection, claim, failure.errorDetails());
        switch (failure) {
            case ClaimAgain repeat -> {
                if (turn.state().phase() instanceof ClaimState.Called) {
                    run.noteInterruptedCall(connection, claim);
                }
                connection.commit();
                turn.state().dropLease();
                turn.repeat(repeat);
            }
            case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _ -> {
                if (isHeld) {
                    // The row's claims are refused until the hold ends. The first one after that stamps the failure.
                    connection.commit();
                    turn.state().dropLease();
                    turn.state().postponeStamp(failure);
                    turn.backOff(BackoffReason.BUSY);
                } else {
                    run.reserveIfStillWorking(connection, failure);
                    stamper.stamp(connection, turn, claim, failure);
                }
            }
        }
        return true;
    }

    private static void onLeaseLost(KeyTurn turn, ClaimState.WithLease phase) {
        switch (phase) {
            case ClaimState.Leased _ -> turn.backOff(BackoffReason.LOST);
            case ClaimState.Called(ExternalRun run, var _) -> onResultFenced(turn, run.claim);
        }
    }

    private static void onResultFenced(KeyTurn turn, Claim claim) {
        // A stamp is repeated if its commit was in doubt, and then finds no lease although it has committed.
        LOG.warn(
                "An external handler has finished, but its row no longer has this worker's lease. Either a commit whose"
                        + " answer was lost has already stored the result, or the row was changed or taken over by"
                        + " another worker; tailrace trace shows its state: rowId={} name={}",
                claim.id(),
                SafeText.of(claim.name()));
        turn.backOff(BackoffReason.FENCED);
    }
}
