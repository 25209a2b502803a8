package io.tailrace.router.lane;

import io.tailrace.kafka.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;

/**
 * The state transition table for a row in a key's queue: maps its state and an event type to the update to apply.
 * Events with a stale revision are dropped before the lookup.
 *
 * <p>Stopped is a state of the row and not of the lane, because an older replayed row can become the head.
 */
final class LaneStateMachine {

    /** The update to apply to the row. */
    enum Transition {
        /** Do nothing: the event is a duplicate or does not apply. */
        IGNORE,
        /** Store the row as waiting, with the event's values. */
        ENQUEUE,
        /** Return the row to waiting. The head backs off exponentially. */
        BACK_OFF,
        /** Return the row to waiting until the event's time, keeping its revision and record. */
        DEFER,
        /** Update the due time and the revision. */
        RESCHEDULE,
        /** Make the row due now. */
        EXPEDITE,
        /** Remove the row from the lane. */
        REMOVE,
        /** Store the row as one that stops its key. */
        STOP,
        /** Dispatch the row. */
        DISPATCH,
        /** Dispatch the row again at the same revision. Its table fences duplicates. */
        REDISPATCH
    }

    private LaneStateMachine() {}

    /** The columns are the states absent, waiting, dispatched and stopped. */
    static Transition transition(RowState state, Kind kind) {
        return switch (kind) {
            // A row that is read twice keeps its state.
            case ARRIVED -> pick(state, Transition.ENQUEUE, Transition.IGNORE, Transition.IGNORE, Transition.IGNORE);
            case FAILED, POSTPONED, PAUSED, UNDELIVERABLE ->
                pick(state, Transition.ENQUEUE, Transition.ENQUEUE, Transition.ENQUEUE, Transition.ENQUEUE);
            case BLOCKED ->
                pick(state, Transition.ENQUEUE, Transition.ENQUEUE, Transition.BACK_OFF, Transition.ENQUEUE);
            // Retry later at the same revision.
            case EARLY -> pick(state, Transition.ENQUEUE, Transition.IGNORE, Transition.DEFER, Transition.IGNORE);
            // A head that completes opens the dispatch window.
            case DONE -> pick(state, Transition.IGNORE, Transition.REMOVE, Transition.REMOVE, Transition.REMOVE);
            // These do not open the window.
            case DEAD, DONE_BY_PEER ->
                pick(state, Transition.IGNORE, Transition.REMOVE, Transition.REMOVE, Transition.REMOVE);
            // The dead row stays on the lane and blocks later rows.
            case STOPPED -> pick(state, Transition.STOP, Transition.STOP, Transition.STOP, Transition.STOP);
            // The row returns to its original place, ahead of newer rows.
            case REPLAYED ->
                pick(state, Transition.ENQUEUE, Transition.ENQUEUE, Transition.ENQUEUE, Transition.ENQUEUE);
            // Likewise, but a waiting or dispatched row has already been replayed.
            case REPLAYED_UNFENCED ->
                pick(state, Transition.ENQUEUE, Transition.IGNORE, Transition.IGNORE, Transition.ENQUEUE);
            // Only a stopped row can be skipped.
            case SKIPPED -> pick(state, Transition.IGNORE, Transition.IGNORE, Transition.IGNORE, Transition.REMOVE);
            // Keeps the stored record, which has the payload.
            case RESCHEDULED ->
                pick(state, Transition.ENQUEUE, Transition.RESCHEDULE, Transition.RESCHEDULE, Transition.IGNORE);
            // A row on the lane is already scheduled, unless it is stopped here but pending in its table.
            case OVERDUE -> pick(state, Transition.ENQUEUE, Transition.IGNORE, Transition.IGNORE, Transition.ENQUEUE);
            case EXPEDITED -> pick(state, Transition.IGNORE, Transition.EXPEDITE, Transition.IGNORE, Transition.IGNORE);
            case DUE -> pick(state, Transition.IGNORE, Transition.DISPATCH, Transition.REDISPATCH, Transition.IGNORE);
        };
    }

    private static Transition pick(
            RowState state, Transition absent, Transition waiting, Transition dispatched, Transition stopped) {
        return switch (state) {
            case ABSENT -> absent;
            case WAITING -> waiting;
            case DISPATCHED -> dispatched;
            case STOPPED -> stopped;
        };
    }
}
