package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a compacted topic incrementally. Each call continues where the last one ended, and reads as far as {@link
 * CompactedTopicReader} does. Holds no connection between calls. Not thread-safe.
 */
public final class TopicFollower {

    /** Well below the day after which compaction removes a tombstone by default. */
    private static final Duration MAX_IDLE = Duration.ofHours(6);

    private final KafkaConfig kafka;
    private final String topic;
    private final InstantSource clock;
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private Map<TopicPartition, Long> logStarts = Map.of();
    private @Nullable Uuid topicId;
    private Instant validUntil = Instant.MIN;

    public TopicFollower(KafkaConfig kafka, String topic, InstantSource clock) {
        this.kafka = kafka;
        this.topic = topic;
        this.clock = clock;
    }

    /**
     * Passes the new committed records to the reader, including tombstones.
     *
     * @param timeout the maximum wait for the next record
     * @param reset runs before a read from the beginning: at first, after a failure or a long pause, and if the topic
     *     was recreated or truncated
     * @throws UnknownTopicOrPartitionException if the topic is missing
     */
    public void catchUp(Duration timeout, Runnable reset, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        Instant now = clock.instant();
        Map<TopicPartition, Long> ends;
        try (Admin admin = KafkaClients.admin(kafka)) {
            TopicDescription found =
                    AdminCalls.describeExisting(admin, List.of(topic)).get(topic);
            if (found == null) {
                throw new UnknownTopicOrPartitionException("topic " + topic + " is missing");
            }
            List<TopicPartition> partitions = found.partitions().stream()
                    .map(each -> new TopicPartition(topic, each.partition()))
                    .toList();
            Map<TopicPartition, Long> starts = AdminCalls.listOffsets(admin, partitions, OffsetSpec.earliest());
            ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
            if (now.isAfter(validUntil) || !found.topicId().equals(topicId) || isTruncated(starts, ends)) {
                positions.clear();
                reset.run();
            }
            topicId = found.topicId();
            logStarts = starts;
            starts.forEach(positions::putIfAbsent);
        }
        if (!positions.equals(ends)) {
            validUntil = Instant.MIN; // A failed read leaves the reader ahead of the positions.
            try (TopicScanner scan = new TopicScanner(kafka, Map.of())) {
                scan.read(positions, ends, timeout, reader);
                positions.replaceAll((partition, _) -> scan.position(partition));
            }
        }
        validUntil = now.plus(MAX_IDLE);
    }

    private boolean isTruncated(Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends) {
        return !starts.entrySet().containsAll(logStarts.entrySet())
                || positions.entrySet().stream()
                        .anyMatch(each -> each.getValue() > ends.getOrDefault(each.getKey(), 0L));
    }
}
