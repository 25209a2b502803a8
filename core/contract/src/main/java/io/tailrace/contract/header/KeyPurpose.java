package io.tailrace.contract.header;

import io.tailrace.contract.schedule.Occurrence;

/**
 * Tells from a row's headers whether its ordering key is a request for order. Only then does a dead letter stop the key
 * by default.
 */
public final class KeyPurpose {

    private KeyPurpose() {}

    /**
     * False for a moved table's row, whose key was chosen for Kafka's partitioning, and for a key that the receiver has
     * invented, with which one record would stop a whole partition.
     */
    public static boolean eventAsksForOrder(Headers event) {
        String key = event.textOrNull(HeaderName.CE_PARTITIONKEY);
        return !event.text(HeaderName.CE_TYPE).orElse("").startsWith(VerbatimHeaders.EVENT_NAME)
                && Received.of(event)
                        .filter(mark -> Received.inventedKey(mark.topic(), mark.partition())
                                .equals(key))
                        .isEmpty();
    }

    /**
     * False for a schedule's command, because one night's failure must not stop the next night's run. A command with a
     * cause has only copied the headers of a schedule's command.
     */
    public static boolean commandAsksForOrder(Headers command) {
        return command.text(Occurrence.SCHEDULE).isEmpty() || command.has(HeaderName.CE_CAUSATIONID);
    }
}
