package io.tailrace.executor.consumer;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.topic.OperationsTopic;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Initializes an executor group's offsets for topics that are new, have gained partitions or were recreated. Thread-safe.
 *
 * <p>The operations topic stores each topic's id and partition count, which distinguishes a new partition from a lost
 * offset. Commits carry a hash of the topic id: Kafka accepts them by name, so a position in a deleted topic could
 * reach its successor.
 */
public record SubscriptionOffsets(
        TailraceConfig config, String group, Admin admin, Consumer<Map<TopicPartition, OffsetAndMetadata>> committer) {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionOffsets.class);

    /** Metadata of the first offset of an added partition. */
    static final String ADDED = "added";

    /** The suffix for the metadata of commits to a topic. */
    public static String topicIdHash(Uuid topicId) {
        return OffsetMetadata.TOPIC_TAG + Integer.toHexString(topicId.toString().hashCode());
    }

    /** Whether the group has yet to begin with a partition that was added to its topic. */
    public static boolean isAdded(OffsetAndMetadata offset) {
        return offset.metadata().equals(ADDED);
    }

    /** Whether an offset belongs to another topic of the same name. */
    static boolean isFromDeletedTopic(OffsetAndMetadata offset, String topicIdHash) {
        return offset.metadata().contains(OffsetMetadata.TOPIC_TAG)
                && !offset.metadata().endsWith(topicIdHash);
    }

    public GroupOffsetInitializer initializer() {
        return new GroupOffsetInitializer(admin, config, group, committer, true, Clock.systemUTC());
    }

    /**
     * Makes sure that each partition has a valid offset.
     *
     * @param first where to start in a topic that the group has never read
     * @throws StartRefused if an offset is lost, or records were deleted unread
     */
    public void ensure(List<String> topics, OffsetSpec first) {
        if (topics.isEmpty()) {
            return;
        }
        OperationsTopic operations = new OperationsTopic(config);
        String prefix = OperationsKey.PARTITIONS.prefix(group);
        Map<String, String> stored = operations.read(prefix);
        Map<String, String> current = startNewPartitions(topics, stored);
        try {
            initializer().ensureOffsets(topics, first);
        } catch (StartRefused _) {
            // A topic may have changed between the two steps.
            current = startNewPartitions(topics, stored);
            initializer().ensureOffsets(topics, first);
        }
        current.entrySet().removeAll(stored.entrySet());
        operations.write(prefix, current);
    }

    /** Takes the stored {@code <id> <partitions>} by topic, and returns the current ones. */
    private Map<String, String> startNewPartitions(List<String> topics, Map<String, String> stored) {
        Map<TopicPartition, OffsetAndMetadata> committed = initializer().committed();
        Map<TopicPartition, OffsetAndMetadata> first = new HashMap<>();
        Map<String, String> current = new HashMap<>();
        AdminCalls.await(admin.describeTopics(topics).allTopicNames()).forEach((name, topic) -> {
            // The namespace may have no stored partition count, so infer it from the highest partition with an offset.
            int withOffsets = committed.keySet().stream()
                    .filter(each -> each.topic().equals(name))
                    .mapToInt(each -> each.partition() + 1)
                    .max()
                    .orElse(0);
            String[] previous = stored.getOrDefault(name, topic.topicId() + " " + withOffsets)
                    .split(" ", -1);
            boolean recreated = !previous[0].equals(topic.topicId().toString());
            // Partitions that are added to Tailrace's own topics stay unused, except in the subscriptions' stream.
            boolean isOwn = config.topicNames().isReserved(name, config.subscriptionNames())
                    && !name.equals(config.topicNames().subscriptionStream());
            int used =
                    Math.min(topic.partitions().size(), isOwn ? config.topics().partitions() : Integer.MAX_VALUE);
            if (recreated && !isOwn) {
                LOG.warn(
                        "Topic {} was deleted and created again, so its unread events are lost. For their list and the"
                                + " remedy, run tailrace verify --since <time before the deletion>: group={}",
                        name,
                        group);
            }
            for (int number = 0; number < used; number++) {
                TopicPartition partition = new TopicPartition(name, number);
                OffsetAndMetadata offset = committed.get(partition);
                if (offset == null ? recreated : isFromDeletedTopic(offset, topicIdHash(topic.topicId()))) {
                    // The hash keeps out a member that would still give commands the places of the deleted topic.
                    first.put(partition, new OffsetAndMetadata(0, isOwn ? topicIdHash(topic.topicId()) : ""));
                } else if (!isOwn && offset == null && withOffsets > 0 && number >= Integer.parseInt(previous[1])) {
                    first.put(partition, new OffsetAndMetadata(0, ADDED));
                }
            }
            current.put(name, topic.topicId() + " " + topic.partitions().size());
        });
        if (!first.isEmpty()) {
            committer.accept(first);
            LOG.info("New partitions are read from their first record: group={} partitions={}", group, first.keySet());
        }
        return current;
    }
}
