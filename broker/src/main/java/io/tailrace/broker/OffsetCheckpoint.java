package io.tailrace.broker;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A copy of an idle group's offsets in the operations topic, restored after Kafka has expired them. Thread-safe.
 *
 * <p>A member writes {@code joined} after it joins and before it reads. A checkpoint holds the end offset that the operations topic had
 * before the group was seen idle. A {@code joined} record at or after that offset invalidates the checkpoint.
 */
public final class OffsetCheckpoint {

    private static final Logger LOG = LoggerFactory.getLogger(OffsetCheckpoint.class);

    private static final String JOINED = "joined";
    private static final String STOPPED = "stopped";
    private static final String OFFSETS = "offsets";

    /** Delays a stop while Kafka is unreachable. */
    private static final int DESCRIBE_TIMEOUT_MS = 2_000;

    private final OperationsTopic operations;
    private final String group;
    private final String prefix;

    /** Member ids that this process has had. */
    private final Set<String> members = ConcurrentHashMap.newKeySet();

    private volatile Map<TopicPartition, OffsetAndMetadata> saved = Map.of();

    /** Opens nothing. */
    public OffsetCheckpoint(OperationsTopic operations, String group) {
        this.operations = operations;
        this.group = group;
        this.prefix = "checkpoint/" + group + "/";
    }

    /** In the operations topic of a namespace. */
    public OffsetCheckpoint(TailraceConfig config, String group) {
        this(new OperationsTopic(config.kafka(), config.topicNames().operations()), group);
    }

    /** Invalidates the checkpoint. A member calls this before it processes records; only the first call for an id writes. */
    public void joined(String memberId) {
        if (!members.contains(memberId)) {
            operations.write(prefix, Map.of(JOINED, memberId));
            members.add(memberId);
        }
    }

    /** Saves the offsets if the group has no members. */
    void saveIfEmpty(Admin admin) {
        if (currentMembers(admin).isEmpty()) {
            save(admin, Set.of());
        } else {
            saved = Map.of();
        }
    }

    /** Saves the offsets if all members have stopped. Static members stay in the group after a stop, so each process publishes its own. */
    void saveAfterStop(Admin admin) {
        Set<String> current = currentMembers(admin);
        Set<String> stopped = new HashSet<>(members);
        if (!members.isEmpty() && !members.containsAll(current)) {
            operations.write(prefix, Map.of(STOPPED, String.join("\n", members)));
            // Includes overwritten records. If compaction has removed one, no checkpoint is written.
            new CompactedTopic(operations.kafka(), operations.name())
                    .scan(partition -> true, OperationsTopic.PATIENCE, record -> {
                        if (record.value() != null
                                && Arrays.equals(record.key(), key(STOPPED).array())) {
                            Bytes.of(record.value()).utf8().lines().forEach(stopped::add);
                        }
                    });
        }
        save(admin, stopped);
    }

    private void save(Admin admin, Set<String> stopped) {
        TopicPartition log = new TopicPartition(operations.name(), 0);
        long end = Ask.await(admin.listOffsets(Map.of(log, OffsetSpec.latest())).partitionResult(log))
                .offset();
        if (!stopped.containsAll(currentMembers(admin))) {
            return;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = committed(admin, true);
        if (offsets.isEmpty() || offsets.equals(saved)) {
            return;
        }
        Map<String, String> ids = topicIds(admin, offsets.keySet().stream().map(TopicPartition::topic));
        StringBuilder text = new StringBuilder().append(end);
        offsets.forEach((partition, at) -> text.append('\n')
                .append(String.join(
                        " ",
                        partition.topic(),
                        ids.getOrDefault(partition.topic(), "deleted"),
                        Integer.toString(partition.partition()),
                        Long.toString(at.offset()),
                        at.metadata().replaceAll("\\R", ""))));
        operations.write(prefix, Map.of(OFFSETS, text.toString()));
        saved = offsets;
    }

    /** Restores a valid checkpoint if the group has no offsets at all. Leaves out topics that were deleted since. */
    public void restore(Admin admin) {
        if (!committed(admin, false).isEmpty()) {
            return;
        }
        Map<Bytes, CompactedTopic.Live> stored = new CompactedTopic(operations.kafka(), operations.name())
                .read(
                        OperationsTopic.PATIENCE,
                        live -> Optional.of(live)
                                .filter(any -> live.key().utf8().startsWith(prefix)));
        CompactedTopic.Live joined = stored.get(key(JOINED));
        CompactedTopic.Live checkpoint = stored.get(key(OFFSETS));
        // Members of release 0.1.0 write no joined record, so the checkpoint of their group may be stale.
        if (joined == null || checkpoint == null) {
            return;
        }
        List<String> lines = checkpoint.value().utf8().lines().toList();
        if (joined.offset() >= Long.parseLong(lines.get(0))) {
            return;
        }
        List<String[]> rows =
                lines.stream().skip(1).map(line -> line.split(" ", 5)).toList();
        Map<String, String> ids = topicIds(admin, rows.stream().map(row -> row[0]));
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (String[] row : rows) {
            if (row[1].equals(ids.get(row[0]))) {
                offsets.put(
                        new TopicPartition(row[0], Integer.parseInt(row[2])),
                        new OffsetAndMetadata(Long.parseLong(row[3]), row[4]));
            }
        }
        if (!offsets.isEmpty()) {
            Ask.await(admin.alterConsumerGroupOffsets(group, offsets).all());
            LOG.info("Expired or deleted offsets are restored from their checkpoint: group={}", group);
        }
    }

    /** @param stable whether to wait for transactions that commit offsets */
    Map<TopicPartition, OffsetAndMetadata> committed(Admin admin, boolean stable) {
        Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>(Ask.await(
                admin.listConsumerGroupOffsets(group, new ListConsumerGroupOffsetsOptions().requireStable(stable))
                        .partitionsToOffsetAndMetadata()));
        committed.values().removeIf(Objects::isNull);
        return committed;
    }

    private Set<String> currentMembers(Admin admin) {
        try {
            return Ask.await(admin.describeConsumerGroups(
                                    List.of(group), new DescribeConsumerGroupsOptions().timeoutMs(DESCRIBE_TIMEOUT_MS))
                            .all())
                    .values()
                    .stream()
                    .flatMap(found -> found.members().stream())
                    .map(MemberDescription::consumerId)
                    .collect(Collectors.toSet());
        } catch (GroupIdNotFoundException absent) {
            return Set.of();
        }
    }

    private Map<String, String> topicIds(Admin admin, Stream<String> topics) {
        return new TopicKeeper(admin, operations.kafka().bootstrapServers(), false)
                .ids(topics.distinct().toList());
    }

    private Bytes key(String name) {
        return Bytes.utf8(prefix + name);
    }
}
