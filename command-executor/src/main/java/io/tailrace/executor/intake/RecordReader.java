package io.tailrace.executor.intake;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** Decodes the records of one intake's topics. */
interface RecordReader {

    /** Whether a record is about rows of this intake at all; others pass unread. */
    boolean wants(ConsumerRecord<byte[], byte[]> record);

    DueRecord decode(ConsumerRecord<byte[], byte[]> record) throws Unreadable;

    /** A record does not describe a due row; the message says why. */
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
            throw new Unreadable("it needs ce_id (a UUID)");
        }
    }

    static Place place(Headers headers, HeaderName name) throws Unreadable {
        return headers.place(name).orElseThrow(() -> new Unreadable("it needs " + name.key()));
    }

    static int turn(Headers headers) throws Unreadable {
        return headers.smallNumber(HeaderName.TURN)
                .orElseThrow(() -> new Unreadable("a released row needs tailrace-turn"));
    }

    /** PostgreSQL refuses a text with a NUL character, so a claim with such a key would be retried for ever. */
    static @Nullable String orderingKey(Headers headers) throws Unreadable {
        String key = headers.text(HeaderName.CE_PARTITIONKEY).orElse(null);
        if (key != null && key.indexOf(0) >= 0) {
            throw new Unreadable("ce_partitionkey holds a NUL character, which no row's key does");
        }
        return key;
    }

    static @Nullable String text(ConsumerRecord<byte[], byte[]> record, HeaderName name) {
        Header header = record.headers().lastHeader(name.key());
        return header == null || header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8);
    }
}
