package io.tailrace.broker;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import java.util.Collection;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Checks at startup that the partition counts of Tailrace's own topics still map each key to the same partition.
 *
 * <p>Added partitions are accepted, because {@link KeyPartitions} keeps them empty. A lowered {@code topics.partitions}
 * looks the same but would move keys, so the router stores the original count in the operations topic. Stateless.
 *
 * @param admin closed by the caller
 */
public record AddedPartitions(Admin admin, TailraceConfig config) {

    private static final String COUNT = "partition-count";

    /** Calls {@link TopicKeeper#ensure(Collection, Collection)}, accepting added partitions if they are empty. */
    public void ensure(TopicKeeper keeper, List<TopicSpec> specs, List<TopicSpec> madeByOthers) {
        List<TopicSpec> keyed = Stream.concat(specs.stream(), madeByOthers.stream())
                .filter(spec -> !spec.mayGrow())
                .toList();
        Map<String, TopicSpec.Found> found = keeper.find(keyed);
        IntSummaryStatistics counts =
                found.values().stream().mapToInt(TopicSpec.Found::partitions).summaryStatistics();
        int configured = config.topics().partitions();
        if (counts.getMax() > configured) {
            int original = originalCount(counts.getMin()).orElse(configured);
            if (original != configured) {
                throw new StartRefused(("topics.partitions is %1$d, but this installation maps keys to %2$d partitions."
                                + " Another count breaks the order of keys. Set topics.partitions to %2$d")
                        .formatted(configured, original));
            }
            requireEmpty(found.keySet());
        }
        keeper.ensure(
                specs.stream().map(TopicSpec::growable).toList(),
                madeByOthers.stream().map(TopicSpec::growable).toList());
    }

    /** Stores the configured partition count. The router calls this after it has verified its topics. */
    public void storeCount() {
        int count = config.topics().partitions();
        if (!storedCount(config).equals(Optional.of(count))) {
            new OperationsTopic(config).write("", Map.of(COUNT, Integer.toString(count)));
        }
    }

    static Optional<Integer> storedCount(TailraceConfig config) {
        try {
            return new OperationsTopic(config).value(COUNT).map(Integer::valueOf);
        } catch (UnknownTopicOrPartitionException notCreatedYet) {
            return Optional.empty();
        }
    }

    /**
     * Returns the stored count or, because release 0.1.0 stored none, the count of the smallest topic. Empty if the
     * user may not read the topics, as with an engine that has minimal rights.
     */
    private Optional<Integer> originalCount(int smallest) {
        List<String> commands = List.of(config.topicNames().commands());
        try {
            return storedCount(config)
                    .or(() -> Ask.existing(admin, commands).values().stream()
                            .map(topic -> Math.min(smallest, topic.partitions().size()))
                            .findAny());
        } catch (TopicAuthorizationException denied) {
            return Optional.empty();
        }
    }

    /** @throws StartRefused if an added partition was written to */
    void requireEmpty(Collection<String> topics) {
        int used = config.topics().partitions();
        List<TopicPartition> added = Ask.partitions(admin, topics).stream()
                .filter(each -> each.partition() >= used)
                .toList();
        Map<TopicPartition, Long> ends = Ask.offsets(admin, added, OffsetSpec.latest());
        ends.values().removeIf(end -> end == 0);
        if (!ends.isEmpty()) {
            throw new StartRefused(("partitions %s hold records that are not read, because topics.partitions is %d."
                            + " If it was lowered, set it back. Otherwise release 0.1.0 or another program wrote them:"
                            + " stop all parts and delete those topics. For a raw topic, publish its unread rows again:"
                            + " tailrace engine recover --from-table --since <time of the oldest unread row>")
                    .formatted(ends.keySet(), used));
        }
    }
}
