package io.tailrace.router.lane;

import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.store.RowState;
import org.jspecify.annotations.Nullable;

/**
 * The retry state that the router stores for each event or command that waits in its key's queue: whether it waits, is
 * dispatched or is stopped, when it is due, and how many attempts it has used.
 *
 * @param state {@link RowState#ABSENT} is never stored
 * @param revision the highest revision seen, which fences older events
 * @param notBefore the due time in epoch milliseconds: 0 if the row waits only for earlier rows, {@link Lane#NEVER} if
 *     it waits for an operator. For a dispatched row, the reply deadline.
 * @param attempts the attempts used; for a row that executors run, a copy of the count in its table
 * @param waits the number of consecutive waits that used no attempt, which determines their backoff
 * @param rejectReason why the row must become a dead letter when it is dispatched; null to attempt it. Only the
 *     stored rows of releases up to 0.8 have one, from their limit of waiting rows.
 * @param waitingSince when the wait started, by the same clock as {@code notBefore}; 0 if unknown
 */
public record RowStatus(
        RowState state,
        int revision,
        long notBefore,
        int attempts,
        int waits,
        @Nullable Reason rejectReason,
        long waitingSince) {

    /** Tolerance for clock skew and small adjustments. A wait can be this much too long. */
    public static final long CLOCK_TOLERANCE_MILLIS = 10_000;

    /** Three times the longest handler run. Doubles after each timeout, because the executors may simply be down. */
    private static final long REPLY_TIMEOUT_MILLIS = 900_000;

    private static final long MAX_REPLY_TIMEOUT_MILLIS = 4 * 3_600_000;

    /** Reply deadlines are rounded up to this, so that a lane's timer is not rewritten for every row. */
    private static final long DEADLINE_ROUNDING_MILLIS = 60_000;

    /** The status of a row that has never been attempted. */
    public static final RowStatus FRESH = new RowStatus(RowState.WAITING, 0, 0, 0, 0, null);

    /** Creates a status with an unknown start of the wait. */
    public RowStatus(
            RowState state, int revision, long notBefore, int attempts, int waits, @Nullable Reason rejectReason) {
        this(state, revision, notBefore, attempts, waits, rejectReason, 0);
    }

    /**
     * Whether the wait is over. A wait that started in the future also counts as over: the clock was set back or
     * another machine's was ahead, and the row would otherwise wait that much longer.
     */
    boolean isDue(long now) {
        return notBefore <= now || (notBefore != Lane.NEVER && now < waitingSince - CLOCK_TOLERANCE_MILLIS);
    }

    RowStatus dispatched(long now) {
        return new RowStatus(RowState.DISPATCHED, revision, replyDeadline(now, 0), attempts, waits, rejectReason, now);
    }

    RowStatus redispatched(long now) {
        int timeouts = waits + 1;
        return new RowStatus(
                RowState.DISPATCHED, revision, replyDeadline(now, timeouts), attempts, timeouts, rejectReason, now);
    }

    private static long replyDeadline(long now, int timeouts) {
        long at = now + Math.min(MAX_REPLY_TIMEOUT_MILLIS, REPLY_TIMEOUT_MILLIS << Math.min(timeouts, 10));
        return at - at % DEADLINE_ROUNDING_MILLIS + DEADLINE_ROUNDING_MILLIS;
    }

    RowStatus waitingUntil(long instant, long now) {
        return new RowStatus(RowState.WAITING, revision, instant, attempts, waits, rejectReason, now);
    }

    /** Replaces the current wait with the due time from the row's table. */
    RowStatus rescheduled(LaneEvent event, long now) {
        int used = Math.max(attempts, event.attempts());
        return new RowStatus(RowState.WAITING, event.revision(), event.notBefore(), used, 0, null, now);
    }

    static RowStatus stopped(int revision, int attempts) {
        return new RowStatus(RowState.STOPPED, revision, 0, attempts, 0, null);
    }
}
