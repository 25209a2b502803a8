package io.tailrace.router.lane;

/** Tells whether a {@link LaneEvent} changed a key's queue of waiting rows, had no effect or was stale. */
public enum LaneEventResult {
    /** The event's revision is outdated. */
    STALE,
    /** The event is current, but the row is not on the lane or already has the reported state. */
    UNCHANGED,
    /** The row was added, updated or removed. */
    CHANGED,
    /** The head was again blocked by an earlier row. That row is on no lane, so no timer will dispatch it. */
    BLOCKED_BY_UNKNOWN_ROW
}
