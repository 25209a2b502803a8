package io.tailrace.proof.history;

import io.tailrace.contract.record.Place;
import org.jspecify.annotations.Nullable;

/**
 * A row that a consumer read from its destination.
 *
 * @param where the topic; order is checked per topic and key
 * @param place the row's sequence number within its key; null if missing or unreadable
 * @param replay the id of the replay that delivered the row, or null
 * @param late whether the record is marked as possibly overtaken by newer rows of its key
 */
public record Delivery(
        String id,
        String where,
        @Nullable Place place,
        @Nullable String replay,
        boolean late) {}
