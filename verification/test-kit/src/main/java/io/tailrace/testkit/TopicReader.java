package io.tailrace.testkit;

import io.tailrace.localservers.harness.TopicScan;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Reads topics from the beginning for test assertions, with a plain consumer that shares no code with the product.
 * It leaves out the engine's marks, which depend on timing. Immutable; each read uses a new consumer without a group.
 */
public final class TopicReader {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    private final String bootstrapServers;
    private final IsolationLevel isolation;
    private final boolean showsMarks;

    private TopicReader(String bootstrapServers, IsolationLevel isolation, boolean showsMarks) {
        this.showsMarks = showsMarks;
        this.bootstrapServers = bootstrapServers;
        this.isolation = isolation;
    }

    /** Returns a reader of committed records. */
    public static TopicReader on(String bootstrapServers) {
        return new TopicReader(bootstrapServers, IsolationLevel.READ_COMMITTED, false);
    }

    /** Returns a reader that also sees open and aborted transactions. */
    public TopicReader uncommitted() {
        return new TopicReader(bootstrapServers, IsolationLevel.READ_UNCOMMITTED, showsMarks);
    }

    public TopicReader withMarks() {
        return new TopicReader(bootstrapServers, isolation, true);
    }

    /**
     * Returns all records up to the current end offsets, sorted by topic, partition and offset. With {@code
     * read_committed} it waits for open transactions. A commit returns before its markers are written, so stopping at
     * the last stable offset could miss committed records.
     *
     * @throws IllegalStateException if a topic does not exist, or the end is not reached within 60 s
     */
    public List<ConsumerRecord<byte[], byte[]>> read(String... topics) {
        Map<TopicPartition, Long> ends;
        try (TopicScan all = uncommitted().scan(topics)) {
            ends = all.endOffsets(all.assignment());
        }
        List<ConsumerRecord<byte[], byte[]>> read = new ArrayList<>();
        try (TopicScan scan = scan(topics)) {
            scan.readTo(ends, READ_TIMEOUT, shown(read::add));
        }
        read.removeIf(
                each -> each.offset() >= ends.getOrDefault(new TopicPartition(each.topic(), each.partition()), 0L));
        return sorted(read);
    }

    /**
     * Waits for at least {@code count} records and returns all records read.
     *
     * @param timeout counts from the latest record, because a busy machine takes any time for many records
     */
    public List<ConsumerRecord<byte[], byte[]>> awaitCount(int count, Duration timeout, String... topics) {
        return await("at least " + count + " records", read -> read.size() >= count, timeout, true, topics);
    }

    /**
     * Waits for {@code expected} records or for the timeout, and returns how many the topic then has. Keeps no record,
     * so the topic may be larger than the heap.
     */
    public int countAfter(int expected, Duration timeout, String topic) {
        AtomicInteger read = new AtomicInteger();
        try (TopicScan scan = scan(topic)) {
            scan.readUntil(() -> read.get() >= expected, timeout, shown(_ -> read.incrementAndGet()));
            scan.readToEnd(READ_TIMEOUT, shown(_ -> read.incrementAndGet()));
        }
        return read.get();
    }

    /**
     * Waits until the records read satisfy the condition, and returns them.
     *
     * @throws AssertionError after the timeout
     */
    public List<ConsumerRecord<byte[], byte[]>> await(
            String description,
            Predicate<List<ConsumerRecord<byte[], byte[]>>> condition,
            Duration timeout,
            String... topics) {
        return await(description, condition, timeout, false, topics);
    }

    private List<ConsumerRecord<byte[], byte[]>> await(
            String description,
            Predicate<List<ConsumerRecord<byte[], byte[]>>> condition,
            Duration timeout,
            boolean restartsAtEachRecord,
            String[] topics) {
        List<ConsumerRecord<byte[], byte[]>> read = new ArrayList<>();
        long deadline = System.nanoTime() + timeout.toNanos();
        try (TopicScan scan = scan(topics)) {
            while (!condition.test(read)) {
                if (System.nanoTime() > deadline) {
                    throw new AssertionError(String.format(
                            Locale.ROOT,
                            "Expected %s in %s within %d ms; read %d records",
                            description,
                            String.join(", ", topics),
                            TimeUnit.NANOSECONDS.toMillis(timeout.toNanos()),
                            read.size()));
                }
                int before = read.size();
                scan.poll().forEach(shown(read::add));
                if (restartsAtEachRecord && read.size() > before) {
                    deadline = System.nanoTime() + timeout.toNanos();
                }
            }
        }
        return sorted(read);
    }

    /** Returns the last value of a header as text, or null. */
    public static @Nullable String header(ConsumerRecord<?, ?> record, String name) {
        Header header = record.headers().lastHeader(name);
        return header == null || header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8);
    }

    /** All headers as text, the last one of each name. */
    public static Map<String, @Nullable String> headers(ConsumerRecord<?, ?> record) {
        Map<String, @Nullable String> all = new HashMap<>();
        record.headers()
                .forEach(header -> all.put(
                        header.key(),
                        header.value() == null ? null : new String(header.value(), StandardCharsets.UTF_8)));
        return all;
    }

    /** A key or value as text, or null. */
    public static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }

    private Consumer<ConsumerRecord<byte[], byte[]>> shown(Consumer<ConsumerRecord<byte[], byte[]>> visitor) {
        return record -> {
            if (showsMarks || !"tailrace.mark".equals(header(record, "ce_type"))) {
                visitor.accept(record);
            }
        };
    }

    private TopicScan scan(String... topics) {
        Map<String, String> settings = Map.of(
                ConsumerConfig.ISOLATION_LEVEL_CONFIG, isolation.toString(),
                ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest",
                ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "50");
        return new TopicScan(bootstrapServers, List.of(topics), settings);
    }

    private static List<ConsumerRecord<byte[], byte[]>> sorted(List<ConsumerRecord<byte[], byte[]>> read) {
        return read.stream()
                .sorted(Comparator.<ConsumerRecord<byte[], byte[]>, String>comparing(ConsumerRecord::topic)
                        .thenComparingInt(ConsumerRecord::partition)
                        .thenComparingLong(ConsumerRecord::offset))
                .toList();
    }
}
