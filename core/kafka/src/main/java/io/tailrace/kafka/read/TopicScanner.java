package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads offset ranges of Kafka topics without a consumer group, always within a time limit. Skips offsets that
 * retention deletes meanwhile, unless it is {@link #strict}. Not thread-safe.
 *
 * <p>A range includes its first offset and excludes its end. The {@code scan} methods return how far they came. The
 * {@code read} methods are for callers that cannot use a part of a range, and throw instead. A single call to the broker
 * can outlast the limit, by at most the client's {@code default.api.timeout.ms}.
 */
public final class TopicScanner implements AutoCloseable {

    /** The usual limit of a wait for progress. It is longer than a writer's transaction may stay open. */
    public static final Duration READ_TIMEOUT = Duration.ofSeconds(75);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    /** G1 treats a buffer of 512 KiB as humongous, and then marks the whole heap if that is well filled. */
    private static final int LOOKUP_FETCH_BYTES = 256 << 10;

    private static final int PEEK_FETCH_BYTES = 16 << 10;

    /** Receives the records of one poll, in order within each partition. */
    public interface BatchReader<E extends Exception> {
        void read(List<ConsumerRecord<byte[], byte[]>> records) throws E;
    }

    private final KafkaConsumer<byte[], byte[]> consumer;

    /** Creates a {@code read_committed} consumer, unless the overrides set another isolation level. */
    public TopicScanner(KafkaConfig kafka, Map<String, Object> overrides) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        // The consumer prefetches, and close() waits for the pending fetch.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.putAll(overrides);
        this.consumer = KafkaClients.consumer(settings);
    }

    /** Creates a scanner that reads little beyond the records it is asked for. */
    public static TopicScanner forLookups(KafkaConfig kafka) {
        return new TopicScanner(kafka, Map.of(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, LOOKUP_FETCH_BYTES));
    }

    /** Creates a scanner for a few records of each of many partitions. */
    public static TopicScanner forPeeking(KafkaConfig kafka) {
        return new TopicScanner(
                kafka,
                Map.of(
                        ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
                        5,
                        ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
                        PEEK_FETCH_BYTES));
    }

    public static TopicScanner uncommitted(KafkaConfig kafka) {
        return new TopicScanner(kafka, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted"));
    }

    /** Creates a scanner that throws {@link OffsetOutOfRangeException} where another would skip deleted offsets. */
    public static TopicScanner strict(KafkaConfig kafka) {
        return new TopicScanner(kafka, Map.of(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none"));
    }

    /** @throws UnknownTopicOrPartitionException if the topic is missing */
    public List<TopicPartition> partitions(String topic) {
        List<TopicPartition> found = partitionsIfAny(topic);
        if (found.isEmpty()) {
            throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
        }
        return found;
    }

    /** Returns an empty list if the topic is missing. */
    public List<TopicPartition> partitionsIfAny(String topic) {
        return consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList();
    }

    /** Returns the partitions of all topics whose names match. */
    public List<TopicPartition> partitionsMatching(Predicate<String> isWanted) {
        return consumer.listTopics().values().stream()
                .flatMap(List::stream)
                .filter(info -> isWanted.test(info.topic()))
                .map(info -> new TopicPartition(info.topic(), info.partition()))
                .toList();
    }

    boolean exists(TopicPartition partition) {
        return partition.partition() < consumer.partitionsFor(partition.topic()).size();
    }

    /** Returns the offset at which the last read ended. */
    long position(TopicPartition partition) {
        return consumer.position(partition);
    }

    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        assignAlso(partitions);
        return consumer.beginningOffsets(partitions);
    }

    /** Returns the last stable offsets, or the high watermarks when reading uncommitted records. */
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        assignAlso(partitions);
        return consumer.endOffsets(partitions);
    }

    /** Returns the first offset of each partition with a timestamp at or after the time; omits those that have none. */
    public Map<TopicPartition, Long> offsetsSince(Collection<TopicPartition> partitions, long timeMs) {
        assignAlso(partitions);
        Map<TopicPartition, Long> offsets = new HashMap<>();
        consumer.offsetsForTimes(partitions.stream().collect(Collectors.toMap(each -> each, _ -> timeMs)))
                .forEach((partition, found) -> {
                    if (found != null) {
                        offsets.put(partition, found.offset());
                    }
                });
        return offsets;
    }

    /** The client logs a warning for each offset of a partition that is not assigned. */
    private void assignAlso(Collection<TopicPartition> partitions) {
        Set<TopicPartition> all = new HashSet<>(consumer.assignment());
        if (all.addAll(partitions)) {
            consumer.assign(all);
        }
    }

    /** Returns the offsets at a distance before the ends, but not before the log start. */
    public Map<TopicPartition, Long> offsetsBefore(Map<TopicPartition, Long> ends, long distance) {
        Map<TopicPartition, Long> from = new HashMap<>(beginningOffsets(ends.keySet()));
        ends.forEach((partition, end) -> from.merge(partition, end - distance, Math::max));
        return from;
    }

    /**
     * Passes the records of the ranges to the reader, and no others.
     *
     * @param from has an offset for each partition of {@code ends}
     */
    public ScanResult scan(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            ScanLimit limit,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        return scan(from, ends, limit, _ -> false, reader);
    }

    /** Like the other {@code scan}, but leaves a partition once {@code isDone} is true, which it asks between polls. */
    public ScanResult scan(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            ScanLimit limit,
            Predicate<TopicPartition> isDone,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        return poll(from, ends, limit, isDone, records -> before(ends, records).forEach(reader));
    }

    /** Like {@code scan}, for a reader that works in batches. A batch may be empty. */
    public <E extends Exception> ScanResult scanBatches(
            Map<TopicPartition, Long> from, Map<TopicPartition, Long> ends, ScanLimit limit, BatchReader<E> reader)
            throws E {
        return this.<E>poll(from, ends, limit, _ -> false, records -> reader.read(before(ends, records)));
    }

    /**
     * Reads at least up to the end offsets; the last poll may return later records.
     *
     * @throws TimeoutException if no record arrives within the timeout before an end is reached
     */
    public void read(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            Duration timeout,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        read(from, ends, timeout, () -> false, reader);
    }

    /** Like the other {@code read}, but ends early once {@code isDone} is true. */
    public void read(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            Duration timeout,
            BooleanSupplier isDone,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        ScanResult result = poll(
                from, ends, ScanLimit.idle(timeout), _ -> isDone.getAsBoolean(), records -> records.forEach(reader));
        if (!result.timedOut().isEmpty()) {
            TopicPartition partition = result.timedOut().iterator().next();
            throw new TimeoutException(
                    "partition %s was not read to its end at offset %s: no record arrived for %s s. A transaction is open, or the broker is down"
                            .formatted(partition, ends.get(partition), timeout.toSeconds()));
        }
    }

    private <E extends Exception> ScanResult poll(
            Map<TopicPartition, Long> from,
            Map<TopicPartition, Long> ends,
            ScanLimit limit,
            Predicate<TopicPartition> isDone,
            BatchReader<E> reader)
            throws E {
        consumer.assign(from.keySet());
        from.forEach(consumer::seek);
        Map<TopicPartition, Long> unread = new HashMap<>();
        Set<TopicPartition> open = new HashSet<>(ends.keySet());
        boolean hasRecords = true;
        while (true) {
            if (updatePositions(unread, open, ends) || hasRecords) {
                limit.onProgress();
            }
            open.removeIf(partition -> !unread.containsKey(partition) || isDone.test(partition));
            if (open.isEmpty() || limit.isExpired()) {
                return new ScanResult(unread, open);
            }
            // New records of a finished partition must not keep a scan alive that is stuck in another.
            consumer.pause(consumer.assignment().stream()
                    .filter(partition -> !open.contains(partition))
                    .toList());
            consumer.resume(consumer.paused().stream().filter(open::contains).toList());
            List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
            consumer.poll(POLL_TIMEOUT).forEach(records::add);
            hasRecords = !records.isEmpty();
            reader.read(records);
        }
    }

    /**
     * Returns whether a position has changed. It also advances past aborted records and markers, which poll does not
     * return.
     */
    private boolean updatePositions(
            Map<TopicPartition, Long> unread, Set<TopicPartition> open, Map<TopicPartition, Long> ends) {
        boolean hasChanged = false;
        for (TopicPartition partition : open) {
            long position = consumer.position(partition);
            Long before = position < ends.getOrDefault(partition, 0L)
                    ? unread.put(partition, position)
                    : unread.remove(partition);
            hasChanged |= before == null || before != position;
        }
        return hasChanged;
    }

    private static List<ConsumerRecord<byte[], byte[]>> before(
            Map<TopicPartition, Long> ends, List<ConsumerRecord<byte[], byte[]>> records) {
        return records.stream()
                .filter(record -> record.offset() < ends.getOrDefault(partitionOf(record), 0L))
                .toList();
    }

    public static TopicPartition partitionOf(ConsumerRecord<?, ?> record) {
        return new TopicPartition(record.topic(), record.partition());
    }

    @Override
    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    public void close() {
        consumer.close(Duration.ofSeconds(1));
    }
}
