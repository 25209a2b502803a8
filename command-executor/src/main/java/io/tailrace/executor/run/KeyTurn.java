package io.tailrace.executor.run;

import io.tailrace.contract.Deadline;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.limit.Admission;
import io.tailrace.executor.limit.Permit;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.KeyQueue;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.reply.ExecutorReply;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A worker's turn with one key, in which it processes the key's first row. The turn collects the result of that row, and of
 * the queued rows that it blocks, until the worker has given back its connection and its permit. After a
 * completion without a reply, the worker may instead {@linkplain #passOn pass on} to the next key on the same connection. Not
 * thread-safe.
 */
final class KeyTurn {

    static final Duration MAX_BUSY_BACKOFF = Duration.ofMillis(250);

    /** A worker gives back its connection after this many rows or this time, because others may wait for it or its backend. */
    private static final int MAX_CHAINED_ROWS = 32;

    private static final Duration MAX_CHAIN_TIME = Duration.ofMillis(50);

    private final Deadline chainEnd = Deadline.after(MAX_CHAIN_TIME);
    private final WorkerContext context;
    private final Admission admission;
    private final boolean isExternal;
    private final Map<RowTask, Report> reports = new LinkedHashMap<>();
    private KeyQueue queue;
    private Duration delay = Duration.ZERO;
    private int chainedRows;

    /** The successor's claim, if it was sent with the head's commit. */
    private @Nullable Claim nextClaim;

    /**
     * @param reply null if the router awaits none
     * @param asOfNanos taken before the transaction ended; empty if the reply cannot become stale
     * @param isBlocked whether the row was stamped as blocked just now
     */
    record Report(@Nullable ExecutorReply reply, OptionalLong asOfNanos, boolean isBlocked) {}

    KeyTurn(KeyQueue queue, WorkerContext context, Admission admission) {
        this.admission = admission;
        this.queue = queue;
        this.context = context;
        this.isExternal =
                context.channel().handlers().isExternal(queue.head().flow().name());
    }

    RowTask head() {
        return queue.head();
    }

    ClaimState state() {
        return ClaimState.of(head());
    }

    /** What the limits allow for the row. */
    Admission admission() {
        return admission;
    }

    /** Null if the limits have refused the row. */
    @Nullable
    Permit permit() {
        return switch (admission) {
            case Permit permit -> permit;
            case Admission.Wait _, Admission.Park _ -> null;
        };
    }

    /** See {@link Permit#isValid}. */
    boolean mayRun() {
        Permit permit = permit();
        return permit != null && permit.isValid();
    }

    /** See {@link Permit#start}. */
    void startRun() {
        Permit permit = permit();
        if (permit != null) {
            permit.start();
        }
    }

    void releasePermit() {
        Permit permit = permit();
        if (permit != null) {
            permit.release();
        }
    }

    /** Whether the turn has a worker for external handlers. */
    boolean isExternal() {
        return isExternal;
    }

    /** The queued rows after the head. */
    List<RowTask> following(int limit) {
        return queue.following(limit);
    }

    /**
     * Takes the worker's next turn, if its row can be claimed with the head's commit. A row from a lane needs a reply, which
     * may wait for Kafka while the next row is locked.
     *
     * @param sharesTransaction tests whether a row is better left to a shared transaction
     */
    @Nullable
    RowTask takeSuccessor(Predicate<RowTask> sharesTransaction) {
        return head().isFromLane() || isLimited(head()) || ++chainedRows >= MAX_CHAINED_ROWS || chainEnd.isExpired()
                ? null
                : queue.worker()
                        .takeSuccessor(
                                task -> !task.hasAttachment() && !isLimited(task) && !sharesTransaction.test(task));
    }

    /** Rows without a limit all have the same, empty permit. */
    private boolean isLimited(RowTask task) {
        return context.limits().isLimited(task.flow().name());
    }

    void onSuccessorClaimed(Claim claim) {
        nextClaim = claim;
    }

    /** If the successor is claimed, reports the head, becomes the successor's turn, and returns its claim. */
    Optional<Claim> passOn() {
        Optional<Claim> claim = Optional.ofNullable(nextClaim);
        if (claim.isPresent()) {
            nextClaim = null;
            report();
            queue = queue.worker().passOn();
        }
        return claim;
    }

    /** Records a row whose transaction has ended. */
    void finish(RowTask task, Report report) {
        reports.put(task, report);
    }

    /** Backs off after a run that uses no attempt. */
    void repeat(RowDecision.ClaimAgain repeat) {
        if (repeat.reason() != BackoffReason.LOST) {
            state().countConflict();
        }
        backOff(repeat.reason());
    }

    /** Has the head claimed again, after a wait that doubles each time. */
    void backOff(BackoffReason reason) {
        long factor = 1L << Math.min(state().backoffs(), 30);
        state().countBackoff();
        long millis = switch (reason) {
            case CONFLICT -> Math.min(5 * factor, 50);
            case BUSY, FENCED -> Math.min(5 * factor, MAX_BUSY_BACKOFF.toMillis());
            // A commit becomes visible within milliseconds, unless it waits for a standby.
            case UNSEEN, EARLY -> Math.min(5 * factor, 1_000);
            // A row may break its connection on every run. It is then retried indefinitely and uses no attempt.
            case LOST, UNSTAMPED, OUTAGE -> Math.min(20 * factor, 5_000);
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

    /** Sends each finished row's reply, or advances its offset. */
    void report() {
        reports.forEach((task, report) -> {
            if (report.isBlocked) {
                context.log().count(task.record().name(), Outcome.BEHIND);
            }
            if (report.reply == null) {
                task.settle();
            } else {
                context.replies().send(task, context.channel().withSecrets(report.reply), report.asOfNanos);
            }
        });
        reports.keySet().forEach(RowTask::finish);
        reports.clear();
    }
}
