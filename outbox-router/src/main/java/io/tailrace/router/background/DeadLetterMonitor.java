package io.tailrace.router.background;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.KafkaTimeouts;
import io.tailrace.kafka.read.ConsumerPositions;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.router.destination.ChannelStates;
import io.tailrace.router.metrics.DeadLetterCounter;
import io.tailrace.router.metrics.DeadLetterMetrics;
import io.tailrace.router.metrics.RouterMetrics;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes the dead letter topics in the background to keep the dead letter metrics current.
 *
 * <p>It needs its own consumer, because the topology does not read these topics and operators also write to them. Only
 * hashes, the reason and the time of each dead letter are kept. Every router instance counts all partitions.
 */
public final class DeadLetterMonitor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterMonitor.class);

    /** A new record ends the wait at once, so a long one only saves requests. */
    private static final Duration FETCH_WAIT = Duration.ofSeconds(5);

    /** How soon a new or recreated topic is noticed. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Limits memory use when the dead letters are large. */
    private static final int FETCH_BYTES = 1 << 20;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** @param id changes when the topic is recreated */
    record FollowedTopic(String id, DeadLetterMetrics gauges) {}

    private final KafkaConfig kafka;
    private final Supplier<Map<String, FollowedTopic>> topics;
    private final Map<String, FollowedTopic> followed = new HashMap<>();
    private final Map<String, DeadLetterCounter> counters = new HashMap<>();

    /** The next offset to count in each partition of the followed topics. */
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    /** The ends that must be reached before the gauges are complete. */
    private final Map<TopicPartition, Long> firstEnds = new HashMap<>();

    /** Marking can scan all letters, so it does not follow each poll. */
    private Deadline nextMark = Deadline.after(Duration.ZERO);

    /** Assigned to all followed partitions; null until the next round opens one. */
    private @Nullable KafkaConsumer<byte[], byte[]> consumer;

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
        this.kafka = kafka;
        this.topics = topics;
        this.task = BackgroundLoop.paced(
                        "tailrace-dead-letter-metrics",
                        POLL_INTERVAL,
                        this::poll,
                        e -> LOG.warn("Counting the dead letters failed and is retried{}", KafkaErrors.advice(e), e))
                .whenEnded(this::disconnect)
                .start();
    }

    @Override
    public void close() {
        task.close();
    }

    /** Returns the pause before the next round. */
    private Duration poll() {
        Map<String, FollowedTopic> current = topics.get();
        try {
            if (consumer == null || !current.equals(followed)) {
                consumer = follow(current);
            }
            if (positions.isEmpty()) {
                return POLL_INTERVAL;
            }
            // Empty topics are complete before the first poll.
            markIfCaughtUp();
            consumer.poll(POLL_INTERVAL).forEach(this::count);
            // They also advance past markers and aborted records.
            positions.putAll(ConsumerPositions.known(consumer));
            markIfCaughtUp();
            return Duration.ZERO;
        } catch (OffsetOutOfRangeException truncated) {
            // Such a topic has lost records that were counted. The next round reads it anew.
            truncated.partitions().stream()
                    .map(TopicPartition::topic)
                    .distinct()
                    .forEach(this::forget);
        } catch (TimeoutException | UnknownTopicOrPartitionException _) {
            // A topic is not visible yet or was just deleted, or Kafka is down. The router reports both.
        }
        return POLL_INTERVAL;
    }

    private void markIfCaughtUp() {
        firstEnds.entrySet().removeIf(end -> end.getValue() <= positions.getOrDefault(end.getKey(), 0L));
        if (firstEnds.isEmpty() && nextMark.isExpired()) {
            nextMark = Deadline.after(POLL_INTERVAL);
            followed.values().forEach(topic -> topic.gauges().markCaughtUp());
        }
    }

    /**
     * Reads new and recreated topics from their beginning. Takes a new consumer, because
     * each request of the old one would wait behind its pending fetch.
     */
    private KafkaConsumer<byte[], byte[]> follow(Map<String, FollowedTopic> current) {
        disconnect();
        for (String topic : List.copyOf(followed.keySet())) {
            if (!Objects.equals(followed.get(topic), current.get(topic))) {
                forget(topic);
            }
        }
        Set<String> added = new HashSet<>(current.keySet());
        added.removeAll(followed.keySet());
        try (Admin admin = KafkaClients.admin(ClientSettings.withShortTimeouts(kafka, CALL_TIMEOUT))) {
            List<TopicPartition> partitions = AdminCalls.listPartitions(admin, added);
            Map<TopicPartition, Long> starts = AdminCalls.listOffsets(admin, partitions, OffsetSpec.earliest());
            firstEnds.putAll(
                    AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED));
            positions.putAll(starts);
        }
        added.forEach(name -> counters.put(
                name,
                new DeadLetterCounter(Objects.requireNonNull(current.get(name)).gauges())));
        followed.putAll(current);
        nextMark = Deadline.after(Duration.ZERO);
        KafkaConsumer<byte[], byte[]> opened = KafkaClients.consumer(settings());
        opened.assign(positions.keySet());
        positions.forEach(opened::seek);
        return opened;
    }

    private Map<String, Object> settings() {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        long requestMillis = KafkaTimeouts.writeRequestMillis(kafka);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, (int) Math.min(FETCH_WAIT.toMillis(), requestMillis / 2));
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        return settings;
    }

    @SuppressWarnings({"deprecation", "removal"}) // The replacement does not run on another thread.
    private void disconnect() {
        KafkaConsumer<byte[], byte[]> old = consumer;
        consumer = null;
        if (old != null) {
            old.close(Duration.ZERO);
        }
    }

    private void forget(String topic) {
        Objects.requireNonNull(followed.remove(topic)).gauges().clear();
        counters.remove(topic);
        firstEnds.keySet().removeIf(partition -> partition.topic().equals(topic));
        positions.keySet().removeIf(partition -> partition.topic().equals(topic));
    }

    private void count(ConsumerRecord<byte[], byte[]> record) {
        // A new consumer must not count this record again.
        positions.put(TopicScanner.partitionOf(record), record.offset() + 1);
        Objects.requireNonNull(counters.get(record.topic())).add(record);
    }
}
