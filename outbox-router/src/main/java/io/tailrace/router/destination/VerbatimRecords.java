package io.tailrace.router.destination;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.kafka.client.KafkaHeaders;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;

/**
 * Rebuilds, for an outbox table taken over from Debezium, the exact Kafka record that Debezium would have published:
 * key, partition, timestamp and headers come from the event's {@link VerbatimHeaders}.
 */
public final class VerbatimRecords {

    private VerbatimRecords() {}

    /** Returns other records unchanged. */
    public static ProducerRecord<byte[], byte[]> unwrap(ProducerRecord<byte[], byte[]> record) {
        if (!isVerbatim(record)) {
            return record;
        }
        Headers wrapper = KafkaHeaders.fromKafka(record.headers());
        Header key = record.headers().lastHeader(VerbatimHeaders.KEY);
        ProducerRecord<byte[], byte[]> unwrapped = new ProducerRecord<>(
                record.topic(),
                wrapper.text(VerbatimHeaders.PARTITION).map(Integer::valueOf).orElse(null),
                wrapper.text(VerbatimHeaders.TIMESTAMP).map(Long::valueOf).orElse(record.timestamp()),
                key == null ? null : key.value(),
                record.value());
        for (Header header : record.headers()) {
            if (header.key().startsWith(VerbatimHeaders.HEADER_PREFIX)) {
                unwrapped.headers().add(header.key().substring(VerbatimHeaders.HEADER_PREFIX.length()), header.value());
            }
        }
        return unwrapped;
    }

    /** Whether the timestamp comes from the row instead of the router's clock. */
    static boolean hasOwnTimestamp(ProducerRecord<byte[], byte[]> record) {
        return isVerbatim(record) && record.headers().lastHeader(VerbatimHeaders.TIMESTAMP) != null;
    }

    /** Dead letters and notices have the topic header too, but they have a key. */
    private static boolean isVerbatim(ProducerRecord<byte[], byte[]> record) {
        return record.key() == null && record.headers().lastHeader(VerbatimHeaders.TOPIC) != null;
    }
}
