package io.tailrace.localservers.harness;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** A consumer without a group that reads committed records from the beginning of some topics. Not thread-safe. */
public final class TopicScan extends KafkaConsumer<byte[], byte[]> {

    public TopicScan(String bootstrapServers, List<String> topics) {
        this(bootstrapServers, topics, Map.of());
    }

    /**
     * @param overrides consumer settings that replace the defaults
     * @throws IllegalStateException if a topic does not exist
     */
    public TopicScan(String bootstrapServers, List<String> topics, Map<String, ?> overrides) {
        super(settings(bootstrapServers, overrides), new ByteArrayDeserializer(), new ByteArrayDeserializer());
        try {
            assign(topics.stream().flatMap(this::partitions).toList());
            seekToBeginning(assignment());
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private static Map<String, Object> settings(String bootstrapServers, Map<String, ?> overrides) {
        Map<String, Object> settings = new HashMap<>();
        settings.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
        settings.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 10_000);
        // Registering its metrics costs a consumer more than a short scan does.
        settings.put(ConsumerConfig.METRIC_REPORTER_CLASSES_CONFIG, "");
        settings.put(ConsumerConfig.ENABLE_METRICS_PUSH_CONFIG, false);
        settings.putAll(overrides);
        return settings;
    }

    private Stream<TopicPartition> partitions(String topic) {
        var found = partitionsFor(topic);
        if (found.isEmpty()) {
            throw new IllegalStateException("There is no topic " + topic);
        }
        return found.stream().map(info -> new TopicPartition(topic, info.partition()));
    }

    public ConsumerRecords<byte[], byte[]> poll() {
        return poll(Duration.ofMillis(50));
    }

    /** Reads until the condition holds. Returns silently after the timeout, so that the caller can say what is missing. */
    public void readUntil(BooleanSupplier done, Duration timeout, Consumer<ConsumerRecord<byte[], byte[]>> action) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!done.getAsBoolean() && System.nanoTime() - deadline < 0) {
            poll().forEach(action);
        }
    }

    /** Reads at least up to the current last stable offsets. */
    public void readToEnd(Duration timeout, Consumer<ConsumerRecord<byte[], byte[]>> action) {
        readTo(endOffsets(assignment()), timeout, action);
    }

    /** @throws IllegalStateException if the offsets are not reached in time */
    public void readTo(
            Map<TopicPartition, Long> ends, Duration timeout, Consumer<ConsumerRecord<byte[], byte[]>> action) {
        long deadline = System.nanoTime() + timeout.toNanos();
        // A position, unlike a record, also passes transaction markers and compacted gaps.
        while (ends.entrySet().stream().anyMatch(end -> position(end.getKey()) < end.getValue())) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("Reading from Kafka did not reach the end offsets " + ends + " within "
                        + timeout.toSeconds() + " s");
            }
            poll().forEach(action);
        }
    }
}
