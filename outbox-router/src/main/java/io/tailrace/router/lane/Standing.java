package io.tailrace.router.lane;

import io.tailrace.broker.store.RowState;
import io.tailrace.contract.record.Reason;
import org.jspecify.annotations.Nullable;

/**
 * What a lane knows of one of its rows beside the record.
 *
 * @param state where it stands; {@link RowState#ABSENT} is never stored
 * @param turn the highest that was heard of: the fence
 * @param notBefore milliseconds since the epoch; 0 for a row that waits only for those before it, {@link Lane#NEVER} for one that waits
 *     until an operator lets it run. Of a released row: when its answer is overdue
 * @param attempts used; of a subscription's row a copy, the row itself is the authority
 * @param waits in a row that used no attempt: what their backoff counts
 * @param burial why the row is to be given up when it is released; null when it is to be tried
 * @param since when the wait until {@code notBefore} began, by the clock that {@code notBefore} is of; 0 when that is not known
 * @param failed whether it waits because an attempt failed, and not for something that is away, paused or not due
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

    /** Clocks of two machines differ, and are set by a little all the time: a wait may be so much too long. */
    public static final long CLOCK_STEP_MILLIS = 10_000;

    /** Time for an answer: three times the longest run of a handler. Doubles each time, since executors that are down are no reason. */
    private static final long SILENCE_MILLIS = 900_000;

    /** Longest time for an answer. */
    private static final long MAX_SILENCE_MILLIS = 4 * 3_600_000;

    /** Rows that are released within one step are asked for at one instant, and their lane keeps its wake. */
    private static final long SILENCE_STEP_MILLIS = 60_000;

    /** Of a row that was never tried. */
    public static final Standing FRESH = new Standing(RowState.WAITING, 0, 0, 0, 0, null);

    /** Of a row of which no more is known. */
    public Standing(RowState state, int turn, long notBefore, int attempts, int waits, @Nullable Reason burial) {
        this(state, turn, notBefore, attempts, waits, burial, 0, false);
    }

    /**
     * Whether the wait is over. It is also when it began at an instant that has not come yet: the clock was set back since, or another
     * machine's was ahead, and the row would wait longer by as much.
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

    /** Its table has another time for it: whatever it waited for before, it does not any more. */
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
