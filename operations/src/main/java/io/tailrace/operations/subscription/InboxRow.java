package io.tailrace.operations.subscription;

import io.tailrace.contract.record.Place;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The inbox row of an event that is to be dispatched to a subscription again.
 *
 * @param name the event name; null if the row does not store it
 * @param rawPartition the event's partition in the raw topic
 * @param rawOffset the event's offset in the raw topic
 * @param isDead whether the row is dead, and is sent only to have its dead letter written
 */
public record InboxRow(
        UUID id,
        @Nullable String name,
        @Nullable String orderingKey,
        int rawPartition,
        long rawOffset,
        Place place,
        int revision,
        boolean isDead) {

    public InboxRow withRevision(int next) {
        return new InboxRow(id, name, orderingKey, rawPartition, rawOffset, place, next, isDead);
    }
}
