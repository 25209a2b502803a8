package io.tailrace.kafka.store;

/** The state of a row in its lane, the router's queue for one ordering key. */
public enum RowState {
    /** Not in the lane. */
    ABSENT,
    /** Queued until the row is due and no earlier row blocks it. */
    WAITING,
    /** Dispatched to an executor, whose reply is pending. */
    DISPATCHED,
    /** Written as a dead letter. The key is stopped at this row until an operator replays, skips or discards it. */
    STOPPED
}
