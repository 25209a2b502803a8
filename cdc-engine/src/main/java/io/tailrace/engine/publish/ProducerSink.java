package io.tailrace.engine.publish;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaTimeouts;
import io.tailrace.kafka.client.Throttling.Traffic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** The engine's own transactional Kafka producer. */
final class ProducerSink implements RecordSink {

    /** A stop must not wait for a broker that is down. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

    private final KafkaProducer<byte[], byte[]> producer;
    private final DoubleSupplier throttleMillis;
    private final String transactionalId;
    private boolean open;

    /**
     * Creates the producer without initializing transactions.
     *
     * @param transactionalId one per slot, so that a new producer fences the previous one
     * @param maxMessageBytes the raw topics' size limit
     * @param codec the {@code compression.type}
     */
    ProducerSink(KafkaConfig kafka, String transactionalId, int maxMessageBytes, String codec) {
        this.transactionalId = transactionalId;
        Map<String, Object> settings = settings(kafka, transactionalId, maxMessageBytes);
        settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, codec);
        this.producer = KafkaClients.producer(settings);
        this.throttleMillis = Traffic.WRITES.delayIn(producer.metrics());
    }

    static Map<String, Object> settings(KafkaConfig kafka, String transactionalId, int maxMessageBytes) {
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, maxMessageBytes);
        // The topic's limit applies to a whole batch.
        int batchBytes = Integer.parseInt(settings.getOrDefault(ProducerConfig.BATCH_SIZE_CONFIG, 128 * 1024)
                .toString()
                .strip());
        settings.put(
                ProducerConfig.BATCH_SIZE_CONFIG,
                Math.min(batchBytes, RawProducer.lessCompressionMargin(maxMessageBytes)));
        settings.putIfAbsent(ProducerConfig.BUFFER_MEMORY_CONFIG, Math.max(32L << 20, 2L * maxMessageBytes));
        // Fills batches without adding latency, because a commit flushes immediately.
        settings.putIfAbsent(ProducerConfig.LINGER_MS_CONFIG, 100);
        settings.putIfAbsent(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, ClientSettings.TRANSACTION_RETRY_MILLIS);
        // A long outage fails the batch and restarts the run, so that a stop never waits for more than one attempt.
        int writeMillis = KafkaTimeouts.extendForRequests(WRITE_TIMEOUT, kafka);
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 2 * writeMillis);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, writeMillis);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, KafkaTimeouts.writeRequestMillis(kafka));
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, writeMillis);
        return settings;
    }

    /** The longest delay that a quota has lately imposed on this producer. */
    double throttleMillis() {
        return throttleMillis.getAsDouble();
    }

    String transactionalId() {
        return transactionalId;
    }

    void initTransactions() {
        producer.initTransactions();
    }

    @Override
    public void send(ProducerRecord<byte[], byte[]> record) {
        ensureTransaction();
        var _ = producer.send(record);
    }

    @Override
    public void commit() {
        ensureTransaction();
        producer.commitTransaction();
        open = false;
    }

    /**
     * Has an abort marker written to each partition, by aborting an empty record there. Nothing can be written
     * afterwards.
     */
    void abortIn(List<TopicPartition> partitions) {
        ensureTransaction();
        for (TopicPartition each : partitions) {
            AdminCalls.await(producer.send(new ProducerRecord<>(each.topic(), each.partition(), null, new byte[0])));
        }
        producer.abortTransaction();
    }

    private void ensureTransaction() {
        if (!open) {
            producer.beginTransaction();
            open = true;
        }
    }

    /**
     * Aborts an open transaction, so that consumers do not wait for it. If the broker is unreachable, the next producer
     * aborts it.
     */
    @Override
    public void close() {
        producer.close(CLOSE_TIMEOUT);
    }
}
