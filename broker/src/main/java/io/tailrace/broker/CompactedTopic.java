package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * A compacted topic, read to its end: the last committed record of each key, tombstones gone. Stateless, any thread.
 *
 * <p>The end is the high watermark and not the last stable offset. Several producers write such a topic; while one of them has a
 * transaction open, committed records of the others stand behind it, and a read that stopped at the last stable offset would miss
 * them. So the read waits until every transaction that was open when it began has ended. The caller's own earlier transactions must
 * have ended before (after {@code initTransactions()} they have).
 */
public final class CompactedTopic {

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
        try (TopicScan scan = new TopicScan(kafka, Map.of())) {
            List<TopicPartition> partitions = scan.partitions(topic).stream()
                    .filter(partition -> wanted.test(partition.partition()))
                    .toList();
            scan.read(scan.firsts(partitions), highWatermarks(partitions), patience, reader);
        }
    }

    /**
     * The last committed record of one key. Looks for it from the end backwards: the segment that is written to is not compacted, and
     * with Kafka's defaults it holds up to a gigabyte of old records.
     */
    public Optional<Live> read(Bytes key, Duration patience) {
        try (TopicScan scan = new TopicScan(kafka, Map.of())) {
            Map<TopicPartition, Long> ends = highWatermarks(scan.partitions(topic));
            for (long reach = FIRST_REACH; ; reach *= FURTHER) {
                Map<TopicPartition, Long> from = scan.before(ends, reach);
                List<ConsumerRecord<byte[], byte[]>> last = new ArrayList<>(1);
                scan.read(from, ends, patience, record -> {
                    if (record.key() != null && key.equals(Bytes.of(record.key()))) {
                        last.clear();
                        last.add(record);
                    }
                });
                if (!last.isEmpty()) {
                    // A tombstone is an answer too: what stands before it is gone.
                    return last.get(0).value() == null ? Optional.empty() : Optional.of(Live.of(last.get(0)));
                }
                if (from.equals(scan.firsts(ends.keySet()))) {
                    return Optional.empty();
                }
            }
        }
    }

    private Map<TopicPartition, Long> highWatermarks(Collection<TopicPartition> partitions) {
        try (Admin admin = Clients.admin(kafka)) {
            return Ask.offsets(admin, partitions, OffsetSpec.latest());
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
