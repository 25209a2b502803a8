package io.tailrace.executor.run;

import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.claim.ManagedConnection;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.Stamp;
import io.tailrace.executor.consumer.DueRecord;
import io.tailrace.executor.consumer.RowTask;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.reply.ExecutorReply;
import io.tailrace.executor.reply.ReplySender;
import io.tailrace.executor.run.RowResult.Commit;
import io.tailrace.executor.scrub.RowScrubber;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes an outcome to the claimed row, ends the transaction, and prepares the reply to the router.
 *
 * <p>A reply's age counts from before the commit, because the process may be suspended during the commit. Thread-safe.
 */
final class RowStamper {

    /** Blocked rows that one statement stamps. */
    private static final int MAX_BLOCKED = 1000;

    /** A row that is due sooner waits in its queue instead of returning to the router. */
    private static final Duration MAX_LOCAL_WAIT = Duration.ofSeconds(1);

    private final RowTable table;
    private final ReplySender replies;
    private final ExecutorConfig config;
    private final RowScrubber scrubber;
    private final ExecutorMetrics metrics;
    private final OutcomeLog log;

    RowStamper(WorkerContext context) {
        this.table = context.channel().table();
        this.replies = context.replies();
        this.config = context.channel().config();
        this.metrics = context.metrics();
        this.scrubber = context.scrubber();
        this.log = context.log();
    }

    /** Commits the completion with the handler's writes. Empty if the claim is lost; the caller must then roll back. */
    Optional<RowResult> complete(Connection connection, RowTask task, Claim claim, boolean async) throws SQLException {
        // A transaction manager must see the commit, so COMMIT cannot be sent with the stamp.
        boolean committed =
                scrubber.needsScrub(claim.request(), claim.name()) || ManagedConnection.isManaged(connection)
                        ? table.releaseSavepoint(connection) && completeAndScrub(connection, claim)
                        : table.completeAndCommit(connection, claim, async);
        if (!committed) {
            return Optional.empty();
        }
        log.completed(claim);
        return Optional.of(done(task, claim).with(async ? Commit.ASYNC : Commit.FLUSHED));
    }

    RowResult completeExternal(Connection connection, RowTask task, Claim claim) throws SQLException {
        if (!completeAndScrub(connection, claim)) {
            throw claimLost();
        }
        log.completed(claim);
        return done(task, claim);
    }

    private boolean completeAndScrub(Connection connection, Claim claim) throws SQLException {
        if (!table.complete(connection, claim)) {
            return false;
        }
        scrubber.scrub(connection, claim);
        connection.commit();
        return true;
    }

    /** Carries out any decision except {@link RowDecision.RunHandler} and {@link RowDecision.ClaimAgain}. */
    RowResult stamp(Connection connection, KeyBatch batch, Claim claim, RowDecision decision) throws SQLException {
        RowTask task = batch.current();
        if (decision instanceof RowDecision.Report) {
            return report(connection, batch, claim);
        }
        if (decision instanceof RowDecision.Forward to) {
            connection.rollback();
            return reply(task, ExecutorReply.forwarded(task.record(), to.partition(), to.forwardedBy()));
        }
        ClaimedRow row = claim.requireRow();
        boolean stopsKey = row.orderingKey() != null && config.haltsKey(row.name());
        Stamp stamp = write(connection, table, claim, decision, stopsKey).orElseThrow(RowStamper::claimLost);
        RowResult result;
        if (decision instanceof RowDecision.MarkDead markDead) {
            ExecutorReply reply =
                    ExecutorReply.dead(task.record(), row, stamp, markDead.reason(), markDead.errorDetails());
            result = commit(connection, Map.of(task, stopsKey ? reply.withStopsKey() : reply), Map.of());
        } else {
            ExecutorReply reply = ExecutorReply.waiting(task.record(), row, stamp, decision.errorDetails());
            result = commitWaiting(connection, batch, claim, stamp.place(), reply);
        }
        log.stamped(row, stamp, decision, stopsKey);
        return result;
    }

    /** Stamps the row as waiting, paused or dead, and leaves the transaction open. Empty if nothing was stamped. */
    static Optional<Stamp> write(
            Connection connection, RowTable table, Claim claim, RowDecision decision, boolean stopsKey)
            throws SQLException {
        if (decision instanceof RowDecision.Wait wait) {
            return table.stampWaiting(connection, claim, wait.attemptsUsed(), wait.retryTime(), wait.lastError());
        }
        if (decision instanceof RowDecision.Pause pause) {
            return table.stampPaused(connection, claim, pause.name(), pause.lastError());
        }
        if (decision instanceof RowDecision.MarkDead dead) {
            return table.stampDead(connection, claim, dead.attemptsUsed(), dead.reason(), dead.lastError(), stopsKey);
        }
        return Optional.empty();
    }

    /** The queued rows of a waiting row's key are stamped as blocked in the same transaction. */
    private RowResult commitWaiting(
            Connection connection, KeyBatch batch, Claim claim, Place place, ExecutorReply reply) throws SQLException {
        Map<RowTask, ExecutorReply> blocked =
                stampBlocked(connection, claim, place.packed(), blockable(batch), claim.id());
        return commit(connection, Map.of(batch.current(), reply), blocked);
    }

    private RowResult report(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        RowTask task = batch.current();
        return switch (claim.verdict()) {
            case BUSY -> backOff(connection, task, BackoffReason.BUSY);
            case UNSEEN -> backOff(connection, task, BackoffReason.UNSEEN);
            case EARLY -> notDue(connection, task, claim);
            case GONE -> {
                connection.rollback();
                log.rowGone(task, claim);
                yield reply(task, ExecutorReply.rowGone(task.record(), claim));
            }
            case SETTLED -> alreadyDone(connection, task, claim);
            case REPEAT, DEAD -> repeatReply(connection, batch, claim);
            case BEHIND -> blocked(connection, batch, claim);
            case RUN, EXPIRED ->
                throw new IllegalArgumentException(claim.verdict()
                        + " is a row state for which no outcome was chosen; this is a bug in the executor");
        };
    }

    private RowResult backOff(Connection connection, RowTask task, BackoffReason reason) throws SQLException {
        connection.rollback();
        return RowResult.backOff(task, reason, metrics);
    }

    private RowResult notDue(Connection connection, RowTask task, Claim claim) throws SQLException {
        long asOfNanos = System.nanoTime();
        connection.rollback();
        if (claim.waitMillis() < MAX_LOCAL_WAIT.toMillis()) {
            metrics.recordBackoff(BackoffReason.EARLY);
            return RowResult.retryAfter(Duration.ofMillis(Math.max(1, claim.waitMillis())));
        }
        log.count(claim.name(), Outcome.EARLY);
        ExecutorReply reply = ExecutorReply.early(task.record(), claim.requireRow(), claim.waitMillis());
        return RowResult.finished(task, () -> replies.send(task, reply, asOfNanos));
    }

    private RowResult alreadyDone(Connection connection, RowTask task, Claim claim) throws SQLException {
        // A row that was cancelled before its run still has its secrets.
        boolean scrubbed = scrubber.scrub(connection, claim);
        // Committing the row lock flushes another worker's asynchronous completion.
        if (scrubbed || table.allowsAsyncCommit()) {
            connection.commit();
        } else {
            connection.rollback();
        }
        log.count(claim.name(), Outcome.SETTLED);
        return done(task, claim);
    }

    /** The row has a newer stamp, whose reply may have been lost. */
    private RowResult repeatReply(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        RowTask task = batch.current();
        ClaimedRow row = claim.requireRow();
        log.count(row.name(), Outcome.REPEATED);
        if (row.isDead()) {
            // The row decides: the configuration may have changed, or an operator has skipped the row.
            boolean stopsKey = table.stopsKey(connection, task.record().row());
            ExecutorReply dead = ExecutorReply.fromStoredState(task.record(), claim);
            ExecutorReply reply = stopsKey ? dead.withStopsKey() : dead;
            long asOfNanos = System.nanoTime();
            connection.rollback();
            return RowResult.finished(task, () -> replies.send(task, reply, asOfNanos));
        }
        if (ExecutorReply.wasRescheduled(task.record(), row)) {
            // The command was rescheduled, and the router has a later record of it.
            connection.rollback();
            return replyIfDispatched(task, () -> ExecutorReply.rescheduled(task.record()));
        }
        ExecutorReply reply = withKeyPolicy(ExecutorReply.fromStoredState(task.record(), claim), row.name());
        return commitWaiting(connection, batch, claim, placeOf(task, claim), reply);
    }

    /** An earlier row of the key waits, so this row and the queued ones wait too. */
    private RowResult blocked(Connection connection, KeyBatch batch, Claim claim) throws SQLException {
        RowTask task = batch.current();
        List<RowTask> queued = new ArrayList<>(List.of(task));
        queued.addAll(blockable(batch));
        Map<RowTask, ExecutorReply> blocked =
                stampBlocked(connection, claim, placeOf(task, claim).packed() - 1, queued, claim.blockerId());
        RowResult result = commit(connection, Map.of(), blocked);
        // The row may have changed between two statements; the next claim finds out how.
        return blocked.containsKey(task) ? result : RowResult.backOff(task, BackoffReason.BUSY, metrics);
    }

    /** A row that the router has rejected does not wait. Its own claim stamps it dead. */
    private static List<RowTask> blockable(KeyBatch batch) {
        return batch.following(MAX_BLOCKED).stream()
                .filter(task -> !task.record().row().rejected())
                .toList();
    }

    private Map<RowTask, ExecutorReply> stampBlocked(
            Connection connection, Claim claim, long after, List<RowTask> queued, @Nullable UUID blocker)
            throws SQLException {
        String key = claim.requireRow().orderingKey();
        if (key == null) {
            return Map.of();
        }
        List<ClaimRequest> requests =
                queued.stream().map(task -> task.record().row()).toList();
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

    private RowResult commit(
            Connection connection, Map<RowTask, ExecutorReply> head, Map<RowTask, ExecutorReply> blocked)
            throws SQLException {
        Map<RowTask, ExecutorReply> repliesByTask = new LinkedHashMap<>(head);
        repliesByTask.putAll(blocked);
        long asOfNanos = System.nanoTime();
        connection.commit();
        return RowResult.finished(List.copyOf(repliesByTask.keySet()), () -> {
            blocked.keySet().forEach(task -> log.count(task.record().name(), Outcome.BEHIND));
            repliesByTask.forEach((task, reply) -> replies.send(task, reply, asOfNanos));
        });
    }

    /** When a lane overflows, the router must know whether a blocked row's dead letter would stop the key. */
    private ExecutorReply withKeyPolicy(ExecutorReply reply, String name) {
        return reply.kind() == RecordKind.BEHIND && config.haltsKey(name) ? reply.withStopsKey() : reply;
    }

    private RowResult done(RowTask task, Claim claim) {
        return replyIfDispatched(task, () -> ExecutorReply.done(task.record(), claim.requireRow()));
    }

    /** The router awaits a reply only for a row that it dispatched from a lane. */
    private RowResult replyIfDispatched(RowTask task, Supplier<ExecutorReply> reply) {
        return task.record().isFromLane() ? reply(task, reply.get()) : RowResult.finished(task, task::settle);
    }

    /** Sends a reply that never becomes outdated. */
    private RowResult reply(RowTask task, ExecutorReply reply) {
        return RowResult.finished(task, () -> replies.send(task, reply));
    }

    private static Place placeOf(RowTask task, Claim claim) {
        Place stored = claim.requireRow().progress().place();
        return stored != null ? stored : task.record().row().place();
    }

    /** The claim holds the row lock, so this means a bug or a write that bypassed the SQL functions. */
    static SQLException claimLost() {
        return new SQLException(
                "the handler's outcome cannot be stored because this transaction no longer holds the row's lock");
    }
}
