package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.connection.RowTransaction;
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ExecutorReply;
import io.tailrace.executor.run.KeyResults.Report;
import io.tailrace.postgres.Commits;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes an outcome to the claimed row, ends the transaction, and prepares the reply to the router.
 *
 * <p>A reply's age counts from before the commit, because the process may be suspended during the commit. Thread-safe.
 */
final class RowStamper {

    private static final Logger LOG = LoggerFactory.getLogger(RowStamper.class);

    /** Blocked rows that one statement stamps. */
    private static final int MAX_BLOCKED = 1000;

    /** A row that is due sooner waits in its queue instead of returning to the router. */
    private static final Duration MAX_LOCAL_WAIT = Duration.ofSeconds(1);

    private final WorkerContext context;
    private final RowTable table;
    private final ExecutorConfig config;
    private final OutcomeLog log;
    private final Sharing sharing;
    private final boolean defersFlush;
    private final boolean hasInterceptors;

    RowStamper(WorkerContext context, Sharing sharing) {
        this.sharing = sharing;
        List<RunInterceptor> runs = context.channel().handlers().handlers().runInterceptors();
        this.hasInterceptors = !runs.isEmpty();
        // Any other interceptor may act on a completion as if it were final.
        this.defersFlush = runs.stream().allMatch(RunInterceptor::allowsSharedTransaction);
        this.context = context;
        this.table = context.channel().table();
        this.config = context.channel().config();
        this.log = context.log();
    }

    /** Commits the completion with the handler's writes. False if the claim is lost; the caller must then roll back. */
    boolean complete(RowTransaction transaction, KeyBatch batch, Claim claim, RowDecision.RunHandler run)
            throws SQLException {
        transaction.whyNotReleased().ifPresent(cause -> sharing.exclude(claim, cause));
        boolean commitsApart =
                context.scrubber().needsScrub(claim.request(), claim.name()) || transaction.mayHaveCallbacks();
        boolean committed = commitsApart
                ? completeThenCommit(transaction, batch, claim)
                : completeWithCommit(transaction, batch, claim, defersFlush && !run.probe());
        if (committed) {
            onCompleted(batch, claim);
        }
        return committed;
    }

    /** Finishes the current row, whose completion has committed. */
    void onCompleted(KeyBatch batch, Claim claim) {
        log.completed(claim);
        context.pauses().breakers().onSuccess(claim);
        done(batch, claim);
    }

    private boolean completeThenCommit(RowTransaction transaction, KeyBatch batch, Claim claim) throws SQLException {
        Connection connection = transaction.connection();
        if (!table.releaseAndComplete(connection, claim)) {
            return false;
        }
        context.scrubber().scrub(connection, claim);
        transaction.commit();
        batch.onFlushedCommit(transaction);
        return true;
    }

    /** Sends both in one round trip, and on the executor's own connection also the next claim. */
    private boolean completeWithCommit(RowTransaction transaction, KeyBatch batch, Claim claim, boolean mayDefer)
            throws SQLException {
        Connection connection = transaction.connection();
        RowTask next = mayDefer ? batch.chooseNext(other -> sharing.wants(other, batch.current())) : null;
        if (next != null && !transaction.isManaged()) {
            RowTable.Chained chained =
                    table.completeAndClaim(connection, claim, next.record().row());
            if (chained.isCommitted()) {
                batch.onUnflushedCommit(chained.next() != null, chained.next());
            }
            return chained.isCommitted();
        }
        // A manager's last commit confirms no earlier one, so it may as well wait for their flush.
        boolean defers = next != null || (mayDefer && transaction.isManaged() && batch.isUnflushed());
        if (!(defers
                ? table.completeAndCommitUnflushed(connection, claim)
                : table.completeAndCommit(connection, claim))) {
            return false;
        }
        if (transaction.isManaged()) {
            // Sends nothing, but ends the manager's transaction.
            transaction.commit();
        }
        if (defers) {
            batch.onUnflushedCommit(next != null, null);
        } else {
            batch.onFlushedCommit(transaction);
        }
        return true;
    }

    /**
     * Carries out any decision that neither runs the handler nor has the row claimed again.
     *
     * @return the decision to show to the run's interceptors
     */
    RowDecision stamp(Connection connection, KeyBatch batch, Claim claim, RowDecision decision) throws SQLException {
        if (table instanceof CommandTable commands && commands.cancelIfRequested(connection, claim, decision)) {
            alreadyDone(connection, batch, claim);
            log.cancelled(claim, decision);
            return decision instanceof RowDecision.MarkDead dead ? asFailure(dead) : decision;
        }
        carryOut(connection, batch, claim, decision);
        return decision;
    }

    /**
     * Returns the decision to show to interceptors that return before the stamp. The caller must hold no connection of the
     * pool.
     */
    RowDecision foresee(Claim claim, RowDecision decision) {
        if (hasInterceptors && decision instanceof RowDecision.MarkDead dead && table instanceof CommandTable rows) {
            try (Connection connection = context.pool().getConnection()) {
                return rows.isCancelRequested(connection, claim.id()) ? asFailure(dead) : decision;
            } catch (SQLException e) {
                LOG.debug("Cannot read whether a failed command is to be cancelled: rowId={}", claim.id(), e);
            }
        }
        return decision;
    }

    /** A cancelled command gets no dead letter. Stamping this decision cancels it too, because no request is withdrawn. */
    private static RowDecision asFailure(RowDecision.MarkDead dead) {
        RetryTime now = RetryTime.after(Duration.ZERO);
        return new RowDecision.Wait(dead.attemptsUsed(), now, dead.errorDetails(), Outcome.FAILED);
    }

    private void carryOut(Connection connection, KeyBatch batch, Claim claim, RowDecision decision)
            throws SQLException {
        DueRecord record = batch.current().record();
        if (decision instanceof RowDecision.Report) {
            report(connection, batch, claim);
            return;
        }
        if (decision instanceof RowDecision.Forward to) {
            connection.rollback();
            reply(batch, ExecutorReply.forwarded(record, to.partition(), to.forwardedBy()));
            return;
        }
        ClaimedRow row = claim.requireRow();
        boolean stopsKey = row.orderingKey() != null && config.haltsKey(row.name());
        Stamp stamp = table.stamp(connection, claim, decision, stopsKey).orElseThrow(RowStamper::claimLost);
        if (decision instanceof RowDecision.MarkDead dead) {
            ExecutorReply reply = ExecutorReply.dead(record, row, stamp, dead.reason(), dead.errorDetails());
            commit(connection, batch, stopsKey ? reply.withStopsKey() : reply, Map.of());
        } else {
            ExecutorReply reply = ExecutorReply.waiting(record, row, stamp, decision.errorDetails());
            if (decision instanceof RowDecision.Pause) {
                reply = reply.withDueSince(
                        record.dueSince(context.channel().clock().millis(), row.lagMillis()));
            }
            commitWaiting(connection, batch, claim, stamp.place(), reply);
        }
        log.stamped(row, stamp, decision, stopsKey);
    }

    /** The queued rows of a waiting row's key are stamped as blocked in the same transaction. */
    private void commitWaiting(Connection connection, KeyBatch batch, Claim claim, Place place, ExecutorReply reply)
            throws SQLException {
        commit(
                connection,
                batch,
                reply,
                stampBlocked(connection, batch, claim, place.packed(), blockable(batch), claim.id()));
    }

    private void report(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        switch (claim.verdict()) {
            case BUSY, UNSEEN -> {
                connection.rollback();
                batch.backOff(claim.verdict() == Claim.Verdict.BUSY ? BackoffReason.BUSY : BackoffReason.UNSEEN);
            }
            case EARLY -> notDue(connection, batch, claim);
            case GONE -> {
                table.requireNoRowSecurity(connection);
                connection.rollback();
                log.rowGone(batch.current(), claim);
                reply(batch, ExecutorReply.rowGone(batch.current().record(), claim));
            }
            case SETTLED -> alreadyDone(connection, batch, claim);
            case REPEAT, DEAD -> repeatReply(connection, batch, claim);
            case BEHIND -> blocked(connection, batch, claim);
            case RUN, EXPIRED ->
                throw new IllegalArgumentException(claim.verdict()
                        + " is a row state for which no outcome was chosen; this is a bug in the executor");
        }
    }

    private void notDue(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        if (claim.waitMillis() < MAX_LOCAL_WAIT.toMillis()) {
            connection.rollback();
            batch.backOff(BackoffReason.EARLY, Math.max(1, claim.waitMillis()));
        } else {
            DueRecord record = batch.current().record();
            rollback(connection, batch, ExecutorReply.early(record, claim.requireRow(), claim.waitMillis()));
            log.count(claim.name(), Outcome.EARLY);
        }
    }

    private void alreadyDone(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        // A row that was cancelled before its run still has its secrets.
        context.scrubber().scrub(connection, claim);
        // Committing the row lock flushes another worker's asynchronous completion.
        Commits.commit(connection);
        log.count(claim.name(), Outcome.SETTLED);
        done(batch, claim);
    }

    /** The row has a newer stamp, whose reply may have been lost. */
    private void repeatReply(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        DueRecord record = batch.current().record();
        ClaimedRow row = claim.requireRow();
        log.count(row.name(), Outcome.REPEATED);
        if (row.isDead()) {
            ExecutorReply stored = ExecutorReply.fromStoredState(record, claim);
            ExecutorReply dead = table.isAnnounced(connection, record.row()) ? stored.asAnnounced() : stored;
            // The row decides: the configuration may have changed, or an operator has skipped the row.
            ExecutorReply reply = table.stopsKey(connection, record.row()) ? dead.withStopsKey() : dead;
            Report report = new Report(reply, OptionalLong.of(System.nanoTime()), false);
            Commits.confirmLockedRow(connection);
            batch.finish(batch.current(), report);
        } else if (ExecutorReply.wasRescheduled(record, row)) {
            // The command was rescheduled, and the router has a later record of it.
            connection.rollback();
            reply(batch, record.isFromLane() ? ExecutorReply.rescheduled(record) : null);
        } else {
            ExecutorReply reply = withKeyPolicy(ExecutorReply.fromStoredState(record, claim), row.name());
            commitWaiting(connection, batch, claim, claim.place(), reply);
        }
    }

    /** An earlier row of the key waits, so this row and the queued ones wait too. */
    private void blocked(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        List<RowTask> queued = new ArrayList<>(List.of(batch.current()));
        queued.addAll(blockable(batch));
        Map<RowTask, ExecutorReply> blocked =
                stampBlocked(connection, batch, claim, claim.place().packed() - 1, queued, claim.blockerId());
        if (blocked.containsKey(batch.current())) {
            commit(connection, batch, null, blocked);
        } else {
            // The row may have changed between two statements; the next claim finds out how.
            connection.commit();
            batch.backOff(BackoffReason.BUSY);
        }
    }

    /** A row that the router has rejected does not wait. Its own claim stamps it dead, and may stop the later ones. */
    private static List<RowTask> blockable(KeyBatch batch) {
        return batch.following(MAX_BLOCKED).stream()
                .takeWhile(task -> !task.record().row().rejected())
                .toList();
    }

    private Map<RowTask, ExecutorReply> stampBlocked(
            Connection connection,
            KeyBatch batch,
            Claim claim,
            long after,
            List<RowTask> queued,
            @Nullable UUID blocker)
            throws SQLException {
        String key = claim.requireRow().orderingKey();
        if (key == null || queued.isEmpty()) {
            return Map.of();
        }
        // A suspect's provisional failure has raised the row's revision above its record's. The claim has the new one.
        List<ClaimRequest> requests = queued.stream()
                .map(task -> task == batch.current()
                        ? claim.request()
                        : task.record().row())
                .toList();
        Map<UUID, Stamp> stamps = new HashMap<>();
        // After a failover two records of one row may both pass the fence. The later stamp counts.
        table.stampBlocked(connection, key, after, requests).forEach(stamp -> stamps.put(stamp.id(), stamp));
        Map<RowTask, ExecutorReply> repliesByTask = new LinkedHashMap<>();
        for (RowTask task : queued) {
            DueRecord record = task.record();
            Stamp stamp = stamps.get(record.row().id());
            if (stamp != null) {
                repliesByTask.put(
                        task, withKeyPolicy(ExecutorReply.blocked(record, null, stamp, blocker), record.name()));
            }
        }
        return repliesByTask;
    }

    /** @param reply for the current row; null if that is among the blocked rows */
    private void commit(
            Connection connection, KeyBatch batch, @Nullable ExecutorReply reply, Map<RowTask, ExecutorReply> blocked)
            throws SQLException {
        OptionalLong asOf = OptionalLong.of(System.nanoTime());
        Commits.commit(connection);
        if (reply != null) {
            batch.finish(batch.current(), new Report(reply, asOf, false));
        }
        blocked.forEach((task, behind) -> batch.finish(task, new Report(behind, asOf, true)));
    }

    private void rollback(Connection connection, KeyBatch batch, ExecutorReply reply) throws SQLException {
        Report report = new Report(reply, OptionalLong.of(System.nanoTime()), false);
        connection.rollback();
        batch.finish(batch.current(), report);
    }

    /** When a lane overflows, the router must know whether a blocked row's dead letter would stop the key. */
    private ExecutorReply withKeyPolicy(ExecutorReply reply, String name) {
        return reply.kind() == RecordKind.BEHIND && config.haltsKey(name) ? reply.withStopsKey() : reply;
    }

    /** The router awaits a reply only for a row that it dispatched from a lane. */
    private void done(KeyBatch batch, Claim claim) {
        DueRecord record = batch.current().record();
        reply(batch, record.isFromLane() ? ExecutorReply.done(record, claim.requireRow()) : null);
    }

    /** Finishes the current row with a reply that never becomes outdated, or without a reply. */
    private void reply(KeyBatch batch, @Nullable ExecutorReply reply) {
        batch.finish(batch.current(), new Report(reply, OptionalLong.empty(), false));
    }

    /** The claim holds the row lock, so this means a bug or a write that bypassed the SQL functions. */
    static SQLException claimLost() {
        return new SQLException(
                "the handler's outcome cannot be stored because this transaction no longer holds the row's lock");
    }
}
