package io.tailrace.operations.trace;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.PartitionHistory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Finds the committed records of some rows, reading only a limited amount of a Kafka topic for each. While it looks for
 * one row it keeps the others that it passes, so that it need not read a range again. Not thread-safe.
 */
final class TopicSearch implements AutoCloseable {

    /** The limit for each searched range. A record counts 500 bytes more than its value, for its headers. */
    private static final long MAX_BYTES = 16 << 20;

    private static final int TAIL_OFFSETS = 5_000;

    /** An application can give one id to any number of rows. */
    private static final int MAX_KEPT = 2_000;

    private record Kept(ConsumerRecord<byte[], byte[]> record, Headers headers) {}

    private final TailraceConfig config;
    private final Duration timeout;
    private final TopicScanner scanner;
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final List<Kept> kept = new ArrayList<>();

    /** The ranges that were read for the current ids: each start with its end. */
    private final Map<TopicPartition, NavigableMap<Long, Long>> read = new HashMap<>();

    private Set<String> ids = Set.of();
    private @Nullable PartitionHistory history;
    private long keptBytes;
    private boolean wasCut;

    TopicSearch(TailraceConfig config, Duration timeout) {
        this.config = config;
        this.timeout = timeout;
        this.scanner = TopicScanner.forLookups(config.kafka());
    }

    /** Sets the ids of the rows that {@link #find} will be asked for. */
    void lookFor(Set<String> rowIds) {
        ids = Set.copyOf(rowIds);
        keptBytes = 0;
        kept.clear();
        read.clear();
        ends.clear();
    }

    /**
     * Searches the records from a time on, and then the newest ones. An empty result does not prove absence.
     *
     * @param key the record key; if empty, all partitions share the limit
     */
    Optional<ConsumerRecord<byte[], byte[]>> find(
            String topic, Optional<String> key, Instant from, Predicate<Headers> isWanted) {
        Supplier<Optional<ConsumerRecord<byte[], byte[]>>> found = () -> kept.stream()
                .filter(each -> each.record.topic().equals(topic) && isWanted.test(each.headers))
                .map(Kept::record)
                .findFirst();
        wasCut = false;
        BooleanSupplier isFound = () -> found.get().isPresent();
        List<TopicPartition> all = scanner.partitions(topic);
        if (!ends.keySet().containsAll(all)) {
            ends.putAll(scanner.endOffsets(all));
        }
        List<TopicPartition> partitions =
                key.map(text -> partitionsOf(history(), all, text)).orElse(all);
        long maxBytes = MAX_BYTES / partitions.size();
        if (!isFound.getAsBoolean()) {
            scanner.offsetsSince(partitions, Math.max(0, from.toEpochMilli()))
                    .forEach((partition, start) -> read(partition, start, maxBytes, isFound));
        }
        if (!isFound.getAsBoolean()) {
            Map<TopicPartition, Long> tails = new HashMap<>(ends);
            tails.keySet().retainAll(partitions);
            scanner.offsetsBefore(tails, TAIL_OFFSETS / partitions.size())
                    .forEach((partition, start) -> read(partition, start, maxBytes, isFound));
        }
        return found.get();
    }

    /** Whether the last search reached its limit. */
    boolean wasCut() {
        return wasCut;
    }

    /**
     * Returns the partitions that may hold a key's records: each that it has had, and one more if partitions were added
     * by hand, because those are used in some topics and ignored in others.
     */
    static List<TopicPartition> partitionsOf(PartitionHistory history, List<TopicPartition> all, String key) {
        byte[] recordKey = Bytes.utf8(key).array();
        return Stream.concat(
                        history.partitionsOf(recordKey).stream(),
                        Stream.of(KeyPartitions.partitionFor(recordKey, all.size())))
                .filter(partition -> partition < all.size())
                .distinct()
                .map(partition -> new TopicPartition(all.getFirst().topic(), partition))
                .toList();
    }

    private PartitionHistory history() {
        if (history == null) {
            history = PartitionHistory.readIfAllowed(config);
        }
        return history;
    }

    private void read(TopicPartition partition, long wanted, long maxBytes, BooleanSupplier isFound) {
        NavigableMap<Long, Long> ranges = read.computeIfAbsent(partition, _ -> new TreeMap<>());
        long start = ranges.headMap(wanted, true).values().stream().reduce(wanted, Math::max);
        long end = ends.getOrDefault(partition, 0L);
        AtomicLong bytesLeft = new AtomicLong(maxBytes);
        BooleanSupplier isDone = () -> bytesLeft.get() < 0 || isFound.getAsBoolean();
        scanner.read(Map.of(partition, start), Map.of(partition, end), timeout, isDone, record -> {
            bytesLeft.addAndGet(-500L - record.serializedValueSize());
            ranges.put(wanted, record.offset() + 1);
            keep(record);
        });
        wasCut |= bytesLeft.get() < 0;
        if (!isDone.getAsBoolean()) {
            ranges.merge(wanted, end, Math::max);
        }
    }

    private void keep(ConsumerRecord<byte[], byte[]> record) {
        if (kept.size() < MAX_KEPT && ids.contains(header(record, HeaderName.CE_ID))) {
            kept.add(new Kept(
                    keptBytes < MAX_BYTES ? record : withoutValue(record), KafkaHeaders.fromKafka(record.headers())));
            keptBytes += record.serializedValueSize();
        }
    }

    /** Reads one header without decoding the others; empty if it is missing. */
    static String header(ConsumerRecord<?, ?> record, HeaderName name) {
        Header header = record.headers().lastHeader(name.key());
        return header == null || header.value() == null ? "" : new String(header.value(), StandardCharsets.UTF_8);
    }

    private static ConsumerRecord<byte[], byte[]> withoutValue(ConsumerRecord<byte[], byte[]> record) {
        return new ConsumerRecord<>(
                record.topic(),
                record.partition(),
                record.offset(),
                record.timestamp(),
                record.timestampType(),
                record.serializedKeySize(),
                0,
                record.key(),
                null,
                record.headers(),
                record.leaderEpoch());
    }

    @Override
    public void close() {
        scanner.close();
    }
}
