package io.tailrace.operations.inbound;

import io.tailrace.operations.RecordCounts;
import java.time.Duration;
import java.util.Optional;

/**
 * How far one topic of another service has been received.
 *
 * @param source the name of the source that stores its events
 * @param lag empty if the topic is refused, missing or unreadable
 * @param waitsFor the cause and the remedy in the receiver's words; empty unless the condition is {@code WAITING}
 * @param lastDay what was dropped or kept in doubt within the last 24 hours
 * @param isIdInDoubt whether different records had one id in that time, and no {@code event-id} is stated
 */
public record InboundTopic(
        String source,
        String inbound,
        String topic,
        Condition condition,
        Optional<Lag> lag,
        String waitsFor,
        RecordCounts lastDay,
        boolean isIdInDoubt) {

    /**
     * What the receiver has yet to read.
     *
     * @param offsets an upper bound of the records, because transaction markers also take offsets
     * @param oldest the age of the oldest unread record, by the sender's timestamp; zero if there is none
     */
    public record Lag(long offsets, Duration oldest) {}

    /** The state of a topic, with its cause. */
    public enum Condition {
        READING("reading"),
        BEHIND("behind"),
        /** The receiver has stored why it waits. */
        WAITING("waiting"),
        NO_TOPIC("waiting"),
        /** No receiver has stored a position. */
        NOT_BEGUN("waiting"),
        /** Kafka no longer has the record at a position. */
        EXPIRED("refused"),
        RECREATED("refused"),
        /** The database was adopted as a copy. */
        COPIED("refused"),
        /** The operator lacks the right to read the topic. */
        FORBIDDEN("unknown");

        private final String state;

        Condition(String state) {
            this.state = state;
        }

        /** One of {@code reading}, {@code behind}, {@code waiting}, {@code refused} and {@code unknown}. */
        public String state() {
            return state;
        }

        /** Whether only a seek lets the receiver go on. */
        public boolean isRefused() {
            return this == EXPIRED || this == RECREATED || this == COPIED;
        }

        /** Takes the column {@code refusal}. */
        static Condition ofRefusal(String refusal) {
            return switch (refusal) {
                case "recreated" -> RECREATED;
                case "copied" -> COPIED;
                default -> EXPIRED;
            };
        }
    }
}
