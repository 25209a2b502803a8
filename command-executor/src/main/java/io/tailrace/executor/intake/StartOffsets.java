package io.tailrace.executor.intake;

import io.tailrace.broker.Clients;
import io.tailrace.broker.OffsetCheckpoint;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides where and when one client starts to read its partitions. For the intake's thread.
 *
 * <p>Keys move to an added partition. It therefore waits for its first record, and then until the group has processed what the lower
 * partitions held at that time.
 */
final class StartOffsets {

    private final TailraceConfig config;
    private final Feed feed;
    private final Duration timeout;
    private final OffsetCheckpoint checkpoint;

    /** By routed topic, as the current client first saw them. */
    private final Map<String, String> tags = new HashMap<>();

    /** By added partition: the offsets that the group must reach first. */
    private final Map<TopicPartition, Map<TopicPartition, Long>> barriers = new HashMap<>();

    StartOffsets(TailraceConfig config, Feed feed, Duration timeout) {
        this.config = config;
        this.feed = feed;
        this.timeout = timeout;
        this.checkpoint = new OffsetCheckpoint(config, feed.group());
    }

    /** Forgets the topics of the previous client. */
    void reset() {
        tags.clear();
        barriers.clear();
    }

    /** Whether a topic was created again, so that the client's positions are invalid. */
    boolean isOutdated() {
        return tags.entrySet().stream()
                .anyMatch(each -> !each.getValue().equals(feed.tags().getOrDefault(each.getKey(), each.getValue())));
    }

    /** Empty for Tailrace's own topics. */
    String tag(TopicPartition partition) {
        return Objects.requireNonNullElse(tags.computeIfAbsent(partition.topic(), feed.tags()::get), "");
    }

    /** The committed offsets of those partitions that may be read now. */
    Map<TopicPartition, OffsetAndMetadata> readable(KafkaConsumer<?, ?> consumer, Set<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(partitions, timeout);
        Map<TopicPartition, OffsetAndMetadata> readable = new HashMap<>();
        Set<TopicPartition> invalid = new HashSet<>();
        Set<TopicPartition> added = new HashSet<>();
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata offset = committed.get(partition);
            if (offset == null || RoutedOffsets.isForeign(offset, tag(partition))) {
                invalid.add(partition);
            } else {
                readable.put(partition, offset);
                if (offset.metadata().equals(RoutedOffsets.ADDED)) {
                    added.add(partition);
                }
            }
        }
        if (!invalid.isEmpty()) {
            repair(consumer, new NoOffsetForPartitionException(invalid));
        }
        if (!added.isEmpty()) {
            consumer.endOffsets(added, timeout).forEach((partition, end) -> {
                if (end == 0 || !lowerAreProcessed(consumer, partition)) {
                    readable.remove(partition);
                }
            });
        }
        if (!readable.isEmpty()) {
            checkpoint.joined(consumer.groupMetadata().memberId());
        }
        return readable;
    }

    private boolean lowerAreProcessed(KafkaConsumer<?, ?> consumer, TopicPartition added) {
        Map<TopicPartition, Long> ends = barriers.computeIfAbsent(
                added,
                any -> consumer.endOffsets(
                        IntStream.range(0, added.partition())
                                .mapToObj(number -> new TopicPartition(added.topic(), number))
                                .toList(),
                        timeout));
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(ends.keySet(), timeout);
        return ends.entrySet().stream().allMatch(end -> {
            OffsetAndMetadata at = committed.get(end.getKey());
            return at != null && at.offset() >= end.getValue();
        });
    }

    /**
     * Commits offsets for new partitions of routed topics. Rethrows the error for any other topic.
     *
     * @throws io.tailrace.contract.StartRefused if an offset is lost, or records were deleted unread
     */
    void repair(KafkaConsumer<?, ?> consumer, InvalidOffsetException invalid) {
        if (invalid.partitions().stream().map(this::tag).anyMatch(String::isEmpty)) {
            throw invalid;
        }
        try (Admin admin = Clients.admin(config.kafka())) {
            new RoutedOffsets(config, feed.group(), admin, offsets -> consumer.commitSync(offsets, timeout))
                    .ensure(
                            invalid.partitions().stream()
                                    .map(TopicPartition::topic)
                                    .distinct()
                                    .toList(),
                            OffsetSpec.earliest());
        }
    }
}
