package io.tailrace.contract.pattern;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * One step in the history of a subscription's pattern.
 *
 * @param at by the database's clock. It identifies the change among those of its pattern.
 * @param fromEarliest whether the subscription also owes the older events that were still retained
 * @param others the subscriptions that the {@link Kind} names
 */
public record PatternChange(String pattern, Instant at, Kind kind, boolean fromEarliest, List<String> others) {

    /** What happened. A constant's name is stored. */
    public enum Kind {
        /** A start has declared the pattern, and its executor ran the other subscriptions too. */
        OPENED,
        /** An operator has given up the pattern and its unhandled events. */
        ENDED,
        /** An operator has handed the pattern to the other subscription. */
        MOVED,
        /** The pattern was handed over by the other subscription. Without one, a start has it for both sides of a move. */
        RECEIVED,
        /** An executor of release 0.8 has ended the pattern, which gives up no event. */
        LAPSED
    }

    public PatternChange {
        at = at.truncatedTo(ChronoUnit.MICROS);
        others = List.copyOf(others);
    }

    public PatternChange(String pattern, Instant at, Kind kind, List<String> others) {
        this(pattern, at, kind, false, others);
    }

    /** Returns this change with another name for one of the other subscriptions. */
    public PatternChange renaming(String from, String to) {
        return new PatternChange(
                pattern,
                at,
                kind,
                fromEarliest,
                others.stream().map(other -> other.equals(from) ? to : other).toList());
    }

    /** Whether the pattern takes events from this change on. */
    public boolean opens() {
        return kind == Kind.OPENED || kind == Kind.RECEIVED;
    }
}
