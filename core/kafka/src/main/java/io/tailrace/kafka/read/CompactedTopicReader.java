package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Reads the latest committed value of each key from a compacted Kafka topic. Stateless and thread-safe.
 *
 * <p>Reads end at the high watermark. Stopping at the last stable offset would miss records that were committed after
 * another producer's open transaction. A read therefore waits for all transactions that were open when it started. The
 * caller's own transactions must have ended, which {@code initTransactions()} ensures.
 */
public final class CompactedTopicReader {

    /** The number of trailing offsets that a key lookup searches first. An engine writes its position every few seconds. */
    private static final long INITIAL_SEARCH_WINDOW = 2_000;

    private static final long WINDOW_GROWTH_FACTOR = 16;

    private final KafkaConfig kafka;
    private final String topic;

    public CompactedTopicReader(KafkaConfig kafka, String topic) {
        this.kafka = Objects.requireNonNull(kafka);
        this.topic = Objects.requireNonNull(topic);
    }

    /** The latest committed record of a key, never a tombstone. */
    public record LatestRecord(Bytes key, Bytes value, Headers headers, int partition, long offset, long timestampMs) {

        /** Converts a record whose key and value are not null. */
        public static LatestRecord of(ConsumerRecord<byte[], byte[]> record) {
            return new LatestRecord(
                    Bytes.of(record.key()),
                    Bytes.of(record.value()),
                    KafkaHeaders.fromKafka(record.headers()),
                    record.partition(),
                    record.offset(),
                    record.timestamp());
        }
    }

    /**
     * Maps the latest record of each key that is not deleted, in offset order within a partition. Keeps only the mapped
     * values in memory.
     *
     * @param timeout the maximum wait for the next record; must exceed the writers' transaction timeout
     * @param mapper returns empty to drop a record
     * @throws TimeoutException if that wait expires before the end of a partition
     */
    public <T> Map<Bytes, T> read(Duration timeout, Function<LatestRecord, Optional<T>> mapper) {
        Map<Bytes, T> kept = new LinkedHashMap<>();
        scan(_ -> true, timeout, record -> apply(kept, record, mapper));
        return kept;
    }

    /**
     * Passes each committed record of the selected partitions to the reader, including tombstones and superseded
     * records.
     */
    public void scan(IntPredicate partitionFilter, Duration timeout, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        try (TopicScanner scan = new TopicScanner(kafka, Map.of())) {
            List<TopicPartition> partitions = scan.partitions(topic).stream()
                    .filter(partition -> partitionFilter.test(partition.partition()))
                    .toList();
            scan.read(scan.beginningOffsets(partitions), AdminCalls.highWatermarks(kafka, partitions), timeout, reader);
        }
    }

    /**
     * Returns the latest committed record of one key. Searches backwards from the end, because the active segment is
     * not compacted and can hold a gigabyte of superseded records.
     */
    public Optional<LatestRecord> read(Bytes key, Duration timeout) {
        return readAndClose(new TopicScanner(kafka, Map.of()), key, timeout);
    }

    /** Like {@link #read(Bytes, Duration)}, but waits for no transaction, and may return an aborted record. */
    Optional<LatestRecord> readUncommitted(Bytes key, Duration timeout) {
        return readAndClose(TopicScanner.uncommitted(kafka), key, timeout);
    }

    private Optional<LatestRecord> readAndClose(TopicScanner scan, Bytes key, Duration timeout) {
        try (scan) {
            Map<TopicPartition, Long> ends = AdminCalls.highWatermarks(kafka, scan.partitions(topic));
            for (long window = INITIAL_SEARCH_WINDOW; ; window *= WINDOW_GROWTH_FACTOR) {
                Map<TopicPartition, Long> from = scan.offsetsBefore(ends, window);
                List<ConsumerRecord<byte[], byte[]>> last = new ArrayList<>(1);
                scan.read(from, ends, timeout, record -> {
                    if (record.key() != null && key.equals(Bytes.of(record.key()))) {
                        last.clear();
                        last.add(record);
                    }
                });
                if (!last.isEmpty()) {
                    // A tombstone also ends the search.
                    return last.getFirst().value() == null
                            ? Optional.empty()
                            : Optional.of(LatestRecord.of(last.getFirst()));
                }
                if (from.equals(scan.beginningOffsets(ends.keySet()))) {
                    return Optional.empty();
                }
            }
        }
    }

    private static <T> void apply(
            Map<Bytes, T> kept, ConsumerRecord<byte[], byte[]> record, Function<LatestRecord, Optional<T>> mapper) {
        if (record.key() == null) {
            return; // Only possible if the topic is not compacted.
        }
        Bytes key = Bytes.of(record.key());
        kept.remove(key); // Keeps the map in the order of the latest write.
        if (record.value() != null) {
            mapper.apply(LatestRecord.of(record)).ifPresent(mapped -> kept.put(key, mapped));
        }
    }
}
