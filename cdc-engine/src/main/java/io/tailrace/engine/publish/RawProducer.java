package io.tailrace.engine.publish;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.mapping.CapturedRecord;
import io.tailrace.engine.source.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * The transactional Kafka producer that writes raw records and positions. Compression is off unless configured. Not
 * thread-safe, except that any thread may call {@link #close} to abort a call in progress.
 */
public final class RawProducer implements AutoCloseable {

    /** Compression can slightly enlarge data. */
    private static final int COMPRESSION_MARGIN_SHIFT = 7;

    /** A stop must not wait for a broker that is down. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

    private final KafkaProducer<byte[], byte[]> producer;
    private final int partitions;
    private final PositionTopic positions;
    private boolean open;

    /**
     * Creates the producer without initializing transactions.
     *
     * @param transactionalId one per slot, so that a new producer fences the previous one
     * @param maxMessageBytes the raw topics' size limit
     * @param partitions the configured partition count; partitions that an operator adds are not used
     */
    public RawProducer(
            KafkaConfig kafka, String transactionalId, int maxMessageBytes, int partitions, PositionTopic positions) {
        this.partitions = partitions;
        this.positions = Objects.requireNonNull(positions);
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, maxMessageBytes);
        // The topic's limit applies to a whole batch.
        int batchBytes = Integer.parseInt(settings.getOrDefault(ProducerConfig.BATCH_SIZE_CONFIG, 128 * 1024)
                .toString()
                .strip());
        settings.put(ProducerConfig.BATCH_SIZE_CONFIG, Math.min(batchBytes, lessCompressionMargin(maxMessageBytes)));
        settings.putIfAbsent(ProducerConfig.BUFFER_MEMORY_CONFIG, Math.max(32L << 20, 2L * maxMessageBytes));
        // Fills batches without adding latency, because a commit flushes immediately.
        settings.putIfAbsent(ProducerConfig.LINGER_MS_CONFIG, 100);
        settings.putIfAbsent(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, ClientSettings.TRANSACTION_RETRY_MILLIS);
        // A long outage fails the batch and restarts the run, so that a stop never waits for more than one attempt.
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 60_000);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 30_000);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 10_000);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 30_000);
        this.producer = KafkaClients.producer(settings);
    }

    /** The largest record size that is safe to send. A record that the broker rejects would be retried forever. */
    public static int maxRecordBytes(KafkaConfig kafka, int maxMessageBytes) {
        String compression = kafka.properties().getOrDefault(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
        return compression.equals("none") ? maxMessageBytes : lessCompressionMargin(maxMessageBytes);
    }

    static int lessCompressionMargin(int maxMessageBytes) {
        return maxMessageBytes - (maxMessageBytes >> COMPRESSION_MARGIN_SHIFT);
    }

    /** Fences the previous producer and commits or aborts its open transaction. */
    public void initTransactions() {
        producer.initTransactions();
    }

    /** Sends a record, starting a transaction if needed. A failure is reported by the commit at the latest. */
    public void send(CapturedRecord record) {
        ensureTransaction();
        Bytes value = record.value();
        producer.send(new ProducerRecord<>(
                record.topic(),
                partition(record.key().array()),
                record.key().array(),
                value == null ? null : value.array(),
                KafkaHeaders.toKafka(record.headers())));
    }

    /**
     * Kafka's default partitioning with a fixed partition count. With the current count, adding partitions would move a
     * key, and its new records could overtake older ones.
     */
    private int partition(byte[] key) {
        return Utils.toPositive(Utils.murmur2(key)) % partitions;
    }

    /** Sends a position, starting a transaction if needed. */
    void send(WalPosition position) {
        ensureTransaction();
        producer.send(positions.toRecord(position));
    }

    /** Commits the transaction. Any failure ends the run. */
    void commit() {
        producer.commitTransaction();
        open = false;
    }

    /** Writes a position and commits the transaction. Any failure ends the run. */
    public void commit(WalPosition position) {
        send(position);
        commit();
    }

    /** Commits recovered records without a position. An interrupted recovery finds them by reading the topics. */
    public void commit(List<CapturedRecord> records) {
        ensureTransaction();
        records.forEach(this::send);
        commit();
    }

    /** Commits the position set by a recovery, together with its audit record. */
    public void commit(WalPosition position, ProducerRecord<byte[], byte[]> auditRecord) {
        ensureTransaction();
        producer.send(auditRecord);
        commit(position);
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
