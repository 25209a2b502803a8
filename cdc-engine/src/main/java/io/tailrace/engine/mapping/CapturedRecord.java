package io.tailrace.engine.mapping;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka record for a raw topic, made from a captured row or a control message.
 *
 * @param key the ordering key in UTF-8, or the row id if there is no ordering key
 * @param value the payload as PostgreSQL stores it; null for a control message, and if {@code tailrace-payload} is null
 *     or omitted
 * @param headers the row's metadata and its custom headers
 */
public record CapturedRecord(
        String topic, Bytes key, @Nullable Bytes value, Headers headers) {

    CapturedRecord with(Headers changed) {
        return new CapturedRecord(topic, key, value, changed);
    }
}
