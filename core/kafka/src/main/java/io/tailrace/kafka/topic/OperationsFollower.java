package io.tailrace.kafka.topic;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientOnDemand;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The {@linkplain OperationsKey#isBounded bounded} entries of one operations topic in this process's memory, and the
 * clients that read and write the topic. Thread-safe.
 *
 * <p>It has no thread. Each read asks for the topic's id and end, and fetches what is new, so it sees every write that was
 * acknowledged before. Offsets and generations are decided on these values, so they must not be stale.
 */
final class OperationsFollower implements SharedKafka.Attachment {

    /** Well below the day after which compaction removes a tombstone by default. */
    private static final Duration MAX_IDLE = Duration.ofHours(6);

    private final String topic;
    private final ClientOnDemand<TopicScanner> reader;
    private final ClientOnDemand<Producer<byte[], byte[]>> writer;

    /** Only saves a request, so any thread's answer will do. */
    private volatile TopicSnapshot described = TopicSnapshot.EMPTY;

    private volatile long writtenNanos = System.nanoTime();

    // Guarded by the reader's lock.
    private final NavigableMap<String, String> entries = new TreeMap<>();
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private final Map<TopicPartition, Mark> lastRecords = new HashMap<>();
    private Uuid topicId = Uuid.ZERO_UUID;
    private Deadline validity = Deadline.after(Duration.ZERO);
    private long checkedNanos;

    /** The topic as it was at some moment after the given time. */
    private record Ends(Uuid topicId, Map<TopicPartition, Long> offsets, long nanos) {}

    /** Tells a record from another that has taken its offset. */
    private record Mark(long offset, long timestamp, int keyHash) {
        Mark(ConsumerRecord<byte[], byte[]> record) {
            this(record.offset(), record.timestamp(), Arrays.hashCode(record.key()));
        }
    }

    OperationsFollower(KafkaConfig kafka, String topic) {
        this.topic = topic;
        this.reader = new ClientOnDemand<>(() -> OperationsTopic.scanner(kafka), TopicScanner::close);
        this.writer =
                new ClientOnDemand<>(() -> OperationsTopic.producer(kafka), producer -> producer.close(Duration.ZERO));
    }

    /** Whether a key, or the kind of key that a prefix selects, is kept. */
    static boolean follows(String key) {
        return OperationsKey.of(key).filter(OperationsKey::isBounded).isPresent();
    }

    /** @param caller has the caller's timeouts */
    Map<String, String> read(KafkaConfig caller, String prefix) {
        // Outside the lock, so that in an outage each caller waits only for its own timeout.
        Ends ends = ends(caller);
        return reader.locked(() -> {
            catchUp(caller, ends);
            return select(prefix);
        });
    }

    /** Asks Kafka only if nobody has within the age, or if this process has written since. */
    Map<String, String> readRecent(KafkaConfig caller, String prefix, Duration maxAge) {
        return reader.locked(() -> {
            if (validity.isExpired()
                    || System.nanoTime() - checkedNanos >= maxAge.toNanos()
                    || writtenNanos - checkedNanos >= 0) {
                catchUp(caller, ends(caller));
            }
            return select(prefix);
        });
    }

    void write(Consumer<Producer<byte[], byte[]>> send) {
        try {
            writer.use(send);
        } finally {
            writtenNanos = System.nanoTime();
        }
    }

    private Ends ends(KafkaConfig caller) {
        long nanos = System.nanoTime();
        try (Admin admin = KafkaClients.admin(caller)) {
            TopicSnapshot snapshot = described.next(admin, Set.of(topic));
            described = snapshot;
            TopicDescription found = snapshot.find(topic)
                    .orElseThrow(() -> new UnknownTopicOrPartitionException("topic " + topic + " is missing"));
            List<TopicPartition> partitions = found.partitions().stream()
                    .map(each -> new TopicPartition(topic, each.partition()))
                    .toList();
            return new Ends(found.topicId(), AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest()), nanos);
        }
    }

    private void catchUp(KafkaConfig caller, Ends asked) {
        // Another thread may have read further since the caller asked, which must not look like a truncated topic.
        Ends ends = validity.isExpired() || continues(asked) ? asked : ends(caller);
        if (validity.isExpired() || !continues(ends) || !readOn(ends)) {
            entries.clear();
            positions.clear();
            lastRecords.clear();
            reader.discard();
            topicId = ends.topicId();
            validity = Deadline.after(MAX_IDLE);
            readOn(ends);
        }
        checkedNanos = ends.nanos();
        validity = Deadline.after(MAX_IDLE);
    }

    /**
     * Returns false if the last record that was read is gone. A topic that has lost its end keeps its id, and may have
     * grown past the position since.
     */
    private boolean readOn(Ends ends) {
        // The scanner skips to the log's start. After a failure, the next read goes on from the last record.
        ends.offsets().keySet().forEach(partition -> positions.putIfAbsent(partition, 0L));
        if (positions.equals(ends.offsets())) {
            return true;
        }
        checkedNanos = writtenNanos; // No entries are recent until this read has succeeded.
        Map<TopicPartition, Mark> expected = new HashMap<>(lastRecords);
        Map<TopicPartition, Long> from = new HashMap<>(positions);
        expected.forEach((partition, last) -> from.put(partition, last.offset()));
        reader.use(scanner -> scanner.read(from, ends.offsets(), OperationsTopic.READ_TIMEOUT, record -> {
            TopicPartition partition = TopicScanner.partitionOf(record);
            Mark mark = new Mark(record);
            expected.remove(partition, mark);
            if (!expected.containsKey(partition)) {
                OperationsTopic.apply(record, OperationsFollower::follows, entries);
                positions.put(partition, record.offset() + 1);
                lastRecords.put(partition, mark);
            }
        }));
        ends.offsets().forEach((partition, end) -> positions.merge(partition, end, Math::max));
        return expected.isEmpty();
    }

    private boolean continues(Ends ends) {
        return ends.topicId().equals(topicId)
                && positions.entrySet().stream()
                        .allMatch(each -> each.getValue() <= ends.offsets().getOrDefault(each.getKey(), 0L));
    }

    private Map<String, String> select(String prefix) {
        return OperationsTopic.withoutPrefix(entries.subMap(prefix, prefix + Character.MAX_VALUE), prefix);
    }

    @Override
    public void close() {
        try (writer) {
            reader.close();
        }
    }
}
