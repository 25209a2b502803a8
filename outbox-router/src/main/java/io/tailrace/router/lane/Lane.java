package io.tailrace.router.lane;

import io.tailrace.contract.record.Place;

/**
 * The stored summary of one blocked key's queue of waiting rows: its head, size and timer. Only blocked keys have a
 * lane, and a lane is never empty.
 *
 * @param head the smallest place on the lane
 * @param rows the number of rows, including dispatched ones
 * @param bytes the total size of their records
 * @param wakeAt when to check the lane next, in epoch milliseconds; {@link #NEVER} if it waits only for a {@link
 *     LaneEvent}
 * @param blockedSince when the key became blocked, in epoch milliseconds. A row that snoozes with nobody behind it blocks
 *     nothing, so this is then the end of its snooze.
 */
record Lane(Place head, DispatchWindow window, int rows, long bytes, long wakeAt, long blockedSince) {

    /** No timer. */
    public static final long NEVER = Long.MAX_VALUE;

    /**
     * Tracks which rows of a lane may be dispatched while earlier ones are still in flight.
     *
     * @param open true after the head has succeeded; while false, only the head is dispatched
     * @param frontier no row before this place awaits dispatch, except possibly the head
     * @param inFlight the number of dispatched rows without a reply
     */
    public record DispatchWindow(boolean open, Place frontier, int inFlight) {

        DispatchWindow opened() {
            return new DispatchWindow(true, frontier, inFlight);
        }

        DispatchWindow closed() {
            return new DispatchWindow(false, frontier, inFlight);
        }

        /** Returns the window after a row was added or put back at {@code place}. */
        DispatchWindow afterEnqueue(Place place, boolean stillOpen, boolean wasInFlight) {
            Place first = place.compareTo(frontier) < 0 ? place : frontier;
            return new DispatchWindow(open && stillOpen, first, inFlight - (wasInFlight ? 1 : 0));
        }

        DispatchWindow afterDispatch(Place place) {
            Place next = successor(place);
            return new DispatchWindow(open, next.compareTo(frontier) > 0 ? next : frontier, inFlight + 1);
        }

        DispatchWindow afterRemoval(boolean wasInFlight) {
            return new DispatchWindow(open, frontier, inFlight - (wasInFlight ? 1 : 0));
        }
    }

    static Lane ofFirstRow(LaneRow row, long now) {
        return new Lane(row.place(), new DispatchWindow(false, row.place(), 0), 1, row.bytes(), NEVER, now);
    }

    /** Whether only an operator can move this lane. Every other lane has a timer, for a retry or a missing reply. */
    boolean isStopped() {
        return wakeAt == NEVER;
    }

    Lane with(DispatchWindow changed) {
        return new Lane(head, changed, rows, bytes, wakeAt, blockedSince);
    }

    Lane withWakeAt(long instant) {
        return new Lane(head, window, rows, bytes, instant, blockedSince);
    }

    Lane withHead(Place place) {
        return new Lane(place, window, rows, bytes, wakeAt, blockedSince);
    }

    Lane withBlockedSince(long instant) {
        return new Lane(head, window, rows, bytes, wakeAt, instant);
    }

    Lane plus(int moreRows, long moreBytes) {
        return new Lane(head, window, rows + moreRows, bytes + moreBytes, wakeAt, blockedSince);
    }

    /** Returns the next possible place, saturating at the maximum. */
    static Place successor(Place place) {
        return place.packed() == Long.MAX_VALUE ? place : Place.unpacked(place.packed() + 1);
    }
}
