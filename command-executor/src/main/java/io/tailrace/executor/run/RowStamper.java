package io.tailrace.executor.run;

import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.CommandTable;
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
import io.tailrace.executor.handler.RunInterceptor;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ExecutorReply;
import io.tailrace.postgres.Commits;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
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
    private final OutcomeLog log;
    private final Sharing sharing;
    private final boolean hasInterceptors;

    /** Whether a row's interceptors may end while the next row is locked, as they do in a shared transaction. */
    private final boolean claimsWithCommit;

    RowStamper(WorkerContext context, Sharing sharing) {
        this.sharing = sharing;
        List<RunInterceptor> runs = context.channel().handlers().handlers().runInterceptors();
        this.hasInterceptors = !runs.isEmpty();
        this.claimsWithCommit =
                context.channel().manager() == null && runs.stream().allMatch(RunInterceptor::allowsSharedTransaction);
        this.context = context;
        this.table = context.channel().table();
        this.log = context.log();
    }

    /** Commits the completion with the handler's writes. False if the claim is lost; the caller must then roll back. */
    boolean complete(RowTransaction transaction, KeyTurn turn, Claim claim) throws SQLException {
        transaction.whyNotReleased().ifPresent(cause -> sharing.exclude(claim, cause));
        boolean commitsApart =
                context.scrubber().needsScrub(claim.request(), claim.name()) || transaction.mayHaveCallbacks();
        boolean committed =
                commitsApart ? completeThenCommit(transaction, claim) : completeWithCommit(transaction, turn, claim);
        if (committed) {
            onCompleted(turn, claim);
        }
        return committed;
    }

    /** Finishes the head, whose completion has committed. */
    void onCompleted(KeyTurn turn, Claim claim) {
        log.completed(claim);
        context.pauses().breakers().onSuccess(claim);
        done(turn, claim);
    }

    private boolean completeThenCommit(RowTransaction transaction, Claim claim) throws SQLException {
        Connection connection = transaction.connection();
        if (!table.releaseAndComplete(connection, claim)) {
            return false;
        }
        context.scrubber().scrub(connection, claim);
        transaction.commit(claim.xid());
        return true;
    }

    /** Sends both in one round trip, and on the executor's own connection also the worker's next claim. */
    private boolean completeWithCommit(RowTransaction transaction, KeyTurn turn, Claim claim) throws SQLException {
        RowTask successor = claimsWithCommit ? turn.takeSuccessor(sharing::wants) : null;
        if (successor != null) {
            Optional<Claim> next = table.completeAndClaim(
                    transaction.connection(), claim, successor.record().row());
            next.ifPresent(turn::onSuccessorClaimed);
            return next.isPresent();
        }
        boolean committed = table.completeAndCommit(transaction.connection(), claim);
        if (committed && transaction.isManaged()) {
            // Sends nothing, but ends the manager's transaction.
            transaction.commit(claim.xid());
        }
        return committed;
    }

    /**
     * Carries out any decision that neither runs the handler nor has the row claimed again.
     *
     * @return the decision to show to the run's interceptors
     */
    RowDecision stamp(Connection connection, KeyTurn turn, Claim claim, RowDecision decision) throws SQLException {
        if (table instanceof CommandTable commands && commands.cancelIfRequested(connection, claim, decision)) {
            alreadyDone(connection, turn, claim);
            log.cancelled(claim, decision);
            return switch (decision) {
                case MarkDead dead -> asFailure(dead);
                case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, Readmit _, ClaimAgain _ ->
                    decision;
            };
        }
        carryOut(connection, turn, claim, decision);
        return decision;
    }

    /**
     * Returns the decision to show to interceptors that return before the stamp. The caller must hold no connection of the
     * pool.
     */
    RowDecision foresee(Claim claim, RowDecision decision) {
        return switch (decision) {
            case MarkDead dead -> hasInterceptors && isCancelRequested(claim) ? asFailure(dead) : decision;
            case RunHandler _, Complete _, Report _, Forward _, Wait _, Pause _, Readmit _, ClaimAgain _ -> decision;
        };
    }

    private boolean isCancelRequested(Claim claim) {
        if (table instanceof CommandTable rows) {
            try (Connection connection = context.pool().getConnection()) {
                return rows.isCancelRequested(connection, claim.id());
            } catch (SQLException e) {
                LOG.debug("Cannot read whether a failed command is to be cancelled: rowId={}", claim.id(), e);
            }
        }
        return false;
    }

    /** A cancelled command gets no dead letter. Stamping this decision cancels it too, because no request is withdrawn. */
    private static RowDecision asFailure(MarkDead dead) {
        RetryTime now = RetryTime.after(Duration.ZERO);
        return new Wait(dead.attemptsUsed(), now, dead.errorDetails(), Outcome.FAILED);
    }

    private void carryOut(Connection connection, KeyTurn turn, Claim claim, RowDecision decision) throws SQLException {
        switch (decision) {
            case Report _ -> report(connection, turn, claim);
            case Forward(TopicPartition partition, String forwardedBy) -> {
                DueRecord record = turn.head().record();
                connection.rollback();
                reply(turn, ExecutorReply.forwarded(record, partition, forwardedBy));
            }
            case MarkDead dead -> stampDead(connection, turn, claim, dead);
            case Pause _ -> stampWaiting(connection, turn, claim, decision, true);
            case Wait _ -> stampWaiting(connection, turn, claim, decision, false);
            // The table stores nothing for these, so they end as a lost claim.
            case RunHandler _, Complete _, Readmit _, ClaimAgain _ ->
                stampWaiting(connection, turn, claim, decision, false);
        }
    }

    private void stampDead(Connection connection, KeyTurn turn, Claim claim, MarkDead dead) throws SQLException {
        DueRecord record = turn.head().record();
        ClaimedRow row = claim.requireRow();
        boolean stopsKey = !dead.isSetAside() && context.channel().stopsKey(claim);
        Stamp stamp = table.stamp(connection, claim, dead, stopsKey).orElseThrow(RowStamper::claimLost);
        ExecutorReply reply = ExecutorReply.dead(record, row, stamp, dead.reason(), dead.errorDetails());
        commit(connection, turn, stopsKey ? reply.withStopsKey() : reply, Map.of());
        log.stamped(row, stamp, dead, stopsKey);
    }

    /** @param staysDue whether the reply says since when the row has been due */
    private void stampWaiting(Connection connection, KeyTurn turn, Claim claim, RowDecision decision, boolean staysDue)
            throws SQLException {
        DueRecord record = turn.head().record();
        ClaimedRow row = claim.requireRow();
        Stamp stamp = table.stamp(connection, claim, decision, false).orElseThrow(RowStamper::claimLost);
        ExecutorReply reply = ExecutorReply.waiting(record, row, stamp, decision.errorDetails());
        if (staysDue) {
            reply = reply.withDueSince(record.dueSince(context.channel().clock().millis(), row.lagMillis()));
        }
        commitWaiting(connection, turn, claim, stamp.place(), reply);
        log.stamped(row, stamp, decision, false);
    }

    /** The queued rows of a waiting row's key are stamped as blocked in the same transaction. */
    private void commitWaiting(Connection connection, KeyTurn turn, Claim claim, Place place, ExecutorReply reply)
            throws SQLException {
        commit(
                connection,
                turn,
                reply,
                stampBlocked(connection, turn, claim, place.packed(), blockable(turn), claim.id()));
    }

    private void report(Connection connection, KeyTurn turn, Claim claim) throws SQLException {
        switch (claim.verdict()) {
            case BUSY, UNSEEN -> {
                connection.rollback();
                turn.backOff(claim.verdict() == Claim.Verdict.BUSY ? BackoffReason.BUSY : BackoffReason.UNSEEN);
            }
            case EARLY -> notDue(connection, turn, claim);
            case GONE -> {
                table.requireNoRowSecurity(connection);
                connection.rollback();
                log.rowGone(turn.head(), claim);
                reply(turn, ExecutorReply.rowGone(turn.head().record(), claim));
            }
            case SETTLED -> alreadyDone(connection, turn, claim);
            case REPEAT, DEAD -> repeatReply(connection, turn, claim);
            case BEHIND -> blocked(connection, turn, claim);
            case RUN, EXPIRED ->
                throw new IllegalArgumentException(claim.verdict()
                        + " is a row state for which no outcome was chosen; this is a bug in the executor");
        }
    }

    private void notDue(Connection connection, KeyTurn turn, Claim claim) throws SQLException {
        if (claim.waitMillis() < MAX_LOCAL_WAIT.toMillis()) {
            connection.rollback();
            turn.backOff(BackoffReason.EARLY, Math.max(1, claim.waitMillis()));
        } else {
            DueRecord record = turn.head().record();
            rollback(connection, turn, ExecutorReply.early(record, claim.requireRow(), claim.waitMillis()));
            log.count(claim.name(), Outcome.EARLY);
        }
    }

    private void alreadyDone(Connection connection, KeyTurn turn, Claim claim) throws SQLException {
        // A row that was cancelled before its run still has its secrets.
        context.scrubber().scrub(connection, claim);
        // Committing the row lock makes the completion durable. See RowTable.
        Commits.commit(connection);
        log.count(claim.name(), Outcome.SETTLED);
        done(turn, claim);
    }

    /** The row has a newer stamp, whose reply may have been lost. */
    private void repeatReply(Connection connection, KeyTurn turn, Claim claim) throws SQLException {
        DueRecord record = turn.head().record();
        ClaimedRow row = claim.requireRow();
        log.count(row.name(), Outcome.REPEATED);
        if (row.isDead()) {
            ExecutorReply stored = ExecutorReply.fromStoredState(record, claim);
            ExecutorReply dead = table.isAnnounced(connection, record.row()) ? stored.asAnnounced() : stored;
            // The row decides: the configuration may have changed, or an operator has skipped the row.
            ExecutorReply reply = table.stopsKey(connection, record.row()) ? dead.withStopsKey() : dead;
            KeyTurn.Report report = new KeyTurn.Report(reply, OptionalLong.of(System.nanoTime()), false);
            Commits.confirmLockedRow(connection);
            turn.finish(turn.head(), report);
        } else if (ExecutorReply.wasRescheduled(record, row)) {
            // The command was rescheduled, and the router has a later record of it.
            connection.rollback();
            reply(turn, record.isFromLane() ? ExecutorReply.rescheduled(record) : null);
        } else {
            ExecutorReply reply = ExecutorReply.fromStoredState(record, claim);
            commitWaiting(connection, turn, claim, claim.place(), reply);
        }
    }

    /** An earlier row of the key waits, so this row and the queued ones wait too. */
    private void blocked(Connection connection, KeyTurn turn, Claim claim) throws SQLException {
        List<RowTask> queued = new ArrayList<>(List.of(turn.head()));
        queued.addAll(blockable(turn));
        Map<RowTask, ExecutorReply> blocked =
                stampBlocked(connection, turn, claim, claim.place().packed() - 1, queued, claim.blockerId());
        if (blocked.containsKey(turn.head())) {
            commit(connection, turn, null, blocked);
        } else {
            // The row may have changed between two statements; the next claim finds out how.
            connection.commit();
            turn.backOff(BackoffReason.BUSY);
        }
    }

    /** A row that the router has rejected does not wait. Its own claim stamps it dead, and may stop the later ones. */
    private static List<RowTask> blockable(KeyTurn turn) {
        return turn.following(MAX_BLOCKED).stream()
                .takeWhile(task -> !task.record().row().rejected())
                .toList();
    }

    private Map<RowTask, ExecutorReply> stampBlocked(
            Connection connection, KeyTurn turn, Claim claim, long after, List<RowTask> queued, @Nullable UUID blocker)
            throws SQLException {
        String key = claim.requireRow().orderingKey();
        if (key == null || queued.isEmpty()) {
            return Map.of();
        }
        // A suspect's provisional failure has raised the row's revision above its record's. The claim has the new one.
        List<ClaimRequest> requests = queued.stream()
                .map(task ->
                        task == turn.head() ? claim.request() : task.record().row())
                .toList();
        Map<UUID, Stamp> stamps = new HashMap<>();
        // After a failover two records of one row may both pass the fence. The later stamp counts.
        table.stampBlocked(connection, key, after, requests).forEach(stamp -> stamps.put(stamp.id(), stamp));
        Map<RowTask, ExecutorReply> repliesByTask = new LinkedHashMap<>();
        for (RowTask task : queued) {
            DueRecord record = task.record();
            Stamp stamp = stamps.get(record.row().id());
            if (stamp != null) {
                repliesByTask.put(task, ExecutorReply.blocked(record, null, stamp, blocker));
            }
        }
        return repliesByTask;
    }

    /** @param reply for the head; null if that is among the blocked rows */
    private void commit(
            Connection connection, KeyTurn turn, @Nullable ExecutorReply reply, Map<RowTask, ExecutorReply> blocked)
            throws SQLException {
        OptionalLong asOf = OptionalLong.of(System.nanoTime());
        Commits.commit(connection);
        if (reply != null) {
            turn.finish(turn.head(), new KeyTurn.Report(reply, asOf, false));
        }
        blocked.forEach((task, behind) -> turn.finish(task, new KeyTurn.Report(behind, asOf, true)));
    }

    private void rollback(Connection connection, KeyTurn turn, ExecutorReply reply) throws SQLException {
        KeyTurn.Report report = new KeyTurn.Report(reply, OptionalLong.of(System.nanoTime()), false);
        connection.rollback();
        turn.finish(turn.head(), report);
    }

    /** The router awaits a reply only for a row that it dispatched from a lane. */
    private void done(KeyTurn turn, Claim claim) {
        DueRecord record = turn.head().record();
        reply(turn, record.isFromLane() ? ExecutorReply.done(record, claim.requireRow()) : null);
    }

    /** Finishes the head with a reply that never becomes outdated, or without a reply. */
    private void reply(KeyTurn turn, @Nullable ExecutorReply reply) {
        turn.finish(turn.head(), new KeyTurn.Report(reply, OptionalLong.empty(), false));
    }

    /** The claim holds the row lock, so this means a bug or a write that bypassed the SQL functions. */
    static SQLException claimLost() {
        return new SQLException(
                "the handler's outcome cannot be stored because this transaction no longer holds the row's lock");
    }
}
