package io.tailrace.router.output;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.record.Bytes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka record that the router is about to send.
 *
 * @param key also selects the partition
 * @param value null for a tombstone, or if the payload is SQL NULL or omitted
 */
public record OutgoingRecord(
        String topic, @Nullable Bytes key, @Nullable Bytes value, Headers headers) {

    public OutgoingRecord {
        Objects.requireNonNull(topic, "topic");
        Objects.requireNonNull(headers, "headers");
    }

    /** An upper bound of the serialized size in bytes. */
    public int sizeOnWire() {
        return WireSize.of(key, value, headers);
    }
}
