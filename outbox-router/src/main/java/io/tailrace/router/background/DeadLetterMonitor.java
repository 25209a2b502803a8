package io.tailrace.router.background;

import io.tailrace.broker.client.BackgroundTasks;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.destination.ChannelStates;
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
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Consumes the dead letter topics in the background to keep the dead letter metrics current.
 *
 * <p>It needs its own consumer, because the topology does not read these topics and operators also write to them. Only
 * the row id, reason and time of each dead letter are kept. Every router instance counts all partitions.
 */
public final class DeadLetterMonitor implements AutoCloseable {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** Limits memory use when the dead letters are large. */
    private static final int FETCH_BYTES = 1 << 20;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** @param id changes when the topic is recreated */
    record FollowedTopic(String id, DeadLetterMetrics gauges) {}

    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Supplier<Map<String, FollowedTopic>> topics;
    private final Map<String, FollowedTopic> followed = new HashMap<>();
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
        Map<String, Object> settings = ClientSettings.consumer(kafka);

        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        this.consumer = KafkaClients.consumer(settings);
        this.topics = topics;
        this.task = BackgroundTasks.start("dead letter metrics", Duration.ZERO, POLL_INTERVAL, this::pollToEnd);
    }

    @Override
    public void close() {
        // Stop the task first, because the consumer is not thread-safe.
        task.close();
        consumer.close(CloseOptions.timeout(Duration.ofSeconds(1)));
    }

    private void pollToEnd() {
        Map<String, FollowedTopic> current = topics.get();
        if (!current.equals(followed)) {
            follow(current);
        }
        Map<TopicPartition, Long> ends;
        try {
            ends = consumer.endOffsets(consumer.assignment(), CALL_TIMEOUT);
        } catch (TimeoutException e) {
            // A topic was just deleted, or Kafka is down. The router reports both.
            return;
        }
        while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
            if (!current.equals(topics.get())) {
                return;
            }
            try {
                consumer.poll(POLL_TIMEOUT).forEach(this::count);
            } catch (OffsetOutOfRangeException e) {
                consumer.seekToBeginning(e.partitions());
            }
        }
        followed.values().forEach(topic -> topic.gauges().markCaughtUp());
    }

    /** Reads new and recreated topics from their beginning. One whose partitions are not visible yet is left out. */
    private void follow(Map<String, FollowedTopic> current) {
        Set<TopicPartition> partitions = new HashSet<>(consumer.assignment());
        for (String topic : List.copyOf(followed.keySet())) {
            if (!Objects.equals(followed.get(topic), current.get(topic))) {
                Objects.requireNonNull(followed.remove(topic)).gauges().clear();
                partitions.removeIf(partition -> partition.topic().equals(topic));
            }
        }
        consumer.assign(partitions);
        current.forEach((name, topic) -> {
            List<TopicPartition> added = followed.containsKey(name)
                    ? List.of()
                    : consumer.partitionsFor(name).stream()
                            .map(info -> new TopicPartition(name, info.partition()))
                            .toList();
            if (!added.isEmpty()) {
                partitions.addAll(added);
                consumer.assign(partitions);
                consumer.seekToBeginning(added);
                followed.put(name, topic);
            }
        });
    }

    private void count(ConsumerRecord<byte[], byte[]> record) {
        FollowedTopic topic = followed.get(record.topic());
        if (topic == null || record.key() == null) {
            return;
        }
        DeadLetterMetrics gauges = topic.gauges();
        Bytes rowId = Bytes.of(record.key());
        if (record.value() == null) {
            gauges.onTombstone(rowId);
        } else {
            gauges.onDeadLetter(
                    rowId, KafkaHeaders.fromKafka(record.headers()).reason().orElse(null), record.timestamp());
        }
    }
}
