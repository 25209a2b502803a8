package io.tailrace.operations.topics;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Copies records in Kafka transactions, so that a job can be killed at any time and then be repeated. It reads from one
 * cluster and writes to another, or to the same one. Not thread-safe.
 *
 * <p>A job keeps its plan and its cursors as <em>notes</em> in the target's operations topic. A cursor commits together
 * with the records that it covers. {@link OperationsTopic} must not read the notes, because it also returns aborted ones.
 */
public final class RecordMover implements AutoCloseable {

    /** Exceeds every writer's transaction timeout. */
    public static final Duration READ_TIMEOUT = Duration.ofSeconds(90);

    /** A topic may hold larger records than the configuration now allows. */
    private static final int MIN_REQUEST_BYTES = 32 << 20;

    /** A long stretch of records that need no copy would otherwise outlast the transaction, in every run. */
    public static final Duration COMMIT_INTERVAL = Duration.ofSeconds(2);

    private static final String CURSOR = "cursor/";

    /** Chooses the records to write for one that was read. They commit together. */
    public interface Copier {
        List<ProducerRecord<byte[], byte[]>> copiesOf(ConsumerRecord<byte[], byte[]> record);
    }

    /** The offsets of a partition from {@code start} up to, but not including, {@code end}. */
    public record Range(TopicPartition partition, long start, long end) {}

    private final String operations;
    private final String prefix;
    private final LongConsumer onBatch;
    private final KafkaProducer<byte[], byte[]> producer;
    private final TopicScanner scanner;
    private final WriteBudget budget = new WriteBudget(System::nanoTime);
    private final Map<String, String> notes = new HashMap<>();
    private boolean isInTransaction;
    private Deadline commitDue = Deadline.after(COMMIT_INTERVAL);
    private long uncommitted;

    private RecordMover(KafkaConfig from, TailraceConfig to, OperationsKey job, LongConsumer onBatch) {
        this.operations = to.topicNames().operations();
        this.prefix = job.prefix();
        this.onBatch = onBatch;
        int requestBytes = Math.max(MIN_REQUEST_BYTES, 2 * to.topics().maxRequestBytes());
        Map<String, Object> settings = ClientSettings.producer(to.kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, to.namespace().moverTransactionalId());
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, requestBytes);
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, (long) requestBytes);
        settings.putIfAbsent(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, ClientSettings.TRANSACTION_RETRY_MILLIS);
        this.producer = KafkaClients.producer(settings);
        this.scanner = new TopicScanner(from, Map.of());
    }

    /**
     * Fences the namespace's previous mover, which aborts its open transaction, and then reads the job's notes.
     *
     * @param to its operations topic must exist
     * @param job the kind of the notes' keys
     * @param onBatch receives the number of records in each transaction, when they are sent but not yet committed
     */
    public static RecordMover open(KafkaConfig from, TailraceConfig to, OperationsKey job, LongConsumer onBatch) {
        RecordMover mover = new RecordMover(from, to, job, onBatch);
        try {
            mover.producer.initTransactions();
            new CompactedTopicReader(to.kafka(), mover.operations)
                    .scan(partition -> partition == 0, READ_TIMEOUT, mover::readNote);
            return mover;
        } catch (RuntimeException e) {
            mover.close();
            throw e;
        }
    }

    private void readNote(ConsumerRecord<byte[], byte[]> record) {
        String key = record.key() == null ? "" : Bytes.of(record.key()).utf8();
        if (key.startsWith(prefix)) {
            notes.compute(
                    key.substring(prefix.length()),
                    (_, _) -> record.value() == null
                            ? null
                            : Bytes.of(record.value()).utf8());
        }
    }

    public Optional<String> note(String name) {
        return Optional.ofNullable(notes.get(name));
    }

    /** Returns the notes whose names begin with a text. The returned names omit it. */
    public Map<String, String> notes(String start) {
        Map<String, String> found = new TreeMap<>();
        notes.forEach((name, value) -> {
            if (name.startsWith(start)) {
                found.put(name.substring(start.length()), value);
            }
        });
        return found;
    }

    /** Commits notes, all or none of them, together with any records that are not committed yet. */
    public void store(Map<String, String> changed) {
        changed.forEach(this::sendNote);
        commit();
        notes.putAll(changed);
    }

    /** Deletes all notes of the job. */
    public void forget() {
        notes.keySet().forEach(name -> sendNote(name, null));
        commit();
        notes.clear();
    }

    /** Runs a step unless an earlier run has completed it. A step that was interrupted runs again. */
    public void once(String name, Runnable step) {
        if (!notes.containsKey("done/" + name)) {
            step.run();
            store(Map.of("done/" + name, ""));
        }
    }

    /**
     * Copies the committed records of a range exactly once, however often it is called.
     *
     * @param name tells this copy from others of the same partition
     */
    public void copy(String name, Range range, Copier copier) {
        String cursor = CURSOR + name + "/" + range.partition();
        long start = note(cursor).map(Long::parseLong).orElse(range.start());
        if (start >= range.end()) {
            return;
        }
        read(new Range(range.partition(), start, range.end()), record -> {
            copier.copiesOf(record).forEach(this::send);
            if (mustCommit()) {
                store(Map.of(cursor, Long.toString(record.offset() + 1)));
            }
        });
        store(Map.of(cursor, Long.toString(range.end())));
    }

    /** Like {@link #copy}, but keeps no cursor. For a copier whose output keeps it from choosing a record again. */
    public void copyWithoutCursor(Range range, Copier copier) {
        read(range, record -> {
            copier.copiesOf(record).forEach(this::send);
            if (mustCommit()) {
                commit();
            }
        });
        commit();
    }

    /** Passes on the committed records of a range of the cluster that is read. */
    public void read(Range range, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        read(scanner, range, reader);
    }

    /** Like the other {@code read}, for a check that must fence no mover. */
    public static void read(TopicScanner scanner, Range range, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        if (range.start() < range.end()) {
            scanner.scan(
                            Map.of(range.partition(), range.start()),
                            Map.of(range.partition(), range.end()),
                            ScanLimit.idle(READ_TIMEOUT),
                            reader)
                    .throwIfTimedOut();
        }
    }

    /** Returns a record's copy for a partition of its topic. It gets the present time, which every cluster accepts. */
    public static ProducerRecord<byte[], byte[]> copyTo(int partition, ConsumerRecord<byte[], byte[]> record) {
        return new ProducerRecord<>(record.topic(), partition, record.key(), record.value(), record.headers());
    }

    private void sendNote(String name, @Nullable String value) {
        sendInTransaction(new ProducerRecord<>(
                operations,
                0,
                Bytes.utf8(prefix + name).array(),
                value == null ? null : Bytes.utf8(value).array()));
    }

    private void send(ProducerRecord<byte[], byte[]> record) {
        budget.add(record);
        sendInTransaction(record);
        uncommitted++;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
    private void sendInTransaction(ProducerRecord<byte[], byte[]> record) {
        if (!isInTransaction) {
            producer.beginTransaction();
            isInTransaction = true;
            commitDue = Deadline.after(COMMIT_INTERVAL);
        }
        producer.send(record);
    }

    private boolean mustCommit() {
        return budget.isUsedUp() || (isInTransaction && commitDue.isExpired());
    }

    private void commit() {
        if (!isInTransaction) {
            return;
        }
        if (uncommitted > 0) {
            producer.flush();
            onBatch.accept(uncommitted);
        }
        producer.commitTransaction();
        budget.onAcknowledged();
        isInTransaction = false;
        uncommitted = 0;
    }

    /** Leaves an open transaction to the next mover or to its timeout, because a fenced producer would wait in vain. */
    @Override
    public void close() {
        try (scanner) {
            producer.close(Duration.ZERO);
        }
    }
}
