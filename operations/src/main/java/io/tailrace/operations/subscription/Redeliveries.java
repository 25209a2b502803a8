package io.tailrace.operations.subscription;

import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Reason;
import io.tailrace.operations.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;

/** Sends events that have an inbox row to the executors of one subscription, as a lane would. Used by one thread. */
public final class Redeliveries implements AutoCloseable {

    private static final int MAX_BLOCK_MS = 30_000;

    /** Payloads that are sent before the next are read. */
    private static final int BATCH_BYTES = 8 << 20;

    private final TailraceConfig config;
    private final String subscription;
    private final KafkaProducer<byte[], byte[]> producer;
    private final List<ProducerRecord<byte[], byte[]>> batch = new ArrayList<>();
    private long bytes;

    /** Opens a producer. */
    public Redeliveries(TailraceConfig config, String subscription) {
        this.config = config;
        this.subscription = subscription;
        this.producer = Clients.producer(settings());
    }

    /** Queues an event. A pending row without its event becomes a dead letter. */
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
        send(producer, batch);
        batch.clear();
        bytes = 0;
    }

    @Override
    public void close() {
        producer.close();
    }

    private Map<String, Object> settings() {
        Map<String, Object> settings = KeyPartitions.producerSettings(config);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, MAX_BLOCK_MS);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, config.topics().maxRequestBytes());
        return settings;
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, List<ProducerRecord<byte[], byte[]>> records) {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        records.forEach(record -> sent.add(producer.send(record)));
        try {
            for (Future<RecordMetadata> each : sent) {
                each.get();
            }
        } catch (ExecutionException failed) {
            throw new KafkaException("events could not be sent again", failed.getCause());
        } catch (InterruptedException stopping) {
            throw new InterruptException(stopping);
        }
    }

    private ProducerRecord<byte[], byte[]> record(InboxRow row, Optional<StoredEvent> event) {
        Bytes payload = event.map(StoredEvent::payload).orElse(null);
        Headers.Builder headers = event.map(each -> each.headers().toBuilder()).orElseGet(() -> ofTheRowAlone(row));
        headers.put(HeaderName.KIND, Kind.REDELIVERY.text())
                .put(HeaderName.SEQ, row.place().text())
                .put(HeaderName.PLACE, row.place().text())
                .put(HeaderName.TURN, row.turn())
                .put(HeaderName.PAYLOAD, event.isEmpty() ? "omitted" : payload == null ? "null" : "inline")
                .put(HeaderName.ORIGIN_TOPIC, config.topicNames().rawEvents())
                .put(HeaderName.ORIGIN_PARTITION, row.rawPartition())
                .put(HeaderName.ORIGIN_OFFSET, row.rawOffset());
        if (event.isEmpty() && !row.isDead()) {
            headers.put(HeaderName.KIND, Kind.BURY.text())
                    .put(HeaderName.REASON, Reason.ROW_GONE.text())
                    .put(HeaderName.STAGE, "upkeep")
                    .put(HeaderName.ERROR_CLASS, "RowGone")
                    .put(HeaderName.ERROR_MESSAGE, "neither the raw topic nor the outbox has the event any more");
        }
        byte[] key = Bytes.utf8(row.orderingKey() == null ? row.id().toString() : row.orderingKey())
                .array();
        return new ProducerRecord<>(
                config.topicNames().redelivery(subscription),
                null,
                key,
                payload == null ? null : payload.array(),
                KafkaHeaders.to(headers.build()));
    }

    private Headers.Builder ofTheRowAlone(InboxRow row) {
        return Headers.builder()
                .put(HeaderName.CE_ID, row.id().toString())
                .putIfPresent(HeaderName.CE_TYPE, row.name())
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, row.orderingKey());
    }
}
