package io.tailrace.router.routing;

import java.util.Objects;

/**
 * The last observed availability and size limit of a topic to which events are routed.
 *
 * @param maxMessageBytes the topic's record size limit, if it is writable
 * @param detail a one-line explanation, if it is not writable
 * @param partitions the partition count, if it is writable
 * @param topicId Kafka's id of the topic, if it is writable
 */
public record DestinationStatus(State state, int maxMessageBytes, String detail, int partitions, String topicId) {

    /** Whether a topic can be written. */
    public enum State {
        /** The first check has not completed. */
        UNKNOWN,
        /** The topic exists, the router may write to it, and enough replicas are in sync. */
        WRITABLE,
        /** The topic does not exist. */
        MISSING,
        /** The router is not authorized to write to the topic. */
        FORBIDDEN,
        /** A partition has no leader or too few in-sync replicas. */
        UNAVAILABLE
    }

    public static final DestinationStatus UNKNOWN = new DestinationStatus(State.UNKNOWN, 0, "not checked yet", 0, "");

    public DestinationStatus {
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(detail, "detail");
    }

    public static DestinationStatus writable(int maxMessageBytes, int partitions) {
        return new DestinationStatus(State.WRITABLE, maxMessageBytes, "", partitions, "");
    }

    public DestinationStatus withTopicId(String id) {
        return new DestinationStatus(state, maxMessageBytes, detail, partitions, id);
    }

    public static DestinationStatus down(State state, String detail) {
        return new DestinationStatus(state, 0, detail, 0, "");
    }
}
