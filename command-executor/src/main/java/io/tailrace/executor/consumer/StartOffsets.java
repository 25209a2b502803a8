package io.tailrace.executor.consumer;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.offsets.GroupOffsetInitializer;
import io.tailrace.broker.offsets.OffsetMetadata;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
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

    /** The {@linkplain PatternHandover tag} of each routed partition, from the last time that it was assigned. */
    private final Map<TopicPartition, String> patternTags = new HashMap<>();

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

    /** What follows the progress in the metadata of a commit. */
    String metadataSuffix(TopicPartition partition) {
        return patternTags.getOrDefault(partition, "") + topicIdHash(partition);
    }

    /** The offsets at which to start in those partitions that may be read now. */
    Map<TopicPartition, OffsetAndMetadata> readableOffsets(
            KafkaConsumer<?, ?> consumer, Set<TopicPartition> partitions) {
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
                if (offset.metadata().equals(SubscriptionOffsets.ADDED)) {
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

        PatternHandover.Patterns patterns = spec.patterns();
        if (patterns != null) {
            readable.replaceAll((partition, offset) ->
                    isRouted(partition) ? takeOver(consumer, patterns, partition, offset) : offset);
        }
        return readable;
    }

    /** False for the redelivery topic, whose records no pattern filters. */
    private boolean isRouted(TopicPartition partition) {
        return !config.topicNames().isReserved(partition.topic(), config.subscriptionNames());
    }

    /** Goes back to the events that executors with narrower patterns have skipped. */
    private OffsetAndMetadata takeOver(
            KafkaConsumer<?, ?> consumer,
            PatternHandover.Patterns patterns,
            TopicPartition partition,
            OffsetAndMetadata committed) {
        PatternHandover handover = PatternHandover.of(patterns, committed.offset(), committed.metadata());
        patternTags.put(partition, handover.tag());
        if (handover.hasExpired()) {
            LOG.warn(
                    "A pattern of this subscription had no executor for longer than the inbox's retention, so it counts as"
                            + " newly added. To handle its recent events, run tailrace reconcile --since: group={} partition={}",
                    spec.group(),
                    partition);
        }
        if (!handover.goesBack()) {
            return committed;
        }
        long skippedFrom = Math.min(
                handover.offset(),
                handover.since()
                        .map(since -> offsetAt(consumer, partition, since))
                        .orElse(Long.MAX_VALUE));
        // Older events would be handled twice. This also keeps the offset within the topic's retention.
        long start = Math.max(skippedFrom, offsetAt(consumer, partition, patterns.oldestDeduplicated()));
        OffsetMetadata progress = OffsetMetadata.parse(committed.offset(), committed.metadata());
        if (start >= progress.knownUpTo()) {
            return committed;
        }
        start = Math.min(start, committed.offset());
        LOG.info(
                "Executors with other patterns have read a partition; it is read again for the events that they skipped:"
                        + " group={} partition={} offset={}",
                spec.group(),
                partition,
                start);
        return new OffsetAndMetadata(
                start, OffsetMetadata.offsetOnly(start).owned(progress.owned()).encode(0));
    }

    /** The first offset at or after a time; {@link Long#MAX_VALUE} if there is none. */
    private long offsetAt(KafkaConsumer<?, ?> consumer, TopicPartition partition, Instant time) {
        OffsetAndTimestamp found = consumer.offsetsForTimes(Map.of(partition, time.toEpochMilli()), timeout)
                .get(partition);
        return found == null ? Long.MAX_VALUE : found.offset();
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
        positions.replaceAll((partition, marker) -> marker + 1);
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
