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
 * @param since when the key became blocked, in epoch milliseconds
 */
public record Lane(Place head, Window window, int rows, long bytes, long wakeAt, long since) {

    /** No timer. */
    public static final long NEVER = Long.MAX_VALUE;

    /**
     * Tracks which rows of a lane may be dispatched while earlier ones are still in flight.
     *
     * @param open true after the head has succeeded; while false, only the head is dispatched
     * @param frontier no row before this place awaits dispatch, except possibly the head
     * @param inFlight the number of dispatched rows without a reply
     */
    public record Window(boolean open, Place frontier, int inFlight) {

        Window opened() {
            return new Window(true, frontier, inFlight);
        }

        Window closed() {
            return new Window(false, frontier, inFlight);
        }

        /** Returns the window after a row was added or put back at {@code place}. */
        Window returned(Place place, boolean stillOpen, boolean wasInFlight) {
            Place first = place.compareTo(frontier) < 0 ? place : frontier;
            return new Window(open && stillOpen, first, inFlight - (wasInFlight ? 1 : 0));
        }

        Window released(Place place) {
            Place next = successor(place);
            return new Window(open, next.compareTo(frontier) > 0 ? next : frontier, inFlight + 1);
        }

        Window settled(boolean wasInFlight) {
            return new Window(open, frontier, inFlight - (wasInFlight ? 1 : 0));
        }
    }

    static Lane around(LaneRow row, long now) {
        return new Lane(row.place(), new Window(false, row.place(), 0), 1, row.bytes(), NEVER, now);
    }

    Lane with(Window changed) {
        return new Lane(head, changed, rows, bytes, wakeAt, since);
    }

    Lane wakingAt(long instant) {
        return new Lane(head, window, rows, bytes, instant, since);
    }

    Lane headedBy(Place place) {
        return new Lane(place, window, rows, bytes, wakeAt, since);
    }

    Lane plus(int moreRows, long moreBytes) {
        return new Lane(head, window, rows + moreRows, bytes + moreBytes, wakeAt, since);
    }

    /** Returns the next possible place, saturating at the maximum. */
    static Place successor(Place place) {
        return place.packed() == Long.MAX_VALUE ? place : Place.unpacked(place.packed() + 1);
    }
}
