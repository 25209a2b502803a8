package io.tailrace.executor.consumer;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides at which offset, and when, a consumer starts to read each assigned partition. Consumer thread only. */
final class StartOffsets {

    private static final Logger LOG = LoggerFactory.getLogger(StartOffsets.class);

    private final TailraceConfig config;
    private final ConsumerSpec spec;
    private final Duration timeout;

    /** The id hash of each topic, as the current consumer first saw it. */
    private final Map<String, String> topicIdHashes = new HashMap<>();

    private final PartitionBarriers barriers;

    StartOffsets(TailraceConfig config, ConsumerSpec spec, Duration timeout) {
        this.config = config;
        this.spec = spec;
        this.timeout = timeout;
        // Not the last stable offsets: committed events of a moved key may follow another router's open transaction.
        this.barriers = new PartitionBarriers(lower -> AdminCalls.highWatermarks(config.kafka(), lower));
    }

    /** Whether a topic was recreated, which invalidates the consumer's positions. */
    boolean isOutdated() {
        return topicIdHashes.entrySet().stream()
                .anyMatch(each ->
                        !each.getValue().equals(spec.topicIdHashes().getOrDefault(each.getKey(), each.getValue())));
    }

    /** Empty if the topic's id is unknown. */
    String topicIdHash(TopicPartition partition) {
        return Objects.requireNonNullElse(
                topicIdHashes.computeIfAbsent(partition.topic(), spec.topicIdHashes()::get), "");
    }

    /** The offsets at which to start in those partitions that may be read now. */
    Map<TopicPartition, OffsetAndMetadata> readableOffsets(KafkaConsumer<?, ?> consumer, Set<TopicPartition> assigned) {
        Set<TopicPartition> partitions = new HashSet<>(assigned);
        partitions.removeIf(partition -> spec.ends().applyAsLong(partition) == 0);
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(partitions, timeout);
        Map<TopicPartition, OffsetAndMetadata> readable = new HashMap<>();
        Set<TopicPartition> invalid = new HashSet<>();
        Set<TopicPartition> added = new HashSet<>();
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata offset = committed.get(partition);
            if (offset == null || SubscriptionOffsets.isFromDeletedTopic(offset, topicIdHash(partition))) {
                invalid.add(partition);
            } else {
                readable.put(partition, offset);
                // A partition with an end is opened by its source.
                if (SubscriptionOffsets.isAdded(offset) && spec.ends().applyAsLong(partition) == Long.MAX_VALUE) {
                    added.add(partition);
                }
            }
        }
        if (!invalid.isEmpty()) {
            repair(consumer, new NoOffsetForPartitionException(invalid));
        }
        if (!added.isEmpty()) {
            consumer.endOffsets(added, timeout).forEach((partition, end) -> {
                if (!barriers.isOpen(partition, end, lower -> consumer.committed(lower, timeout))) {
                    readable.remove(partition);
                }
            });
        }

        return readable;
    }

    /** Moves the client past the deleted records that it does not owe. Returns the new positions. */
    Map<TopicPartition, Long> skipExpired(KafkaConsumer<?, ?> consumer, OffsetOutOfRangeException outOfRange) {
        Map<TopicPartition, Long> positions = outOfRange.offsetOutOfRangePartitions();
        List<TopicPartition> lenient =
                positions.keySet().stream().filter(spec.owesOnlyRetained()).toList();
        Map<TopicPartition, Long> firsts = new HashMap<>(consumer.beginningOffsets(lenient, timeout));
        firsts.entrySet().removeIf(first -> first.getValue() <= positions.getOrDefault(first.getKey(), 0L));
        if (!firsts.isEmpty()) {
            LOG.info(
                    "Kafka's retention has deleted old events before a new subscription read them, so it continues with"
                            + " the oldest that are left: group={} offsets={}",
                    spec.group(),
                    firsts);
            firsts.forEach(consumer::seek);
        }
        return firsts;
    }

    /** Moves the client past deleted transaction markers. Returns the new positions; none if records may be gone. */
    Map<TopicPartition, Long> skipDeletedMarkers(KafkaConsumer<?, ?> consumer, OffsetOutOfRangeException outOfRange) {
        Map<TopicPartition, Long> positions = new HashMap<>(outOfRange.offsetOutOfRangePartitions());
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            if (!new GroupOffsetInitializer(admin, config, spec.group())
                    .withTransactional(true)
                    .areDeletedMarkers(positions)) {
                return Map.of();
            }
        }
        LOG.warn(
                "Kafka's retention deleted unread offsets {}; reading continues after them. They held"
                        + " only transaction markers, unless this executor lagged by the whole retention time",
                positions);
        positions.replaceAll((_, marker) -> marker + 1);
        positions.forEach(consumer::seek);
        return positions;
    }

    /**
     * Commits offsets for new partitions and recreated topics. Rethrows the error if a topic's id is unknown.
     *
     * @throws io.tailrace.contract.StartRefused if an offset is lost, or records were deleted unread
     */
    void repair(KafkaConsumer<?, ?> consumer, InvalidOffsetException invalid) {
        if (invalid.partitions().stream().map(this::topicIdHash).anyMatch(String::isEmpty)) {
            throw invalid;
        }
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            new SubscriptionOffsets(config, spec.group(), admin, offsets -> consumer.commitSync(offsets, timeout))
                    .ensure(
                            invalid.partitions().stream()
                                    .map(TopicPartition::topic)
                                    .distinct()
                                    .toList(),
                            OffsetSpec.earliest());
        }
    }
}
