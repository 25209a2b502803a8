package io.tailrace.router.lane;

import io.tailrace.broker.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;

/**
 * The transition table for a row on a lane: maps the row's state and an event type to the update to apply. Events with
 * a stale revision are dropped before the lookup.
 *
 * <p>Stopped is a state of the row and not of the lane, because an older replayed row can become the head.
 */
final class LaneTable {

    /** The update to apply to the row. */
    enum Move {
        /** Do nothing: the event is a duplicate or does not apply. */
        DROP,
        /** Store the row as waiting, with the event's values. */
        ENTER,
        /** Return the row to waiting. The head backs off exponentially. */
        YIELD,
        /** Return the row to waiting until the event's time, keeping its revision and record. */
        REST,
        /** Update the due time and the revision. */
        RETIME,
        /** Make the row due now. */
        HURRY,
        /** Remove the row from the lane. */
        LEAVE,
        /** Store the row as one that stops its key. */
        HALT,
        /** Make the row due now, marked to become a dead letter. */
        BURY,
        /** Dispatch the row. */
        RELEASE,
        /** Dispatch the row again at the same revision. Its table fences duplicates. */
        REPEAT
    }

    private LaneTable() {}

    /** The columns are the states absent, waiting, dispatched and stopped. */
    static Move move(RowState state, Kind kind) {
        return switch (kind) {
            // A row that is read twice keeps its state.
            case ARRIVED -> pick(state, Move.ENTER, Move.DROP, Move.DROP, Move.DROP);
            case FAILED, POSTPONED, HELD, UNDELIVERABLE -> pick(state, Move.ENTER, Move.ENTER, Move.ENTER, Move.ENTER);
            case BEHIND -> pick(state, Move.ENTER, Move.ENTER, Move.YIELD, Move.ENTER);
            // Retry later at the same revision.
            case EARLY -> pick(state, Move.ENTER, Move.DROP, Move.REST, Move.DROP);
            // A head that completes opens the dispatch window.
            case DONE -> pick(state, Move.DROP, Move.LEAVE, Move.LEAVE, Move.LEAVE);
            // These do not open the window.
            case DEAD, DONE_BY_PEER -> pick(state, Move.DROP, Move.LEAVE, Move.LEAVE, Move.LEAVE);
            // The dead row stays on the lane and blocks later rows.
            case HALTED -> pick(state, Move.HALT, Move.HALT, Move.HALT, Move.HALT);
            // The row returns to its original place, ahead of newer rows.
            case REPLAYED -> pick(state, Move.ENTER, Move.ENTER, Move.ENTER, Move.ENTER);
            // Likewise, but a waiting or dispatched row has already been replayed.
            case REVIVED -> pick(state, Move.ENTER, Move.DROP, Move.DROP, Move.ENTER);
            // Only a stopped row can be skipped.
            case SKIPPED -> pick(state, Move.DROP, Move.DROP, Move.DROP, Move.LEAVE);
            // Keeps the stored record, which has the payload.
            case RETIMED -> pick(state, Move.ENTER, Move.RETIME, Move.RETIME, Move.DROP);
            // A row on the lane is already scheduled, unless it is stopped here but pending in its table.
            case WOKEN -> pick(state, Move.ENTER, Move.DROP, Move.DROP, Move.ENTER);
            case HURRIED -> pick(state, Move.DROP, Move.HURRY, Move.DROP, Move.DROP);
            // A row in flight cannot be taken back from its executor.
            case OVERFLOWED -> pick(state, Move.DROP, Move.BURY, Move.DROP, Move.DROP);
            case DUE -> pick(state, Move.DROP, Move.RELEASE, Move.REPEAT, Move.DROP);
        };
    }

    private static Move pick(RowState state, Move absent, Move waiting, Move released, Move halted) {
        return switch (state) {
            case ABSENT -> absent;
            case WAITING -> waiting;
            case RELEASED -> released;
            case HALTED -> halted;
        };
    }
}
