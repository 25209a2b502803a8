package io.tailrace.kafka.client;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/** Converts between Kafka record headers and Tailrace's {@link Headers}, preserving bytes and order. */
public final class KafkaHeaders {

    /** Replaces Kafka's {@code RecordHeader}, whose constructor writes two volatile fields. */
    private record EntryHeader(Headers.Entry entry) implements Header {
        @Override
        public String key() {
            return entry.key();
        }

        @Override
        public byte @Nullable [] value() {
            return entry.array();
        }
    }

    private KafkaHeaders() {}

    public static Headers fromKafka(org.apache.kafka.common.header.Headers kafka) {
        Headers.Builder headers = Headers.builder();
        for (Header header : kafka.toArray()) {
            byte[] value = header.value();
            headers.add(header.key(), value == null ? null : Bytes.of(value));
        }
        return headers.build();
    }

    /** Reads one header as text without converting the others; null if it is absent. */
    public static @Nullable String text(ConsumerRecord<?, ?> record, HeaderName name) {
        Header header = record.headers().lastHeader(name.key());
        return header == null || header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8);
    }

    public static org.apache.kafka.common.header.Headers toKafka(Headers headers) {
        Header[] kafka = new Header[headers.count()];
        for (int i = 0; i < kafka.length; i++) {
            kafka[i] = new EntryHeader(headers.entry(i));
        }
        // Adding the headers one by one would resize the backing list twice per record.
        return new RecordHeaders(kafka);
    }
}
