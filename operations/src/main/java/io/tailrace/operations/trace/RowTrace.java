package io.tailrace.operations.trace;

import io.tailrace.operations.deadletter.Remedy;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The delivery history of the event or command with a given id, as {@code tailrace trace} and the console show it.
 * Contains no secrets.
 *
 * @param rows usually one; sources, an event and a command, and events with different names or keys can share an id
 * @param gaps what could not be read, and why
 */
public record RowTrace(String id, List<Row> rows, List<String> gaps) {

    /**
     * @param source as in {@code ce_source}
     * @param payload the exact text, hex digits after {@code \x}, or a note in brackets; empty unless requested
     * @param deliveries the channel of commands or events, then each subscription
     */
    public record Row(
            String source,
            String name,
            Optional<String> key,
            Map<String, String> headers,
            Optional<String> payload,
            List<Delivery> deliveries) {}

    /**
     * The way of a row through one channel.
     *
     * @param steps oldest first; of a handler's runs, only the last twenty are stored
     * @param queue the row's key, if the row is its head or waits behind its head
     * @param letterId identifies the dead letter, if the row is dead
     * @param remedy of that dead letter, which knows more than its reason says
     * @param rootCause of the last error, on one line; empty if there is none
     */
    public record Delivery(
            String channel,
            RowProgress progress,
            List<Step> steps,
            Optional<WaitingKey> queue,
            Optional<String> letterId,
            Optional<Remedy> remedy,
            String rootCause) {}

    public record Step(Instant at, Kind kind, String text) {

        /** What a reader of steps may want to tell apart. The text is only for display. */
        public enum Kind {
            /** The insert, whose time the application can set. */
            WRITTEN,
            FAILED,
            /** A run ended with a snooze. */
            RAN,
            /** The row became a dead letter after it had been replayed. */
            DIED_AGAIN,
            /** The text names the event's topics. */
            DELIVERED,
            OTHER
        }
    }
}
