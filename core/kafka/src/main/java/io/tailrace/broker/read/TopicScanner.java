package io.tailrace.broker.read;

import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;

/**
 * Reads offset ranges of Kafka topics without a consumer group. Skips offsets that retention deletes meanwhile. Not
 * thread-safe.
 */
public final class TopicScanner implements AutoCloseable {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    /** G1 treats a buffer of 512 KiB as humongous, and then marks the whole heap if that is well filled. */
    private static final int LOOKUP_FETCH_BYTES = 256 << 10;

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

    public static TopicScanner uncommitted(KafkaConfig kafka) {
        return new TopicScanner(kafka, Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted"));
    }

    /** @throws UnknownTopicOrPartitionException if the topic is missing */
    public List<TopicPartition> partitions(String topic) {
        List<PartitionInfo> found = consumer.partitionsFor(topic);
        if (found.isEmpty()) {
            throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
        }
        return found.stream()
                .map(info -> new TopicPartition(topic, info.partition()))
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
        consumer.assign(from.keySet());
        from.forEach(consumer::seek);
        Timer timer = Time.SYSTEM.timer(timeout);
        ends.forEach((partition, end) -> {
            // The position also advances past aborted records and markers, which poll does not return.
            while (!isDone.getAsBoolean() && consumer.position(partition) < end) {
                timer.update();
                if (timer.isExpired()) {
                    throw new TimeoutException(
                            "partition %s was not read to its end at offset %s: no record arrived for %s s. A transaction is open, or the broker is down"
                                    .formatted(partition, end, timeout.toSeconds()));
                }
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
                records.forEach(reader);
                if (!records.isEmpty()) {
                    timer.updateAndReset(timeout.toMillis());
                }
            }
        });
    }

    @Override
    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    public void close() {
        consumer.close(Duration.ofSeconds(1));
    }
}
