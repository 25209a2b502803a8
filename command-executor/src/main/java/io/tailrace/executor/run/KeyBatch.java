package io.tailrace.executor.run;

import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.limit.Admission;
import io.tailrace.executor.limit.Permit;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.Flow;
import io.tailrace.executor.queue.KeyQueue;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ExecutorReply;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive rows of one key and flow that a worker processes on one connection, each in its own transaction.
 *
 * <p>Only the last commit waits for the WAL flush, which covers the earlier ones. No reply is sent and no offset
 * advances before that. So a server crash loses effects and stamp together, and the record is read again. Different
 * keys are not batched, because they would wait for each other. Not thread-safe.
 */
final class KeyBatch {

    /** Limits the work that a server crash undoes. */
    private static final int MAX_ROWS = 32;

    /** Limits how long other keys wait for the worker. */
    private static final long MAX_NANOS = Duration.ofMillis(20).toNanos();

    static final Duration MAX_BUSY_BACKOFF = Duration.ofMillis(250);

    private final KeyQueue queue;
    private final WorkerContext context;
    private final boolean isExternal;
    private final List<RowTask> rows = new ArrayList<>();
    private final Map<RowTask, Report> unreported = new LinkedHashMap<>();
    private final long startNanos = System.nanoTime();
    private int current;
    private int firstUnreported;
    private Duration delay = Duration.ZERO;
    private @Nullable RowTask unflushed;
    private Admission admission;

    /**
     * @param reply null if the router awaits none
     * @param asOfNanos taken before the transaction ended; empty if the reply cannot become stale
     * @param isBlocked whether the row was stamped as blocked just now
     */
    record Report(@Nullable ExecutorReply reply, OptionalLong asOfNanos, boolean isBlocked) {}

    /** @param admission that of the first row */
    KeyBatch(KeyQueue queue, WorkerContext context, Admission admission) {
        this.admission = admission;
        this.queue = queue;
        this.context = context;
        Flow flow = queue.head().flow();
        this.isExternal = context.channel().handlers().isExternal(flow.name());
        rows.add(queue.head());
        if (!queue.head().isSuspect()) {
            // A row that was claimed before starts a batch of its own, and another flow waits for its own turn.
            queue.following(MAX_ROWS - 1).stream()
                    .takeWhile(task -> !task.hasAttachment() && task.flow().equals(flow))
                    .forEach(rows::add);
        }
    }

    RowTask current() {
        return rows.get(current);
    }

    ClaimState state() {
        return ClaimState.of(current());
    }

    /** What the limits allow for the current row. */
    Admission admission() {
        return admission;
    }

    /** See {@link Permit#isValid}. */
    boolean mayRun() {
        return admission instanceof Permit permit && permit.isValid();
    }

    /** See {@link Permit#start}. */
    void startRun() {
        if (admission instanceof Permit permit) {
            permit.start();
        }
    }

    void releasePermit() {
        if (admission instanceof Permit permit) {
            permit.release();
        }
    }

    /** Whether the batch has a worker for external handlers. */
    boolean isExternal() {
        return isExternal;
    }

    /** The queued rows after the current one. */
    List<RowTask> following(int limit) {
        List<RowTask> processed = rows.subList(0, current + 1);
        return queue.following(limit + current).stream()
                .filter(task -> !processed.contains(task))
                .limit(limit)
                .toList();
    }

    /** Whether another row follows if the current one completes. */
    boolean hasNext() {
        return current + 1 < rows.size() && System.nanoTime() - startNanos < MAX_NANOS && queue.canContinue();
    }

    /** Records a row whose transaction has ended. */
    void finish(RowTask task, Report report) {
        unreported.put(task, report);
    }

    /** Records the commit of the current row's completion or lease. A synchronous one also flushes the earlier commits. */
    void onCommit(boolean async) {
        unflushed = async ? current() : null;
    }

    /** Backs off after a run that uses no attempt. */
    void repeat(RowDecision.ClaimAgain repeat) {
        if (repeat.reason() != BackoffReason.LOST) {
            state().countConflict();
        }
        backOff(repeat.reason());
    }

    /** Has the current row claimed again, after a wait that doubles each time. */
    void backOff(BackoffReason reason) {
        long factor = 1L << Math.min(state().backoffs(), 30);
        state().countBackoff();
        long millis = switch (reason) {
            case CONFLICT -> Math.min(5 * factor, 50);
            case BUSY, FENCED -> Math.min(5 * factor, MAX_BUSY_BACKOFF.toMillis());
            // A commit becomes visible within milliseconds, unless it waits for a standby.
            case UNSEEN, EARLY -> Math.min(5 * factor, 1_000);
            // A row may break its connection on every run. It is then retried indefinitely and uses no attempt.
            case LOST, OUTAGE -> Math.min(20 * factor, 5_000);
        };
        backOff(reason, millis);
    }

    void backOff(BackoffReason reason, long millis) {
        context.metrics().recordBackoff(reason);
        delay = Duration.ofMillis(millis);
    }

    /** The wait before the key's next claim; zero unless a row has backed off. */
    Duration delay() {
        return delay;
    }

    /** Moves to the next row. Returns false when the batch ends. */
    boolean advance() {
        if (unflushed != current() || !queue.canContinue()) {
            return false;
        }
        releasePermit();
        current++;
        admission = context.admit(current());
        return !(admission instanceof Admission.Wait);
    }

    /** Makes asynchronous commits durable by committing a row lock. The key is not locked, since another worker may have it by now. */
    void flush(Connection connection, RowTable table) throws SQLException {
        RowTask task = unflushed;
        if (task != null) {
            // Only commands commit asynchronously.
            if (!((CommandTable) table).lockIfFinished(connection, task.record().row())) {
                throw new SQLException("PostgreSQL lost a command's commit; it will run again: " + task.record());
            }
            connection.commit();
        }
    }

    /** Forgets the results that may not be durable. Their rows are claimed again. */
    void discardUnreported() {
        unreported.clear();
        current = firstUnreported;
    }

    /** Sends each finished row's reply, or advances its offset. Call this once the commits are durable. */
    void report() {
        unreported.forEach((task, report) -> {
            if (report.isBlocked) {
                context.log().count(task.record().name(), Outcome.BEHIND);
            }
            if (report.reply == null) {
                task.settle();
            } else {
                context.replies().send(task, report.reply, report.asOfNanos);
            }
        });
        unreported.keySet().forEach(RowTask::finish);
        unreported.clear();
        firstUnreported = current;
    }
}
