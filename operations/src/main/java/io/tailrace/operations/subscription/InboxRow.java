package io.tailrace.operations.subscription;

import io.tailrace.contract.record.Place;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The inbox row of an event that is sent again.
 *
 * @param name of the event; absent if the row does not say
 * @param rawPartition where the event was captured
 * @param rawOffset where the event was captured
 * @param isDead whether only its letter is missing
 */
public record InboxRow(
        UUID id,
        @Nullable String name,
        @Nullable String orderingKey,
        int rawPartition,
        long rawOffset,
        Place place,
        int turn,
        boolean isDead) {

    /** The same row with another revision. */
    public InboxRow atTurn(int next) {
        return new InboxRow(id, name, orderingKey, rawPartition, rawOffset, place, next, isDead);
    }
}
