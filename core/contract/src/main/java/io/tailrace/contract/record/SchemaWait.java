package io.tailrace.contract.record;

import java.util.Optional;

/**
 * What an event waits for while the router has no id for its schema. The router stores the {@link #text} with the
 * waiting row, in the place of a destination topic.
 */
public record SchemaWait(String topic, String subject) {

    /** No topic's name has this character. */
    private static final char SEPARATOR = '#';

    /** Returns empty for a plain topic. */
    public static Optional<SchemaWait> parse(String destination) {
        int at = destination.indexOf(SEPARATOR);
        return at < 0
                ? Optional.empty()
                : Optional.of(new SchemaWait(destination.substring(0, at), destination.substring(at + 1)));
    }

    public String text() {
        return topic + SEPARATOR + subject;
    }
}
