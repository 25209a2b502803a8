package io.tailrace.router.lane;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.RawRecord;

/**
 * An input to the state machine of a lane (one key's queue of waiting rows), such as a row's arrival, failure or
 * completion.
 *
 * @param revision the row's revision that the event refers to
 * @param notBefore the earliest time of the next attempt, in epoch milliseconds
 * @param attempts the attempts used so far
 * @param waits the number of consecutive waits that used no attempt
 * @param record the record to store for the row
 */
public record LaneEvent(
        Kind kind, Place place, int revision, long notBefore, int attempts, int waits, RawRecord record) {

    /** The event types, each with its revision check. */
    public enum Kind {
        /** The row was read while its key was blocked. */
        ARRIVED(Fence.NONE),
        /** An attempt failed. */
        FAILED(Fence.NEWER),
        /**
         * An executor deferred the row without using an attempt: it was snoozed, a dependency is down, or it must be
         * forwarded.
         */
        POSTPONED(Fence.NEWER),
        /** The row's name is paused or has no handler, so it has no due time. */
        PAUSED(Fence.NEWER),
        /** The destination topic is unavailable or not checked yet. */
        UNDELIVERABLE(Fence.NEWER),
        /** An executor found an earlier waiting row of the same key. */
        BLOCKED(Fence.NEWER),
        /** The row was dispatched before it was due, and was not stamped. */
        EARLY(Fence.SAME),
        /** The row completed, or was found completed or cancelled. */
        DONE(Fence.NOT_OLDER),
        /**
         * The row was forwarded to another executor and completed there. The partition owner forwards one row of a key
         * at a time.
         */
        DONE_BY_PEER(Fence.NOT_OLDER),
        /** The row becomes a dead letter, and its key continues. */
        DEAD(Fence.NOT_OLDER),
        /** The row becomes a dead letter and stops its key. */
        STOPPED(Fence.NOT_OLDER),
        /** A dead letter is replayed at its original place. */
        REPLAYED(Fence.NEWER),
        /**
         * A replay without a new revision. Events that the router delivers have no revision outside their lane, and an
         * event that stops its key keeps the revision at which it died. No fence is needed, because the dead letter
         * exists only once.
         */
        REPLAYED_UNFENCED(Fence.NONE),
        /** An operator lets the stopped key continue without the row. */
        SKIPPED(Fence.NONE),
        /** The row's due time was changed in its table. */
        RESCHEDULED(Fence.NEWER),
        /** The row is overdue in its table. It is dispatched unless it is already waiting or in flight. */
        OVERDUE(Fence.NEWER),
        /**
         * The row becomes due immediately, for example after a cancellation, so that it blocks its key no longer than
         * necessary.
         */
        EXPEDITED(Fence.NONE),
        /** A waiting row is due, or the reply to a dispatched row is overdue. */
        DUE(Fence.NONE);

        private final Fence fence;

        Kind(Fence fence) {
            this.fence = fence;
        }

        boolean passesFence(int revision, int storedRevision) {
            return switch (fence) {
                case NONE -> true;
                case NEWER -> revision > storedRevision;
                case SAME -> revision == storedRevision;
                case NOT_OLDER -> revision >= storedRevision;
            };
        }
    }

    /** How an event's revision must compare to the stored revision for the event to be accepted. */
    private enum Fence {
        NONE,
        NEWER,
        SAME,
        NOT_OLDER
    }

    /** Creates an event with no due time, attempts or waits. */
    public static LaneEvent of(Kind kind, Place place, int revision, RawRecord record) {
        return new LaneEvent(kind, place, revision, 0, 0, 0, record);
    }
}
