package io.tailrace.executor.run;

import io.tailrace.contract.OneLine;
import io.tailrace.executor.claim.AttemptUse;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.intake.Task;
import io.tailrace.executor.intake.Work;
import io.tailrace.executor.metric.ExecutorMetrics.StepBack;
import io.tailrace.executor.run.Step.Commit;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the due rows of a key: claims each, runs its handler, writes the outcome, and replies to the router.
 *
 * <p>After any exception the transaction is rolled back or in doubt. The row is then claimed again, and the claim finds
 * its state. Thread-safe.
 */
public final class Worker implements Work {

    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    private static final Decision OUTAGE = new Decision.Repeat(StepBack.OUTAGE);

    private final Channel channel;
    private final Claimer claimer;
    private final HandlerRun handlers;
    private final Stamper stamper;
    private final CrashSuspects suspects;
    private final NameHealth names;
    private final ClaimTroubles troubles;

    public Worker(Channel channel, HandlerRun handlers) {
        this.channel = channel;
        this.handlers = handlers;
        this.suspects = new CrashSuspects(channel);
        this.names = new NameHealth(channel.pauses());
        this.troubles = new ClaimTroubles(
                channel.table(), channel.database(), channel.rules().config().handlerTimeout());
        this.claimer = new Claimer(channel, suspects, troubles);
        this.stamper = new Stamper(channel);
    }

    @Override
    public Outcome run(Turn queue) {
        KeyBatch batch = new KeyBatch(queue);
        if (ClaimState.of(batch.current()).external == null) {
            withConnection(batch, this::processAll);
            if (batch.last().commit() != Commit.LEASE) {
                return batch.outcome();
            }
            runExternal(batch.current());
        }
        withConnection(batch, (connection, rows) -> rows.add(stampExternal(connection, rows)));
        return batch.outcome();
    }

    @Override
    public void forgotten(List<Task> tasks) {
        suspects.refundAll(tasks);
    }

    private void processAll(Connection connection, KeyBatch batch) throws SQLException {
        batch.add(process(connection, batch));
        while (batch.advance()) {
            try {
                batch.add(process(connection, batch));
            } catch (SQLException error) {
                // Replies for the earlier rows are still sent.
                connection.rollback();
                batch.add(backOff(batch.current(), error));
            }
        }
        batch.flush(connection, channel.table());
    }

    private Step process(Connection connection, KeyBatch batch) throws SQLException {
        Claimer.Claimed claimed = claimer.claim(connection, batch.current());
        Claim claim = claimed.claim();
        if (!(claimed.decision() instanceof Decision.Run run)) {
            return stamper.stamp(connection, batch, claim, claimed.decision());
        }
        channel.metrics().started(claim.theRow().lagMillis());
        if (run.handler() instanceof ExternalHandler handler) {
            return lease(connection, batch.current(), new ExternalRun(channel, claim, handler, run.probe()));
        }
        Ending ending = handlers.call(run.handler(), connection, claim);
        if (ending.isSuccess()) {
            return complete(connection, batch, claim, run.probe());
        }
        Step step = fail(connection, batch, claim, ending, run.probe());
        if (ending.thrown() != null && AttemptUse.spoilsConnection(ending.thrown())) {
            channel.pool().evictConnection(connection);
        }
        return step;
    }

    /** The handler's writes and the completion commit together or not at all. */
    private Step complete(Connection connection, KeyBatch batch, Claim claim, boolean probe) {
        Task task = batch.current();
        boolean async = channel.table().commitsLazily() && !probe && batch.hasNext();
        try {
            Optional<Step> completed = stamper.complete(connection, task, claim, async);
            if (completed.isEmpty()) {
                return claimAgain(connection, task, Decisions.claimLost(facts(task, claim)));
            }
            names.succeeded(claim, probe);
            return completed.get();
        } catch (SQLException thrown) {
            SQLException error = withSqlState(connection, thrown);
            // Before the outage check: this transaction may hold the resource that the server lacks.
            rollback(connection);
            Decisions.Facts facts = facts(task, claim);
            boolean outage = troubles.areOutage(error, facts);
            return claimAgain(connection, task, outage ? OUTAGE : Decisions.afterCompletion(error, facts));
        }
    }

    /** Rolls back the handler's writes and stamps the failure, if possible in the same transaction. */
    private Step fail(Connection connection, KeyBatch batch, Claim claim, Ending ending, boolean probe) {
        Task task = batch.current();
        SQLException unusable = ending.begun() ? undoHandler(connection) : null;
        Decisions.Facts facts = facts(task, claim);
        boolean outage =
                unusable == null && ending.ended() == RunGuard.Ended.NOT && troubles.areOutage(ending.thrown(), facts);
        Decision decision = names.of(outage ? OUTAGE : Decisions.after(ending, unusable, facts), claim, probe);
        if (unusable == null && !(decision instanceof Decision.Repeat)) {
            try {
                return stamper.stamp(connection, batch, claim, decision);
            } catch (SQLException error) {
                LOG.debug("The stamp failed and is repeated in a new transaction: {}", task.record(), error);
            }
        }
        return claimAgain(connection, task, decision);
    }

    /** Gives up the transaction. A decision that needs a stamp is kept for the next claim, which takes the same locks and fence. */
    private Step claimAgain(Connection connection, Task task, Decision decision) {
        rollback(connection);
        if (!(decision instanceof Decision.Repeat repeat)) {
            ClaimState.of(task).unstamped = decision;
            return backOff(task, StepBack.LOST);
        }
        suspects.refundIfConnected(connection, task);
        return repeat(task, repeat);
    }

    private Step repeat(Task task, Decision.Repeat repeat) {
        if (repeat.why() != StepBack.LOST) {
            ClaimState.of(task).conflicts++;
        }
        return backOff(task, repeat.why());
    }

    private static Step lease(Connection connection, Task task, ExternalRun run) throws SQLException {
        run.lease.begin(connection);
        // Before the commit: if its acknowledgement is lost, only this worker can return the lease early.
        ClaimState.of(task).external = run;
        connection.commit();
        return Step.LEASED;
    }

    private void runExternal(Task task) {
        ClaimState state = ClaimState.of(task);
        ExternalRun run = Objects.requireNonNull(state.external);
        // After an unexpected exception below, the lease expires and uses an attempt.
        state.external = null;
        Ending ending = handlers.callOutside(run.handler, run.claim, run.lease);
        if (ending.isSuccess()) {
            run.failure = null;
        } else {
            Decisions.Facts facts = channel.rules().facts(run.claim, state.conflicts, handlers.timeoutOf(run.handler));
            run.failure = names.of(Decisions.after(ending, null, facts), run.claim, run.probe);
        }
        run.started = true;
        state.external = run;
    }

    private Step stampExternal(Connection connection, KeyBatch batch) throws SQLException {
        Task task = batch.current();
        ClaimState state = ClaimState.of(task);
        ExternalRun run = Objects.requireNonNull(state.external);
        Claim claim = run.lease.end(connection).orElse(null);
        if (claim == null) {
            connection.rollback();
            state.external = null;
            if (run.started) {
                LOG.warn(
                        "External run lost its claim; its result is discarded: rowId={} name={}",
                        run.claim.id(),
                        OneLine.of(run.claim.name()));
            }
            return backOff(task, run.started ? StepBack.FENCED : StepBack.LOST);
        }
        Decision failure = run.failure;
        if (failure == null) {
            Step step = stamper.completeExternal(connection, task, claim);
            names.succeeded(claim, run.probe);
            return step;
        }
        if (failure instanceof Decision.Repeat repeat) {
            connection.commit();
            state.external = null;
            return repeat(task, repeat);
        }
        return stamper.stamp(connection, batch, claim, failure);
    }

    private interface BatchAction {
        void run(Connection connection, KeyBatch batch) throws SQLException;
    }

    private void withConnection(KeyBatch batch, BatchAction action) {
        Connection connection;
        try {
            connection = channel.pool().getConnection();
        } catch (SQLException error) {
            channel.database().suspect(error);
            batch.add(backOff(batch.current(), StepBack.LOST));
            return;
        }
        try (connection) {
            action.run(connection, batch);
        } catch (SQLException error) {
            batch.discardUnanswered();
            batch.add(backOff(batch.current(), error));
        }
        // After the connection is returned: sending may block on the broker.
        batch.sendAnswers();
    }

    /** A claim, a stamp or a commit has failed. That uses no attempt. */
    private Step backOff(Task task, SQLException error) {
        if (AttemptUse.of(error) == AttemptUse.CONFLICT) {
            return backOff(task, StepBack.CONFLICT);
        }
        troubles.refused(task, error);
        return backOff(task, StepBack.LOST);
    }

    private Step backOff(Task task, StepBack why) {
        return Step.backOff(task, why, channel.metrics());
    }

    private Decisions.Facts facts(Task task, Claim claim) {
        return channel.rules().facts(claim, ClaimState.of(task).conflicts);
    }

    /** Returns the error if the transaction is unusable. */
    private @Nullable SQLException undoHandler(Connection connection) {
        try {
            channel.table().takeBack(connection);
            return null;
        } catch (SQLException unusable) {
            return withSqlState(connection, unusable);
        }
    }

    private static void rollback(Connection connection) {
        try {
            connection.rollback();
        } catch (SQLException lost) {
            LOG.debug("Rollback failed; the connection is lost", lost);
        }
    }

    /** The pool closes a broken connection at once, and later calls fail without a SQLSTATE. */
    private static SQLException withSqlState(Connection connection, SQLException error) {
        try {
            return error.getSQLState() == null && connection.isClosed()
                    ? new SQLException(error.getMessage(), "08003", error)
                    : error;
        } catch (SQLException ignored) {
            return error;
        }
    }
}
