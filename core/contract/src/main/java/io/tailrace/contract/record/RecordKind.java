package io.tailrace.contract.record;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The type of an internal Kafka record, sent in the {@code tailrace-kind} header. */
public enum RecordKind {
    /** On a raw topic: a captured event. */
    EVENT("event"),
    /** On a raw or due topic: a command. */
    COMMAND("command"),
    /** On a raw topic: a command was changed or a name paused; {@code tailrace-control} holds the action. */
    CONTROL("control"),
    /** On a retry topic: a row waits in the router. Informational only. */
    WAITING("waiting"),
    /** On a retry topic: an attempt failed, and the row waits until {@code tailrace-not-before}. */
    FAILED("failed"),
    /** On a retry topic: the row is blocked by an earlier row of its key; no attempt was used. */
    BEHIND("behind"),
    /** On a retry topic: the row was dispatched before its {@code run_at} and was not stamped. */
    EARLY("early"),
    /** On a retry topic: a dispatched row has completed, or was already done or cancelled. */
    DONE("done"),
    /** On a retry topic: the row is stamped DEAD, and its dead letter follows. */
    DEAD("dead"),
    /** On a retry or redelivery topic: an operator replays a dead letter. */
    REPLAY("replay"),
    /** On a redelivery topic: the row is due again. */
    REDELIVERY("redelivery"),
    /** On a due or redelivery topic: the router rejected the row; the executor stamps it DEAD and replies. */
    BURY("bury");

    private static final Map<String, RecordKind> BY_TEXT =
            Stream.of(values()).collect(Collectors.toMap(RecordKind::text, each -> each));

    private final String text;

    RecordKind(String text) {
        this.text = text;
    }

    /** The header's value. */
    public String text() {
        return text;
    }

    /** Parses a header value; returns empty if it is unknown. */
    public static Optional<RecordKind> of(String text) {
        return Optional.ofNullable(BY_TEXT.get(text));
    }

    @Override
    public String toString() {
        return text;
    }
}
