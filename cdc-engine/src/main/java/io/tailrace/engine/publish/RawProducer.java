package io.tailrace.engine.publish;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.mapping.CapturedRecord;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.client.WriteBudget;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Writes captured rows and the WAL position to Kafka in transactions, after fencing all earlier writers of the same
 * replication slot.
 *
 * <p>Every writer first fences the slot's transactional id. An {@link ExternalProducer} has another id, which its
 * positions name, so that a successor fences that id too. Until a committed position names it, the external producer
 * writes nothing: that first transaction goes through the slot's id.
 *
 * <p>Not thread-safe, except that any thread may call {@link #close} to abort a call in progress.
 */
public final class RawProducer implements AutoCloseable {

    /** Compression can slightly enlarge data. */
    private static final int COMPRESSION_MARGIN_SHIFT = 7;

    private final ProducerSink own;
    private final PositionTopic positions;
    private final DroppedMarkers droppedMarkers;
    private WriteBudget budget = new WriteBudget(System::nanoTime);
    private volatile @Nullable RecordSink external;
    private String externalId = "";
    private RecordSink sink;

    RawProducer(ProducerSink own, PositionTopic positions, DroppedMarkers droppedMarkers) {
        this.own = Objects.requireNonNull(own);
        this.positions = Objects.requireNonNull(positions);
        this.droppedMarkers = droppedMarkers;
        this.sink = own;
    }

    /**
     * The largest record size that is safe to send to raw topics that Tailrace has created. A record that the broker
     * rejects would be retried forever.
     */
    public static int maxRecordBytes(KafkaConfig kafka, int maxMessageBytes) {
        String compression = kafka.properties().getOrDefault(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
        return compression.equals("none") ? maxMessageBytes : lessCompressionMargin(maxMessageBytes);
    }

    static int lessCompressionMargin(int maxMessageBytes) {
        return maxMessageBytes - (maxMessageBytes >> COMPRESSION_MARGIN_SHIFT);
    }

    /** Writes through the given producer. Call it before {@link #initTransactions}. */
    public void use(ExternalProducer producer) {
        producer.verify();
        external = producer.open();
        externalId = producer.transactionalId();
    }

    /** Replaces the budget, between two transactions. */
    void use(WriteBudget replacement) {
        budget = replacement;
    }

    /** Fences the previous user of the slot's transactional id, and commits or aborts its open transaction. */
    public void initTransactions() {
        own.initTransactions();
    }

    /**
     * Fences another external producer that wrote the last position, and returns the position that is then final. Call
     * it after {@link #initTransactions}.
     *
     * @throws org.apache.kafka.common.KafkaException also if an earlier transaction {@linkplain DroppedMarkers hangs}
     */
    public Optional<WalPosition> takeOverPosition(EngineTopics.TopicIds ids) {
        return takeOver(() -> positions.readLast(ids)).map(StoredPosition::position);
    }

    /** Like {@link #takeOverPosition}, for a caller that writes no rows and so accepts any partition count. */
    public Optional<StoredPosition> takeOver() {
        return takeOver(positions::read);
    }

    private Optional<StoredPosition> takeOver(Supplier<Optional<StoredPosition>> read) {
        droppedMarkers.resolve(
                own,
                externalId.isEmpty() ? List.of(own.transactionalId()) : List.of(own.transactionalId(), externalId),
                () -> read.get().map(StoredPosition::timestampMs));
        Optional<StoredPosition> last = read.get();
        String writer = last.map(StoredPosition::writer).orElse("");
        if (writer.equals(externalId)) {
            switchToExternal();
        } else if (!writer.isEmpty()) {
            positions.fence(writer);
            last = read.get();
        }
        return last;
    }

    /** Sends a record, starting a transaction if needed. A failure is reported by the commit at the latest. */
    public void send(CapturedRecord record) {
        Bytes value = record.value();
        ProducerRecord<byte[], byte[]> outgoing = new ProducerRecord<>(
                record.topic(),
                partition(record.key().array()),
                record.key().array(),
                value == null ? null : value.array(),
                KafkaHeaders.toKafka(record.headers()));
        budget.add(outgoing);
        sink.send(outgoing);
    }

    /**
     * Kafka's default partitioning with the configured partition count. With the current count, adding partitions would
     * move a key, and its new records could overtake older ones.
     */
    private int partition(byte[] key) {
        return Utils.toPositive(Utils.murmur2(key)) % positions.partitions();
    }

    int partitions() {
        return positions.partitions();
    }

    /** Sends a position, starting a transaction if needed. */
    void send(WalPosition position) {
        sink.send(positions.toRecord(position, externalId));
    }

    /** The bytes that the transaction may still take; none if it should be committed before it grows further. */
    public long remainingBytes() {
        return sink.isFull() ? 0 : budget.remainingBytes();
    }

    /** The longest delay that a quota has lately imposed on the engine's own producer. */
    double throttleMillis() {
        return own.throttleMillis();
    }

    /** Commits a transaction that holds a position. Any failure ends the run. */
    void commit() {
        sink.commit();
        budget.onAcknowledged();
        switchToExternal();
    }

    /** Writes a position and commits the transaction. Any failure ends the run. */
    public void commit(WalPosition position) {
        send(position);
        commit();
    }

    /** Commits a position for engines with another partition count. */
    public void commit(WalPosition position, int partitions) {
        sink.send(positions.withPartitions(partitions).toRecord(position, externalId));
        commit();
    }

    /** Commits recovered records without a position. An interrupted recovery finds them by reading the topics. */
    public void commit(List<CapturedRecord> records) {
        records.forEach(this::send);
        sink.commit();
        budget.onAcknowledged();
    }

    /** Commits the position set by a recovery, together with its audit record. */
    public void commit(WalPosition position, ProducerRecord<byte[], byte[]> auditRecord) {
        sink.send(auditRecord);
        commit(position);
    }

    private void switchToExternal() {
        sink = Objects.requireNonNullElse(external, own);
    }

    @Override
    public void close() {
        RecordSink opened = external;
        if (opened != null) {
            opened.close();
        }
        own.close();
    }
}
