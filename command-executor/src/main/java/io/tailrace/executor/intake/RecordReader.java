package io.tailrace.executor.intake;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** Filters and decodes the Kafka records that an executor consumes. */
interface RecordReader {

    /** Whether the record is meant for this consumer. Other records are skipped without decoding. */
    boolean wants(ConsumerRecord<byte[], byte[]> record);

    DueRecord decode(ConsumerRecord<byte[], byte[]> record) throws Unreadable;

    /** Thrown if a required header is missing or invalid. */
    final class Unreadable extends Exception {
        private static final long serialVersionUID = 1L;

        Unreadable(String problem) {
            super(problem, null, false, false);
        }
    }

    static UUID id(Headers headers) throws Unreadable {
        try {
            return UUID.fromString(headers.text(HeaderName.CE_ID).orElse(""));
        } catch (IllegalArgumentException notAnId) {
            throw new Unreadable("header ce_id is missing or not a UUID");
        }
    }

    static Place place(Headers headers, HeaderName name) throws Unreadable {
        return headers.place(name).orElseThrow(() -> new Unreadable("missing or invalid header " + name.key()));
    }

    static int turn(Headers headers) throws Unreadable {
        return headers.smallNumber(HeaderName.TURN)
                .orElseThrow(() -> new Unreadable("a redelivered record needs the header tailrace-turn"));
    }

    /** PostgreSQL refuses a text with a NUL character, so a claim with such a key would be retried for ever. */
    static @Nullable String orderingKey(Headers headers) throws Unreadable {
        String key = headers.text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (key != null && key.indexOf(0) >= 0) {
            throw new Unreadable("header ce_partitionkey contains a NUL character");
        }
        return key;
    }

    static @Nullable String text(ConsumerRecord<byte[], byte[]> record, HeaderName name) {
        Header header = record.headers().lastHeader(name.key());
        return header == null || header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8);
    }
}
