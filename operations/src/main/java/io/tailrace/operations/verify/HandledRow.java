package io.tailrace.operations.verify;

import io.tailrace.contract.name.Topics;
import org.jspecify.annotations.Nullable;

/**
 * The state of a command or an inbox row, as its table shows it.
 *
 * @param version changes with every update
 * @param isPlaced whether an executor has stamped it
 * @param isAnnounced whether Kafka has taken the request for its dead letter
 * @param reason why it waits
 * @param limit the name of the limit for which it waits; otherwise empty
 * @param entry null for a command
 */
record HandledRow(
        String status,
        long version,
        boolean isPlaced,
        boolean isAnnounced,
        Wait reason,
        String limit,
        @Nullable InboxEntry entry) {

    enum Wait {
        /** The table shows no reason, so something in Kafka must bring a pending row to an executor. */
        NONE,
        LIMIT,
        MISSING_HANDLER,
        OPEN_BREAKER,
        PAUSE,
        EXTERNAL_HANDLER,
        NEVER_DUE,
        RERUN,
        /** An earlier row of the same key is pending, or has stopped the key. */
        BEHIND
    }

    /** Completes "waiting …". */
    String describeWait(String channel) {
        String names = ". For the name, see: tailrace %s paused"
                .formatted(channel.equals(Topics.COMMANDS) ? "commands" : "subscriptions");
        return switch (reason) {
            case NONE -> "";
            case LIMIT -> "for the limit " + limit;
            case MISSING_HANDLER -> "for a handler to be deployed" + names;
            case OPEN_BREAKER -> "for a circuit breaker to close" + names;
            case PAUSE -> "for a pause to end" + names;
            case EXTERNAL_HANDLER -> "for an external handler to finish";
            case NEVER_DUE -> "without a due time";
            case RERUN -> "to be handled again in a rerun";
            case BEHIND -> "for an earlier row of the same key";
        };
    }
}
