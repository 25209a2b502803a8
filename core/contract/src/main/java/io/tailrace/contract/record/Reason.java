package io.tailrace.contract.record;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reason why a row failed or became a dead letter. Used in {@code tailrace-reason}, metric labels and command line
 * filters.
 */
public enum Reason {
    /** The record or its row headers cannot be read. */
    MALFORMED,
    /** The event or command name is invalid. */
    NAME_INVALID,
    /** The explicit version differs from the version in the name. */
    VERSION_MISMATCH,
    /** The row exceeds the size limit of its target topic. */
    TOO_LARGE,
    /** No route matches the event. */
    NO_ROUTE,
    /** Every attempt of the retry policy failed. */
    RETRIES_EXHAUSTED,
    /** No handler is registered for the name. */
    HANDLER_MISSING,
    /** The handler, or the destination's broker, rejected the row permanently. */
    REJECTED,
    /** The payload cannot be deserialized to the handler's type. */
    PAYLOAD_UNREADABLE,
    /** The key's waiting rows exceeded a limit that releases up to 0.8 had. Their dead letters keep this reason. */
    LANE_OVERFLOW,
    /** Processing threw an unexpected exception, either on arrival or when the row became due. */
    TIMER_ERROR,
    /** The row is not in its table although its transaction has ended. */
    ROW_GONE,
    /** The payload does not fit the contract of its event. */
    CONTRACT_VIOLATED,
    /** An external handler has succeeded, but the database refused the events or commands of its answer. */
    ANSWER_REFUSED;

    private static final Map<String, Reason> BY_TEXT =
            Stream.of(values()).collect(Collectors.toMap(Reason::text, each -> each));

    private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Whether the row itself is invalid, so that a replay would fail in the same way. */
    public boolean isInvalidRow() {
        return this == MALFORMED || this == NAME_INVALID || this == VERSION_MISMATCH;
    }

    /** Returns the header value, such as {@code retries-exhausted}. */
    public String text() {
        return text;
    }

    /** Parses a header value; returns empty if it is unknown. */
    public static Optional<Reason> of(String text) {
        return Optional.ofNullable(BY_TEXT.get(text));
    }

    @Override
    public String toString() {
        return text;
    }
}
