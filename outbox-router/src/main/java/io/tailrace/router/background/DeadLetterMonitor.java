package io.tailrace.router.background;

import io.tailrace.broker.client.BackgroundTasks;
import io.tailrace.broker.read.ScanLimit;
import io.tailrace.broker.read.ScanResult;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.router.destination.ChannelStates;
import io.tailrace.router.metrics.DeadLetterCounter;
import io.tailrace.router.metrics.DeadLetterMetrics;
import io.tailrace.router.metrics.RouterMetrics;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Consumes the dead letter topics in the background to keep the dead letter metrics current.
 *
 * <p>It needs its own consumer, because the topology does not read these topics and operators also write to them. Only
 * hashes, the reason and the time of each dead letter are kept. Every router instance counts all partitions.
 */
public final class DeadLetterMonitor implements AutoCloseable {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Limits memory use when the dead letters are large. */
    private static final int FETCH_BYTES = 1 << 20;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** @param id changes when the topic is recreated */
    record FollowedTopic(String id, DeadLetterMetrics gauges) {}

    private final TopicScanner scanner;
    private final Supplier<Map<String, FollowedTopic>> topics;
    private final Map<String, FollowedTopic> followed = new HashMap<>();
    private final Map<String, DeadLetterCounter> counters = new HashMap<>();

    /** The next offset to count in each partition of the followed topics. */
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    /** Whether the last scan was complete, and the same topics are still followed. */
    private boolean isCaughtUp;

    private final BackgroundLoop task;

    /** Starts following the dead letter topics of all channels, including subscriptions that appear later. */
    public static DeadLetterMonitor of(TailraceConfig config, ChannelStates channels, RouterMetrics metrics) {
        return new DeadLetterMonitor(config.kafka(), () -> {
            Map<String, FollowedTopic> existing = new HashMap<>();
            for (String channel : channels.channels()) {
                String topic = config.topicNames().deadLetters(channel);
                String id = channels.snapshot().topicIds().get(topic);
                if (id != null) {
                    existing.put(topic, new FollowedTopic(id, metrics.deadLetters(channel)));
                }
            }
            return existing;
        });
    }

    /**
     * Starts the background task.
     *
     * @param topics returns the topics that exist now, by name
     */
    DeadLetterMonitor(KafkaConfig kafka, Supplier<Map<String, FollowedTopic>> topics) {
        this.scanner = new TopicScanner(
                kafka,
                Map.of(
                        ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES,
                        ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES,
                        ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, Math.toIntExact(CALL_TIMEOUT.toMillis())));
        this.topics = topics;
        this.task = BackgroundTasks.start("dead letter metrics", Duration.ZERO, POLL_INTERVAL, this::pollToEnd);
    }

    @Override
    public void close() {
        // Stop the task first, because the scanner is not thread-safe.
        task.close();
        scanner.close();
    }

    private void pollToEnd() {
        Map<String, FollowedTopic> current = topics.get();
        try {
            if (!current.equals(followed)) {
                follow(current);
            }
            Map<TopicPartition, Long> ends = scanner.endOffsets(positions.keySet());
            // An idle round must not scan, because the client logs each seek at level INFO.
            if (forgetTruncated(ends) || (isCaughtUp && ends.equals(positions))) {
                return;
            }
            isCaughtUp = false;
            ScanResult result = scanner.scan(
                    Map.copyOf(positions),
                    ends,
                    ScanLimit.idle(CALL_TIMEOUT),
                    any -> !current.equals(topics.get()),
                    this::count);
            positions.putAll(ends);
            positions.putAll(result.stoppedAt());
            isCaughtUp = result.isComplete();
            if (isCaughtUp) {
                followed.values().forEach(topic -> topic.gauges().markCaughtUp());
            }
        } catch (TimeoutException ignored) {
            // A topic was just deleted, or Kafka is down. The router reports both.
        }
    }

    /** Reads new and recreated topics from their beginning. One whose partitions are not visible yet is left out. */
    private void follow(Map<String, FollowedTopic> current) {
        for (String topic : List.copyOf(followed.keySet())) {
            if (!Objects.equals(followed.get(topic), current.get(topic))) {
                forget(topic);
            }
        }
        current.forEach((name, topic) -> {
            List<TopicPartition> added = followed.containsKey(name) ? List.of() : scanner.partitionsIfAny(name);
            if (!added.isEmpty()) {
                positions.putAll(scanner.beginningOffsets(added));
                isCaughtUp = false;
                followed.put(name, topic);
                counters.put(name, new DeadLetterCounter(topic.gauges()));
            }
        });
    }

    /** A topic that ends before a position has lost records that were counted. The next round reads it anew. */
    private boolean forgetTruncated(Map<TopicPartition, Long> ends) {
        Set<String> truncated = ends.entrySet().stream()
                .filter(end -> end.getValue() < positions.getOrDefault(end.getKey(), 0L))
                .map(end -> end.getKey().topic())
                .collect(Collectors.toSet());
        truncated.forEach(this::forget);
        return !truncated.isEmpty();
    }

    private void forget(String topic) {
        Objects.requireNonNull(followed.remove(topic)).gauges().clear();
        isCaughtUp = false;
        counters.remove(topic);
        positions.keySet().removeIf(partition -> partition.topic().equals(topic));
    }

    private void count(ConsumerRecord<byte[], byte[]> record) {
        // If the scan fails later, the next one must not count this record again.
        positions.put(TopicScanner.partitionOf(record), record.offset() + 1);
        Objects.requireNonNull(counters.get(record.topic())).add(record);
    }
}
