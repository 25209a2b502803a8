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
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.limit.Admission;
import io.tailrace.executor.limit.Permit;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.queue.KeyQueue;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.queue.WorkerCounts;
import io.tailrace.executor.run.RowClaimer.Claimed;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Processes the due rows of a key: claims each, runs its handler, writes the outcome, and replies to the router.
 *
 * <p>A transaction of the application begins inside the run interceptors, which therefore need the row before it is
 * locked. A first delivery's record predicts it; otherwise a claim on the executor's pool reads it. The handler runs only
 * if the locked row equals what they were told. Every other decision is made on the executor's pool, because a tenant's
 * connection may not see the row.
 *
 * <p>After any exception the transaction is rolled back or in doubt. The row is then claimed again, and the claim finds
 * its state. Thread-safe.
 */
public final class RowWorker {

    private final WorkerContext context;
    private final HandlerWatchdog watchdog;
    private final RunChain chain;
    private final Sharing sharing;
    private final RowClaimer claimer;
    private final RowStamper stamper;
    private final HandlerStep step;
    private final ExternalRunner external;

    /** There are more external workers than connections, and they must not take those of the transactional ones. */
    private final Semaphore externalConnections;

    public RowWorker(WorkerContext context, HandlerWatchdog watchdog, WorkerCounts workers) {
        HandlerInvoker invoker = new HandlerInvoker(context.channel(), watchdog, context.metrics()::recordDuration);
        this.context = context;
        this.watchdog = watchdog;
        this.chain = new RunChain(context.channel());
        this.sharing = new Sharing(context, invoker);
        this.claimer = new RowClaimer(context);
        this.stamper = new RowStamper(context, sharing);
        this.step = new HandlerStep(context, invoker, claimer, stamper);
        this.external = new ExternalRunner(context, invoker, stamper, chain);
        this.externalConnections = new Semaphore(workers.externalConnections(), true);
    }

    /** Returns the delay before the queue runs again, or the last one to which the worker has passed on. */
    public Duration run(KeyQueue queue) {
        Admission admission = context.admit(queue.head());
        return switch (admission) {
            case Permit permit -> runPermitted(queue, permit);
            case Admission.Wait _ -> Duration.ZERO;
            case Admission.Park _ -> runAlone(queue, admission);
        };
    }

    public void onDropped(List<RowTask> tasks) {
        claimer.refundAll(tasks);
    }

    private Duration runPermitted(KeyQueue queue, Permit permit) {
        try {
            return sharing.run(queue, permit) ? Duration.ZERO : runAlone(queue, permit);
        } finally {
            permit.release();
        }
    }

    private Duration runAlone(KeyQueue queue, Admission admission) {
        KeyTurn turn = new KeyTurn(queue, context, admission);
        Transactions manager = context.channel().manager();
        if (turn.isExternal()) {
            runExternal(turn);
        } else if (manager == null) {
            onPool(turn, connection -> runPooled(connection, turn));
        } else {
            runManaged(manager, turn);
        }
        // Last, because a reply may wait for Kafka, and must keep neither the permit nor a connection meanwhile.
        turn.releasePermit();
        turn.report();
        return turn.delay();
    }

    private void runExternal(KeyTurn turn) {
        switch (turn.state().phase()) {
            case ClaimState.WithLease _ -> onPool(turn, connection -> external.stamp(connection, turn));
            case ClaimState.Due _, ClaimState.Unstamped _ -> claimExternal(turn);
        }
    }

    private void claimExternal(KeyTurn turn) {
        onPool(turn, connection -> claimToRun(connection, turn));
        switch (turn.state().phase()) {
            // After a backoff the commit of a lease is in doubt, so its handler must not run.
            case ClaimState.Leased(ExternalRun run) when turn.delay().isZero() -> callAndStamp(turn, run);
            case ClaimState.Due _, ClaimState.Unstamped _, ClaimState.Leased _, ClaimState.Called _ -> {}
        }
    }

    private void callAndStamp(KeyTurn turn, ExternalRun run) {
        // Without a call, the stamp only returns the lease.
        if (turn.mayRun()) {
            external.call(turn);
        }
        if (!run.isJobLikelyRunning()) {
            turn.releasePermit();
        }
        onPool(turn, connection -> external.stamp(connection, turn));
        run.awaitJob(watchdog);
    }

    private void runPooled(Connection connection, KeyTurn turn) throws SQLException {
        runClaimed(connection, turn, claimer.claim(connection, turn));
        for (Optional<Claim> next = turn.passOn(); next.isPresent(); next = turn.passOn()) {
            runClaimed(connection, turn, claimer.decide(connection, turn, next.get()));
        }
    }

    private void runClaimed(Connection connection, KeyTurn turn, Claimed claimed) throws SQLException {
        if (isToRun(connection, turn, claimed)) {
            chain.around(
                    chain.describe(claimed.claim(), claimed.run().handler()),
                    refusal -> step.run(RowTransaction.on(connection), turn, claimed, refusal));
        }
    }

    private Optional<Claimed> claimToRun(Connection connection, KeyTurn turn) throws SQLException {
        Claimed claimed = claimer.claim(connection, turn);
        return isToRun(connection, turn, claimed) ? Optional.of(claimed) : Optional.empty();
    }

    /** Returns true if a transactional handler is to run, and otherwise carries out the decision. */
    private boolean isToRun(Connection connection, KeyTurn turn, Claimed claimed) throws SQLException {
        Claim claim = claimed.claim();
        switch (claimed.decision()) {
            case Readmit _ -> connection.rollback();
            case RunHandler run
            when (run.handler() instanceof ExternalHandler) != turn.isExternal() -> {
                // The record has another name than its row, and so has reached the wrong kind of worker.
                connection.rollback();
                turn.head().correctFlow(RowClaimer.flowOf(claim));
            }
            case RunHandler run when turn.isExternal() -> external.lease(connection, turn, claim, run);
            case RunHandler _ -> {
                return true;
            }
            case Complete _, Report _, Forward _, Wait _, Pause _, MarkDead _, ClaimAgain _ ->
                stamper.stamp(connection, turn, claim, claimed.decision());
        }
        return false;
    }

    private void runManaged(Transactions manager, KeyTurn turn) {
        RowTask task = turn.head();
        boolean isUsual = !task.hasAttachment() && !task.isSuspect() && turn.mayRun() && context.isKnownToRun(task);
        Optional<RunDetails> predicted = isUsual ? chain.predict(task.record()) : Optional.empty();
        if (predicted.isPresent() && attempt(manager, turn, predicted.get(), false)) {
            return;
        }
        // The pool rolls this claim back.
        Optional<RunDetails> read =
                queryPool(turn, connection -> claimToRun(connection, turn).flatMap(this::describe));
        if (read.isPresent() && !attempt(manager, turn, read.get(), true)) {
            turn.backOff(BackoffReason.BUSY);
        }
    }

    /**
     * Returns false if the row did not turn out as expected, and nothing has happened.
     *
     * @param wasRead whether the executor's own connection has just seen the row
     */
    private boolean attempt(Transactions manager, KeyTurn turn, RunDetails expected, boolean wasRead) {
        return !RunChain.SKIPPED.equals(chain.around(expected, refusal -> {
            if (refusal != null) {
                return refuse(turn, expected, refusal);
            }
            try (RowTransaction transaction = begin(manager)) {
                return runIfExpected(
                        transaction, turn, expected, claimer.claimManaged(transaction, turn, wasRead), null);
            } catch (SQLException error) {
                // The executor's own login may have the privilege that the application's lacks, so its checks would
                // pass.
                if (!concernsAllRows(error)
                        || HandlerErrorKind.missingGrant(error).isPresent()) {
                    return refuse(turn, expected, HandlerOutcome.refused(error));
                }
                backOff(turn, error);
                return HandlerStep.LOST;
            }
        }));
    }

    private RowTransaction begin(Transactions manager) throws SQLException {
        try {
            return RowTransaction.begin(manager, context.pool(), manager.allowsSharing());
        } catch (SQLException error) {
            if (concernsAllRows(error)) {
                context.database().markDown(error);
            }
            throw error;
        }
    }

    /** An unknown tenant, for example, must not pause the others. Without interceptors the manager knows of no tenant. */
    private boolean concernsAllRows(SQLException error) {
        return chain.isEmpty() || HandlerErrorKind.concernsAllRows(error);
    }

    private RowDecision refuse(KeyTurn turn, RunDetails expected, HandlerOutcome refusal) {
        return queryPool(turn, connection -> {
                    Claimed claimed = claimer.claim(connection, turn);
                    return Optional.of(runIfExpected(RowTransaction.on(connection), turn, expected, claimed, refusal));
                })
                .orElse(HandlerStep.LOST);
    }

    private RowDecision runIfExpected(
            RowTransaction transaction,
            KeyTurn turn,
            RunDetails expected,
            Claimed claimed,
            @Nullable HandlerOutcome refusal) {
        return describe(claimed).equals(Optional.of(expected))
                ? step.run(transaction, turn, claimed, refusal)
                : RunChain.SKIPPED;
    }

    /** Empty unless a transactional handler is to run. */
    private Optional<RunDetails> describe(Claimed claimed) {
        return switch (claimed.decision()) {
            case RunHandler run ->
                run.handler() instanceof ExternalHandler
                        ? Optional.empty()
                        : Optional.of(chain.describe(claimed.claim(), run.handler()));
            case Complete _, Report _, Forward _, Wait _, Pause _, MarkDead _, Readmit _, ClaimAgain _ ->
                Optional.empty();
        };
    }

    private interface PoolAction {
        void run(Connection connection) throws SQLException;
    }

    private interface PoolQuery<T> {
        Optional<T> run(Connection connection) throws SQLException;
    }

    private void onPool(KeyTurn turn, PoolAction action) {
        if (turn.isExternal()) {
            externalConnections.acquireUninterruptibly();
        }
        try {
            var _ = queryPool(turn, connection -> {
                action.run(connection);
                return Optional.empty();
            });
        } finally {
            if (turn.isExternal()) {
                externalConnections.release();
            }
        }
    }

    /** After an error of the database, backs off and returns empty. */
    private <T> Optional<T> queryPool(KeyTurn turn, PoolQuery<T> query) {
        Connection connection;
        try {
            connection = context.pool().getConnection();
        } catch (SQLException error) {
            context.database().markDown(error);
            turn.backOff(BackoffReason.LOST);
            return Optional.empty();
        }
        try (connection) {
            return query.run(connection);
        } catch (SQLException error) {
            backOff(turn, error);
            return Optional.empty();
        }
    }

    /** A claim, a stamp or a commit has failed. That uses no attempt. */
    private void backOff(KeyTurn turn, SQLException error) {
        boolean conflict = HandlerErrorKind.of(error) == HandlerErrorKind.CONFLICT;
        if (!conflict) {
            context.database().onSqlError(turn.head(), error);
        }
        turn.backOff(conflict ? BackoffReason.CONFLICT : BackoffReason.LOST);
    }
}
