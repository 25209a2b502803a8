package io.tailrace.kafka.client;

import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * A record whose trace headers cannot be changed. The OpenTelemetry Java agent replaces them in every record with the
 * context of the sending thread, which knows nothing of the row. Read-only headers would not help, because the agent
 * then sends a copy.
 */
final class TraceKeepingRecord extends ProducerRecord<byte[], byte[]> {
    private final Headers kept;

    TraceKeepingRecord(ProducerRecord<byte[], byte[]> record) {
        super(record.topic(), record.partition(), record.timestamp(), record.key(), record.value());
        this.kept = new KeptHeaders(record.headers().toArray());
    }

    /** Returns the record itself in a JVM without the agent. */
    static ProducerRecord<byte[], byte[]> ifNeeded(ProducerRecord<byte[], byte[]> record) {
        return OpenTelemetryAgent.IS_PRESENT ? new TraceKeepingRecord(record) : record;
    }

    @Override
    public Headers headers() {
        return kept;
    }

    private static final class KeptHeaders extends RecordHeaders {
        private static final Set<String> KEPT = Set.of("traceparent", "tracestate", "baggage");

        KeptHeaders(Header[] headers) {
            super(headers);
        }

        @Override
        public Headers add(Header header) {
            return KEPT.contains(header.key()) ? this : super.add(header);
        }

        @Override
        public Headers remove(String key) {
            return KEPT.contains(key) ? this : super.remove(key);
        }
    }
}
