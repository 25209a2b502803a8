package io.tailrace.router.lane;

import io.tailrace.kafka.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;
import io.tailrace.router.lane.LaneStateMachine.Transition;

/** Builds the updated {@link LaneRow}, an entry in a key's queue of waiting rows, after a change of its state. */
final class LaneRows {

    /** Backoff of a head that an executor reports as blocked. Doubles each time. */
    static final long MIN_BACKOFF_MILLIS = 100;

    static final long MAX_BACKOFF_MILLIS = 30_000;

    private LaneRows() {}

    static LaneRow stopped(LaneEvent event) {
        return new LaneRow(event.place(), RowStatus.stopped(event.revision(), event.attempts()), event.record());
    }

    static LaneRow waiting(LaneEvent event, long now) {
        long notBefore = event.kind() == Kind.BLOCKED ? now : event.notBefore();
        boolean isReplay = event.kind() == Kind.REPLAYED || event.kind() == Kind.REPLAYED_UNFENCED;
        int attempts = isReplay ? 0 : event.attempts();
        RowStatus status =
                new RowStatus(RowState.WAITING, event.revision(), notBefore, attempts, event.waits(), null, now);
        return new LaneRow(event.place(), status, event.record());
    }

    /**
     * Returns a blocked row to waiting. A head backs off exponentially, because its blocker has not reached the lane
     * yet.
     */
    static LaneRow backedOff(LaneChange change, LaneRow row, LaneEvent event) {
        boolean isHead = row.place().equals(change.requireLane().head());
        int waits = isHead ? row.status().waits() + 1 : 0;
        long wait = isHead ? Math.min(MAX_BACKOFF_MILLIS, MIN_BACKOFF_MILLIS << Math.min(waits - 1, 20)) : 0;
        long now = change.now();
        RowStatus status =
                new RowStatus(RowState.WAITING, event.revision(), now + wait, event.attempts(), waits, null, now);
        return new LaneRow(row.place(), status, event.record());
    }

    /** Returns the row to waiting, keeping its record. */
    static LaneRow rescheduled(Transition transition, LaneRow row, LaneEvent event, long now) {
        RowStatus before = row.status();
        return row.with(
                switch (transition) {
                    case DEFER -> before.waitingUntil(event.notBefore(), now);
                    case RESCHEDULE -> before.rescheduled(event, now);
                    case EXPEDITE -> before.waitingUntil(0, now);
                    default ->
                        throw new IllegalStateException(
                                "bug in the router: transition " + transition + " cannot make a queued row wait");
                });
    }
}
