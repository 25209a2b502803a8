package io.tailrace.executor.claim;

import io.tailrace.contract.record.Place;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the row and revision to claim, as read from a Kafka record.
 *
 * @param source the row's {@code ce_source}, which is part of the key's lock id
 * @param orderingKey null for no key, which differs from an empty key
 * @param place used unless the row already has a place
 * @param xid the 32-bit id of the transaction that wrote the row
 * @param rejected whether the router rejected the row; it then becomes a dead letter even if it is not due
 * @param event null for a command, whose content is read from its table
 */
public record ClaimRequest(
        UUID id,
        String source,
        @Nullable String orderingKey,
        Place place,
        int revision,
        OptionalLong xid,
        boolean rejected,
        @Nullable EventContent event) {

    public ClaimRequest withRevision(int newRevision) {
        return new ClaimRequest(id, source, orderingKey, place, newRevision, xid, rejected, event);
    }

    public ClaimRequest withPlace(Place newPlace) {
        return new ClaimRequest(id, source, orderingKey, newPlace, revision, xid, rejected, event);
    }

    public ClaimRequest withEvent(EventContent newEvent) {
        return new ClaimRequest(id, source, orderingKey, place, revision, xid, rejected, newEvent);
    }

    public EventContent requireEvent() {
        return Objects.requireNonNull(event, () -> "bug in the executor: command " + id + " is used as an event");
    }
}
