package io.tailrace.executor.inbound;

import io.tailrace.contract.header.Received;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A decoded record, before {@link Identities} has compared it with earlier records.
 *
 * @param row has the id that the event gets if no other event has that id
 * @param position derived from the record's place in Kafka
 * @param senderId derived from the sender's source and id; null if only the position identifies the record
 * @param digest of the content, which is equal in a true repeat
 * @param senderEpoch that of the header {@code tailrace-seq}; null if no Tailrace sender has written one
 */
public record Arrival(
        ReceivedRow row,
        Kind kind,
        UUID position,
        @Nullable UUID senderId,
        UUID digest,
        @Nullable Integer senderEpoch,
        Former former) {

    /** What identifies the record, or why it gives no event. */
    public enum Kind {
        /** The id of a CloudEvent, which a stream processor copies to all records that it derives. */
        CLOUD_EVENT,
        /** A UUID in the header {@code id}. */
        HEADER_UUID,
        /** A header {@code id} that may well name an entity. The row's id is derived from the content too. */
        HEADER_ENTITY,
        /** The template {@code event-id}. */
        STATED,
        POSITION,
        UNREADABLE,
        /** The service's own event, whose row is never stored. */
        OWN
    }

    /**
     * The record as release 0.4 stored it. Those rows have no {@code inbound_record}, and must not take effect again.
     *
     * @param timestampMillis the record's time in Kafka
     */
    public record Former(
            Received mark, @Nullable String key, @Nullable String tenant, long timestampMillis) {}

    static Arrival withoutEvent(ReceivedRow standIn, Kind kind, UUID position) {
        return new Arrival(standIn, kind, position, null, position, null, new Former(standIn.mark(), null, null, 0));
    }

    Arrival withRow(ReceivedRow changed) {
        return new Arrival(changed, kind, position, senderId, digest, senderEpoch, former);
    }

    String topic() {
        return row.mark().topic();
    }
}
