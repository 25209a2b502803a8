package io.tailrace.system;

import static org.awaitility.Awaitility.await;

import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the committed records of some topics in a background thread, from their beginning. Also finds topics that
 * are created later. Thread-safe.
 */
final class TopicCollector implements AutoCloseable {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final Stack stack;
    private final Predicate<String> topicFilter;
    // Guarded by itself.
    private final List<CollectedRecord> records = new ArrayList<>();
    private final Thread thread = new Thread(this::run, "witness");
    private volatile boolean closed;
    private volatile @Nullable RuntimeException failure;

    private TopicCollector(Stack stack, Predicate<String> topicFilter) {
        this.stack = stack;
        this.topicFilter = topicFilter;
        thread.setDaemon(true);
        thread.start();
    }

    static TopicCollector of(Stack stack, String... topics) {
        return new TopicCollector(stack, Set.of(topics)::contains);
    }

    /** A consumed record with key, value and headers as text. */
    record CollectedRecord(
            String topic,
            int partition,
            long offset,
            @Nullable String key,
            @Nullable String value,
            Map<String, String> headers) {

        String id() {
            return headers.getOrDefault("ce_id", "");
        }

        String header(String name) {
            return headers.getOrDefault(name, "");
        }

        /** Returns the row's epoch and raw-topic offset, packed into one comparable number. */
        long seq() {
            String seq = header("tailrace-seq");
            int colon = seq.indexOf(':');
            return (Long.parseLong(seq.substring(0, colon)) << 48) + Long.parseLong(seq.substring(colon + 1));
        }

        boolean isLate() {
            return headers.containsKey("tailrace-late");
        }
    }

    /** Returns all records so far. Those of one partition are in offset order. */
    List<CollectedRecord> records() {
        RuntimeException e = failure;
        if (e != null) {
            throw new IllegalStateException("The background consumer failed", e);
        }
        synchronized (records) {
            return List.copyOf(records);
        }
    }

    int count() {
        synchronized (records) {
            return records.size();
        }
    }

    /** Returns the records with this key. */
    List<CollectedRecord> of(String key) {
        return records().stream().filter(each -> key.equals(each.key())).toList();
    }

    /** Waits until each of these rows has arrived at least once. */
    void awaitRows(Collection<UUID> ids) {
        Set<String> missing = ids.stream().map(UUID::toString).collect(Collectors.toCollection(HashSet::new));
        await("all of " + ids.size() + " rows")
                .pollInterval(POLL_INTERVAL)
                .atMost(TIMEOUT)
                .until(() -> {
                    records().forEach(each -> missing.remove(each.id()));
                    return missing.isEmpty();
                });
    }

    void awaitCount(int count) {
        await(count + " records").pollInterval(POLL_INTERVAL).atMost(TIMEOUT).until(() -> count() >= count);
    }

    CollectedRecord awaitRecord(String description, Predicate<CollectedRecord> condition) {
        await(description)
                .pollInterval(POLL_INTERVAL)
                .atMost(TIMEOUT)
                .until(() -> records().stream().anyMatch(condition));
        return records().stream().filter(condition).findFirst().orElseThrow();
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join(10_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Map.of(
                        ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, stack.bootstrapServers(),
                        ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed",
                        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest",
                        ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false",
                        ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, "false",
                        ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "50",
                        ConsumerConfig.MAX_POLL_RECORDS_CONFIG, "10000"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            while (!closed) {
                assignPartitions(consumer);
                for (int polls = 0; polls < 5 && !closed; polls++) {
                    poll(consumer);
                }
            }
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    private void assignPartitions(KafkaConsumer<?, ?> consumer) {
        Set<TopicPartition> found = new HashSet<>();
        try {
            consumer.listTopics(Duration.ofSeconds(5)).forEach((topic, partitions) -> {
                if (topicFilter.test(topic)) {
                    partitions.forEach(info -> found.add(new TopicPartition(topic, info.partition())));
                }
            });
        } catch (TimeoutException e) {
            return; // Some tests stop the broker.
        }
        if (!found.equals(consumer.assignment())) {
            // The consumer keeps its positions in partitions that stay assigned.
            consumer.assign(found);
        }
    }

    private void poll(KafkaConsumer<byte[], byte[]> consumer) {
        if (consumer.assignment().isEmpty()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos()); // No topic exists yet.
            return;
        }
        List<CollectedRecord> batch = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> each : consumer.poll(POLL_INTERVAL)) {
            Map<String, String> headers = new HashMap<>();
            each.headers().forEach(header -> headers.put(header.key(), String.valueOf(text(header.value()))));
            batch.add(new CollectedRecord(
                    each.topic(), each.partition(), each.offset(), text(each.key()), text(each.value()), headers));
        }
        synchronized (records) {
            records.addAll(batch);
        }
    }

    private static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }
}
