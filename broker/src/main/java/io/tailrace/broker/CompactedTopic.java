package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * A compacted topic, read to its end: the last committed record of each key, tombstones gone. Stateless, any thread.
 *
 * <p>The end is the high watermark and not the last stable offset. Several producers write such a topic; while one of them has a
 * transaction open, committed records of the others stand behind it, and a read that stopped at the last stable offset would miss
 * them. So the read waits until every transaction that was open when it began has ended. The caller's own earlier transactions must
 * have ended before (after {@code initTransactions()} they have).
 */
public final class CompactedTopic {

    private static final Duration POLL = Duration.ofMillis(200);

    /** How many offsets before the end a key is looked for first. An engine writes its position every few seconds. */
    private static final long FIRST_REACH = 2_000;

    /** And how many times as many when it was not among them. */
    private static final long FURTHER = 16;

    private final KafkaConfig kafka;
    private final String topic;

    /** Names a topic; nothing is opened yet. */
    public CompactedTopic(KafkaConfig kafka, String topic) {
        this.kafka = Objects.requireNonNull(kafka);
        this.topic = Objects.requireNonNull(topic);
    }

    /**
     * The last committed record of a key.
     *
     * @param value never null
     */
    public record Live(Bytes key, Bytes value, Headers headers, int partition, long offset, long timestampMs) {

        /** Of a record with key and value. */
        public static Live of(ConsumerRecord<byte[], byte[]> record) {
            return new Live(
                    Bytes.of(record.key()),
                    Bytes.of(record.value()),
                    KafkaHeaders.from(record.headers()),
                    record.partition(),
                    record.offset(),
                    record.timestamp());
        }
    }

    /**
     * The live set, in the order in which it was last written (within a partition).
     *
     * @param patience how long to wait for the next record; longer than the transaction timeout of those who write
     * @throws TimeoutException when none comes in time before the end, naming the partition
     */
    public Map<Bytes, Live> read(Duration patience) {
        return read(patience, Optional::of);
    }

    /**
     * As {@link #read(Duration)}, but holds in memory only what is kept.
     *
     * @param keep what is needed of a record; empty if nothing
     */
    public <T> Map<Bytes, T> read(Duration patience, Function<Live, Optional<T>> keep) {
        Map<Bytes, T> kept = new LinkedHashMap<>();
        scan(partition -> true, patience, record -> apply(kept, record, keep));
        return kept;
    }

    /** Passes on every committed record of some partitions, including tombstones and records that compaction has not removed yet. */
    public void scan(IntPredicate wanted, Duration patience, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer()) {
            List<TopicPartition> partitions = partitions(consumer).stream()
                    .filter(partition -> wanted.test(partition.partition()))
                    .toList();
            Map<TopicPartition, Long> ends = highWatermarks(partitions);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            readTo(consumer, ends, patience, reader);
        }
    }

    /**
     * The last committed record of one key. Looks for it from the end backwards: the segment that is written to is not compacted, and
     * with Kafka's defaults it holds up to a gigabyte of old records.
     */
    public Optional<Live> read(Bytes key, Duration patience) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer()) {
            List<TopicPartition> partitions = partitions(consumer);
            Map<TopicPartition, Long> ends = highWatermarks(partitions);
            Map<TopicPartition, Long> begins = consumer.beginningOffsets(partitions);
            consumer.assign(partitions);
            for (long reach = FIRST_REACH; ; reach *= FURTHER) {
                Map<TopicPartition, Long> from = new HashMap<>();
                for (TopicPartition partition : partitions) {
                    long begin = begins.getOrDefault(partition, 0L);
                    from.put(partition, Math.max(begin, ends.getOrDefault(partition, begin) - reach));
                }
                from.forEach(consumer::seek);
                List<ConsumerRecord<byte[], byte[]>> last = new ArrayList<>(1);
                readTo(consumer, ends, patience, record -> {
                    if (record.key() != null && key.equals(Bytes.of(record.key()))) {
                        last.clear();
                        last.add(record);
                    }
                });
                if (!last.isEmpty()) {
                    // A tombstone is an answer too: what stands before it is gone.
                    return last.get(0).value() == null ? Optional.empty() : Optional.of(Live.of(last.get(0)));
                }
                if (from.equals(begins)) {
                    return Optional.empty();
                }
            }
        }
    }

    private KafkaConsumer<byte[], byte[]> consumer() {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.remove("group.id");
        // The consumer asks for more while it hands out what it has, and does not close before that is answered.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        return Clients.consumer(settings);
    }

    private List<TopicPartition> partitions(KafkaConsumer<byte[], byte[]> consumer) {
        List<PartitionInfo> found = consumer.partitionsFor(topic);
        if (found == null || found.isEmpty()) {
            throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
        }
        return found.stream()
                .map(info -> new TopicPartition(info.topic(), info.partition()))
                .toList();
    }

    private Map<TopicPartition, Long> highWatermarks(Collection<TopicPartition> partitions) {
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        partitions.forEach(partition -> latest.put(partition, OffsetSpec.latest()));
        Map<TopicPartition, Long> ends = new HashMap<>();
        try (Admin admin = Clients.admin(kafka)) {
            ListOffsetsOptions uncommittedToo = new ListOffsetsOptions(IsolationLevel.READ_UNCOMMITTED);
            Ask.await(admin.listOffsets(latest, uncommittedToo).all())
                    .forEach((partition, info) -> ends.put(partition, info.offset()));
        }
        return ends;
    }

    private static void readTo(
            KafkaConsumer<byte[], byte[]> consumer,
            Map<TopicPartition, Long> ends,
            Duration patience,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        long deadline = System.nanoTime() + patience.toNanos();
        while (true) {
            // A position also passes records that were aborted and markers, which poll does not return.
            Optional<TopicPartition> behind = ends.entrySet().stream()
                    .filter(end -> consumer.position(end.getKey()) < end.getValue())
                    .map(Map.Entry::getKey)
                    .findAny();
            if (behind.isEmpty()) {
                return;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new TimeoutException(
                        "%s was not read to its end at offset %s, nothing has come for %s s: a transaction is open there"
                                .formatted(behind.get(), ends.get(behind.get()), patience.toSeconds()));
            }
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
            records.forEach(reader);
            if (!records.isEmpty()) {
                deadline = System.nanoTime() + patience.toNanos();
            }
        }
    }

    private static <T> void apply(
            Map<Bytes, T> kept, ConsumerRecord<byte[], byte[]> record, Function<Live, Optional<T>> keep) {
        if (record.key() == null) {
            return; // A compacted topic takes none; what is written by hand elsewhere is nobody's.
        }
        Bytes key = Bytes.of(record.key());
        kept.remove(key); // so that the order is that of the last write
        if (record.value() != null) {
            keep.apply(Live.of(record)).ifPresent(needed -> kept.put(key, needed));
        }
    }
}
