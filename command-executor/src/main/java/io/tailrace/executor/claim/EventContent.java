package io.tailrace.executor.claim;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The payload and metadata of an event, as passed to a claim. The inbox does not store them, so they come from Kafka
 * or, on the fast path, from the outbox.
 *
 * @param payload null if the event has none or the record omits it
 * @param omitted whether the payload must be loaded from the raw topic
 * @param headersJson the application's headers as a JSON object of strings; null if there are none
 * @param replay whether an operator replayed the event's dead letter
 */
public record EventContent(
        String name,
        int version,
        @Nullable Bytes payload,
        boolean omitted,
        String contentType,
        @Nullable String headersJson,
        Origin origin,
        Raw raw,
        boolean replay) {

    /**
     * An event's location in the raw topic and its commit time.
     *
     * @param spot null if the event was read from the outbox; {@link #partition} and {@link #offset} then throw
     * @param committedMillis epoch milliseconds
     */
    public record Raw(@Nullable Spot spot, long committedMillis) {

        public Raw(int partition, long offset, long committedMillis) {
            this(new Spot(partition, offset), committedMillis);
        }

        public int partition() {
            return theSpot().partition();
        }

        public long offset() {
            return theSpot().offset();
        }

        private Spot theSpot() {
            return Objects.requireNonNull(spot, "the event was not read from a topic");
        }
    }

    /** A partition and offset in the raw topic. */
    public record Spot(int partition, long offset) {}

    public EventContent {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(contentType, "contentType");
        Objects.requireNonNull(origin, "origin");
        Objects.requireNonNull(raw, "raw");
    }
}
