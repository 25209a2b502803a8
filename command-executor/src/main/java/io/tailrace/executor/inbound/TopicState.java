package io.tailrace.executor.inbound;

/**
 * Whether a sender's topic is being received.
 *
 * @param reason cause and fix; empty while all partitions are read
 */
record TopicState(Kind kind, String reason) {

    static final TopicState READING = new TopicState(Kind.READING, "");

    enum Kind {
        READING,
        /** Some or all partitions wait, and go on by themselves. */
        WAITING,
        /** Reading on could skip or repeat events, so all partitions stop until an operator seeks. */
        REFUSED
    }

    static TopicState waiting(String reason) {
        return new TopicState(Kind.WAITING, reason);
    }

    /** @param refusal as {@code inbound_position} stores it */
    static TopicState refused(String refusal, String inbound, String topic) {
        String cause = switch (refusal) {
            case TopicGates.EXPIRED -> "Kafka has deleted or truncated records at the stored position";
            case TopicGates.RECREATED -> "the topic was deleted and created again";
            case "copied" -> "this database is a copy of the one that read the topic";
            default -> "the table inbound_position says so";
        };
        // A copy must not redo the original's work.
        String to = refusal.equals("copied") ? "latest" : "earliest";
        return new TopicState(
                Kind.REFUSED,
                "%s (%s). Choose where to resume: tailrace subscriptions seek %s --topic %s --to %s --dry-run"
                        .formatted(cause, refusal, inbound, topic, to));
    }
}
