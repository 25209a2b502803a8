package io.tailrace.router.lane;

import io.tailrace.broker.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;

/**
 * The state machine of a row on a lane: what an event makes of a row, by the row's state. An event that does not pass its fence (its
 * turn against the known one) is dropped before it comes here.
 */
final class LaneTable {

    /** What is done with the row. */
    enum Move {
        /** Nothing: known already, or nobody's. */
        DROP,
        /** Put it on the lane, waiting, as the event tells. */
        ENTER,
        /** Put it back, waiting; longer each time if it is the head. */
        YIELD,
        /** Put it back, waiting as the event tells, with the turn and record it had. */
        REST,
        /** Change when it is due, and its turn. */
        RETIME,
        /** Make it due. */
        HURRY,
        /** Take it off. */
        LEAVE,
        /** Keep it, or put it there, as the row at which the key stops. */
        HALT,
        /** Make it due to be given up. */
        BURY,
        /** Hand it out. */
        RELEASE,
        /** Hand it out once more, at the turn that it was handed out with: its table knows whether that is over. */
        REPEAT
    }

    private LaneTable() {}

    /** The columns are the states ABSENT, WAITING, RELEASED and HALTED. */
    static Move move(RowState state, Kind kind) {
        return switch (kind) {
            // Read twice: it keeps what it has.
            case ARRIVED -> pick(state, Move.ENTER, Move.DROP, Move.DROP, Move.DROP);
            // Waits as told.
            case FAILED, POSTPONED, HELD, UNDELIVERABLE -> pick(state, Move.ENTER, Move.ENTER, Move.ENTER, Move.ENTER);
            // Back in line; a head that met somebody backs off.
            case BEHIND -> pick(state, Move.ENTER, Move.ENTER, Move.YIELD, Move.ENTER);
            // Same turn again, later.
            case EARLY -> pick(state, Move.ENTER, Move.DROP, Move.REST, Move.DROP);
            // A head that leaves so opens the window.
            case DONE -> pick(state, Move.DROP, Move.LEAVE, Move.LEAVE, Move.LEAVE);
            // A head that leaves so does not.
            case DEAD, DONE_BY_PEER -> pick(state, Move.DROP, Move.LEAVE, Move.LEAVE, Move.LEAVE);
            // Dead as well, but it stays and nobody passes it.
            case HALTED -> pick(state, Move.HALT, Move.HALT, Move.HALT, Move.HALT);
            // At its own place, before newer rows.
            case REPLAYED -> pick(state, Move.ENTER, Move.ENTER, Move.ENTER, Move.ENTER);
            // The same; one that waits is on its way.
            case REVIVED -> pick(state, Move.ENTER, Move.DROP, Move.DROP, Move.ENTER);
            // Only a halted row is passed over.
            case SKIPPED -> pick(state, Move.DROP, Move.DROP, Move.DROP, Move.LEAVE);
            // Keeps the record that carries its payload.
            case RETIMED -> pick(state, Move.ENTER, Move.RETIME, Move.RETIME, Move.DROP);
            // Somebody has it already, unless it is dead here and pending there.
            case WOKEN -> pick(state, Move.ENTER, Move.DROP, Move.DROP, Move.ENTER);
            case HURRIED -> pick(state, Move.DROP, Move.HURRY, Move.DROP, Move.DROP);
            // What an executor holds is not taken from it.
            case OVERFLOWED -> pick(state, Move.DROP, Move.BURY, Move.DROP, Move.DROP);
            // Its hour has come; of a released row: its answer is overdue.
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
