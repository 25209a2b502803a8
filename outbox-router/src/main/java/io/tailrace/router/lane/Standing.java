package io.tailrace.router.lane;

import io.tailrace.broker.store.RowState;
import io.tailrace.contract.record.Reason;
import org.jspecify.annotations.Nullable;

/**
 * The scheduling state of a row on a lane: its revision, due time and retry counters.
 *
 * @param state {@link RowState#ABSENT} is never stored
 * @param turn the highest revision seen, which fences older events
 * @param notBefore the due time in epoch milliseconds: 0 if the row waits only for earlier rows, {@link Lane#NEVER} if
 *     it waits for an operator. For a dispatched row, the reply deadline.
 * @param attempts the attempts used; for a row that executors run, a copy of the count in its table
 * @param waits the number of consecutive waits that used no attempt, which determines their backoff
 * @param burial why the row must become a dead letter when it is dispatched; null to attempt it
 * @param since when the wait started, by the same clock as {@code notBefore}; 0 if unknown
 * @param failed whether the row waits because an attempt failed, and not for an outage, a pause or its due time
 */
public record Standing(
        RowState state,
        int turn,
        long notBefore,
        int attempts,
        int waits,
        @Nullable Reason burial,
        long since,
        boolean failed) {

    /** Tolerance for clock skew and small adjustments. A wait can be this much too long. */
    public static final long CLOCK_STEP_MILLIS = 10_000;

    /** Three times the longest handler run. Doubles after each timeout, because the executors may simply be down. */
    private static final long SILENCE_MILLIS = 900_000;

    private static final long MAX_SILENCE_MILLIS = 4 * 3_600_000;

    /** Reply deadlines are rounded up to this, so that a lane's timer is not rewritten for every row. */
    private static final long SILENCE_STEP_MILLIS = 60_000;

    /** The status of a row that has never been attempted. */
    public static final Standing FRESH = new Standing(RowState.WAITING, 0, 0, 0, 0, null);

    /** Creates a status with no failure and an unknown start of the wait. */
    public Standing(RowState state, int turn, long notBefore, int attempts, int waits, @Nullable Reason burial) {
        this(state, turn, notBefore, attempts, waits, burial, 0, false);
    }

    /**
     * Whether the wait is over. A wait that started in the future also counts as over: the clock was set back or
     * another machine's was ahead, and the row would otherwise wait that much longer.
     */
    boolean isDue(long now) {
        return notBefore <= now || (notBefore != Lane.NEVER && now < since - CLOCK_STEP_MILLIS);
    }

    Standing released(long now) {
        return new Standing(RowState.RELEASED, turn, overdue(now, 0), attempts, waits, burial, now, failed);
    }

    Standing askedAgain(long now) {
        int silences = waits + 1;
        return new Standing(RowState.RELEASED, turn, overdue(now, silences), attempts, silences, burial, now, failed);
    }

    private static long overdue(long now, int silences) {
        long at = now + Math.min(MAX_SILENCE_MILLIS, SILENCE_MILLIS << Math.min(silences, 10));
        return at - at % SILENCE_STEP_MILLIS + SILENCE_STEP_MILLIS;
    }

    Standing waitingUntil(long instant, long now) {
        return new Standing(RowState.WAITING, turn, instant, attempts, waits, burial, now, failed);
    }

    /** Replaces the current wait with the due time from the row's table. */
    Standing retimed(LaneEvent event, long now) {
        int used = Math.max(attempts, event.attempts());
        return new Standing(RowState.WAITING, event.turn(), event.notBefore(), used, 0, null, now, false);
    }

    static Standing halted(int turn, int attempts) {
        return new Standing(RowState.HALTED, turn, 0, attempts, 0, null);
    }

    Standing toBeBuried(Reason reason) {
        return new Standing(RowState.WAITING, turn, 0, attempts, waits, reason);
    }
}
