package io.tailrace.operations.verify;

import java.util.Locale;

/** What has become of a row in one channel. */
public enum Verdict {
    /** An event is once in each of its destinations, or a handler has completed the row. */
    DELIVERED,
    /** A part has yet to read the row, or holds it for a reason such as a retry or a pause. */
    WAITING,
    /** The row was given up, and has a dead letter. */
    DEAD,
    /** The row was cancelled before it could complete or become a dead letter. */
    CANCELLED,
    /** The row was deleted, its dead letter was discarded, or an operator accepted its loss. */
    DISCARDED,
    /** Nobody replayed or discarded the row's dead letter within {@code retention.dead}. */
    EXPIRED,
    /** The responsible part has passed the row, and it is nowhere. */
    MISSING,
    /** Consumers receive the event more than once. */
    DOUBLED,
    /** The evidence cannot be read; a gap says why. */
    UNKNOWN;

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
