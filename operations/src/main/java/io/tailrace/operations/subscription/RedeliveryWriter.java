package io.tailrace.operations.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.operations.SyncProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Writes events to a subscription's redelivery topic, in the same format as the router. Each event must have an inbox
 * row. Not thread-safe.
 */
public final class RedeliveryWriter implements AutoCloseable {

    /** The batch is flushed when its payloads reach this size. */
    private static final int BATCH_BYTES = 8 << 20;

    private final TailraceConfig config;
    private final String subscription;
    private final SyncProducer sender;
    private final List<ProducerRecord<byte[], byte[]>> batch = new ArrayList<>();
    private long bytes;

    public RedeliveryWriter(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = subscription;
        this.sender = new SyncProducer(config);
    }

    /** Queues an event. It may be absent only if {@link LastCopies} allows that. */
    public void add(InboxRow row, Optional<StoredEvent> event) {
        ProducerRecord<byte[], byte[]> next = record(row, event);
        batch.add(next);
        bytes += next.value() == null ? 0 : next.value().length;
        if (bytes >= BATCH_BYTES) {
            flush();
        }
    }

    /** Sends the queued events and waits for the broker. */
    public void flush() {
        sender.write(batch);
        batch.clear();
        bytes = 0;
    }

    @Override
    public void close() {
        sender.close();
    }

    private ProducerRecord<byte[], byte[]> record(InboxRow row, Optional<StoredEvent> event) {
        Bytes payload = event.map(StoredEvent::payload).orElse(null);
        Headers.Builder headers = event.map(each -> each.headers().toBuilder()).orElseGet(() -> headersFromRow(row));
        headers.put(HeaderName.KIND, RecordKind.REDELIVERY.text())
                .put(HeaderName.SEQ, row.place().text())
                .put(HeaderName.PLACE, row.place().text())
                .put(HeaderName.TURN, row.revision())
                .put(event.isEmpty() ? PayloadForm.OMITTED : PayloadForm.whole(payload != null))
                .put(HeaderName.ORIGIN_TOPIC, config.topicNames().rawEvents())
                .put(HeaderName.ORIGIN_PARTITION, row.rawPartition())
                .put(HeaderName.ORIGIN_OFFSET, row.rawOffset());
        byte[] key = Bytes.utf8(row.orderingKey() == null ? row.id().toString() : row.orderingKey())
                .array();
        return new ProducerRecord<>(
                config.topicNames().redelivery(subscription),
                null,
                key,
                payload == null ? null : payload.array(),
                KafkaHeaders.toKafka(headers.build()));
    }

    private Headers.Builder headersFromRow(InboxRow row) {
        return Headers.builder()
                .put(HeaderName.CE_ID, row.id().toString())
                .putIfPresent(HeaderName.CE_TYPE, row.name())
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, row.orderingKey());
    }
}
