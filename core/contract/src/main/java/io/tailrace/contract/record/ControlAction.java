package io.tailrace.contract.record;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a control record asks the router to do, sent in the {@code tailrace-control} header. The SQL functions write the
 * same texts in the field {@code act} of a WAL message, which the engine copies without interpreting it. See
 * {@code docs/design/protocol.md}.
 */
public enum ControlAction {
    /** A command was cancelled in its table. */
    CANCEL("cancel"),
    /** A command has another due time, or its due time is announced again. */
    RESCHEDULE("reschedule"),
    /** A command was made due, by an operator or because its pause has ended. */
    RUN_NOW("run-now"),
    /** A command is overdue in its table, and appears to be lost. */
    WAKE("wake"),
    /** A dead command is pending again, and its dead letter is to be deleted. */
    REQUEUE("requeue"),
    /** The key that a dead row stops is to continue. The dead letter stays. */
    SKIP("skip"),
    /** A subscription's event was made due, because its pause has ended. */
    RUN_EVENT_NOW("run-event-now"),
    /** An event's dead letter was deleted, so the event may no longer stop its key. */
    DISCARD("discard"),
    /** The waiting rows of a removed subscription are to be deleted, or the marks of a source are no longer awaited. */
    FORGET("forget");

    private static final Map<String, ControlAction> BY_TEXT =
            Stream.of(values()).collect(Collectors.toMap(ControlAction::text, each -> each));

    private final String text;

    ControlAction(String text) {
        this.text = text;
    }

    /** The header's value. */
    public String text() {
        return text;
    }

    /** Parses a header value; returns empty if it is unknown. */
    public static Optional<ControlAction> of(String text) {
        return Optional.ofNullable(BY_TEXT.get(text));
    }

    @Override
    public String toString() {
        return text;
    }
}
