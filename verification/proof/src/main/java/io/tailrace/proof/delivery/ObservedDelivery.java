package io.tailrace.proof.delivery;

import io.tailrace.contract.record.Place;
import org.jspecify.annotations.Nullable;

/**
 * A row that a consumer read from its destination.
 *
 * @param topic the topic; order is checked per topic and key
 * @param place the row's sequence number within its key; null if missing or unreadable
 * @param replayId the id of the replay that delivered the row, or null
 * @param late whether the record is marked as possibly overtaken by newer rows of its key
 */
public record ObservedDelivery(
        String id,
        String topic,
        @Nullable Place place,
        @Nullable String replayId,
        boolean late) {}
