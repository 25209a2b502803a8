package io.tailrace.operations;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.topic.KeyPartitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/** Sends records to Kafka synchronously, without a transaction. The producer is opened on first use. Not thread-safe. */
public final class SyncProducer implements AutoCloseable {

    private static final int MAX_BLOCK_MS = 30_000;

    private final TailraceConfig config;
    private final WriteBudget budget = new WriteBudget(System::nanoTime);
    private @Nullable KafkaProducer<byte[], byte[]> producer;

    public SyncProducer(TailraceConfig config) {
        this.config = config;
    }

    /** Builds an audit record for the operations topic. The key follows the kind's prefix, and must be unique. */
    public static ProducerRecord<byte[], byte[]> auditRecord(
            Topics topics, OperationsKey kind, String key, String line) {
        byte[] value = Bytes.utf8(SafeText.singleLine(line)).array();
        return new ProducerRecord<>(
                topics.operations(), 0, Bytes.utf8(kind.prefix() + key).array(), value);
    }

    /** Sends records of one topic, in parts that Kafka can take in time, and waits until it has acknowledged them all. */
    public void write(List<ProducerRecord<byte[], byte[]>> records) {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (ProducerRecord<byte[], byte[]> record : records) {
            if (budget.isUsedUp()) {
                await(sent, record.topic());
            }
            budget.add(record);
            sent.add(producer().send(record));
        }
        if (!sent.isEmpty()) {
            await(sent, records.getFirst().topic());
        }
    }

    private void await(List<Future<RecordMetadata>> sent, String topic) {
        try {
            sent.forEach(AdminCalls::await);
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException failed) {
            throw new KafkaException("writing to " + topic + " failed", failed);
        }
        sent.clear();
        budget.onAcknowledged();
    }

    @Override
    public void close() {
        if (producer != null) {
            producer.close(Duration.ZERO);
        }
    }

    private KafkaProducer<byte[], byte[]> producer() {
        if (producer == null) {
            Map<String, Object> settings = KeyPartitions.producerSettings(config);
            settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, MAX_BLOCK_MS);
            settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, config.topics().maxRequestBytes());
            producer = KafkaClients.producer(settings);
        }
        return producer;
    }
}
