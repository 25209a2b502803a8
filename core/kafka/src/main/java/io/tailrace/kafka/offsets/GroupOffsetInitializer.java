package io.tailrace.kafka.offsets;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.OperationsTopic;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a consumer group's initial offsets, and verifies at later starts that its offsets still exist and are in
 * range.
 *
 * <p>Consumers never reset offsets automatically. For each topic, the operations topic stores {@code beginning} before
 * the initial commit and {@code begun} after it. With only the first record, a crash would cause a refusal. With only
 * the second, a crash could lose it, and expired offsets would later look like a first start.
 *
 * <table>
 * <caption>Crash points</caption>
 * <tr><th>stored state</th><th>offsets</th><th>the next start</th></tr>
 * <tr><td>none</td><td>none</td><td>initializes</td></tr>
 * <tr><td>beginning</td><td>none, some or all</td><td>initializes the partitions without a valid offset</td></tr>
 * <tr><td>begun</td><td>all, in range</td><td>resumes</td></tr>
 * <tr><td>begun</td><td>at a deleted marker, see {@link #withTransactional}</td><td>resumes</td></tr>
 * <tr><td>begun</td><td>none</td><td>restores the {@link OffsetCheckpoint}, or refuses</td></tr>
 * <tr><td>begun</td><td>some missing or out of range</td><td>refuses, because rows could be skipped</td></tr>
 * <tr><td>none</td><td>some or all</td><td>acts as for begun; only the stored state was lost</td></tr>
 * </table>
 *
 * <p>Members may initialize concurrently, and a late one may overwrite {@code begun} with {@code beginning}. A valid
 * offset is therefore never replaced. The broker also rejects admin commits while the group has members; the late
 * member then finds nothing to commit when it retries.
 *
 * @param admin closed by the caller
 * @param committer commits the initial offsets; must commit as a member if the group has members
 * @param transactional whether all records of the topics are written in transactions
 * @param clock estimates the retention limit, so it must follow the broker's time
 */
public record GroupOffsetInitializer(
        Admin admin,
        TailraceConfig config,
        String group,
        Consumer<Map<TopicPartition, OffsetAndMetadata>> committer,
        boolean transactional,
        Clock clock) {

    private static final Logger LOG = LoggerFactory.getLogger(GroupOffsetInitializer.class);

    static final String INITIALIZING = "beginning";
    private static final String INITIALIZED = "begun";

    /** The full key is {@code begun/<group>/<topic>}. Neither name can contain a slash. */
    private static final String KEY_PREFIX = OperationsKey.BEGUN.prefix();

    /** The longest router transaction, with a margin for clock skew. */
    private static final Duration MAX_TRANSACTION_DURATION = Duration.ofMinutes(1);

    /** Commits through the admin client, which requires a group without members. */
    public GroupOffsetInitializer(Admin admin, TailraceConfig config, String group) {
        this(
                admin,
                config,
                group,
                offsets -> AdminCalls.await(
                        admin.alterConsumerGroupOffsets(group, offsets).all()),
                false,
                Clock.systemUTC());
    }

    /**
     * Returns a copy for topics whose records are all transactional. Retention also deletes transaction markers, so a
     * group that is one offset before the log start of such a topic may have missed no record.
     */
    public GroupOffsetInitializer withTransactional(boolean allTransactional) {
        return new GroupOffsetInitializer(admin, config, group, committer, allTransactional, clock);
    }

    /**
     * Whether each position points to a deleted transaction marker just before the log start, so that skipping it loses
     * no record.
     */
    public boolean areDeletedMarkers(Map<TopicPartition, Long> positions) {
        return partitionOffsets(positions.keySet(), each -> Optional.ofNullable(positions.get(each))).stream()
                .allMatch(this::isAtDeletedMarker);
    }

    /**
     * Whether the one deleted offset was a marker. If it was a record, the rest of its transaction follows: the marker, or a record
     * that is as old as the retention. A deletion by size or by hand in the middle of a transaction is recognized only
     * if an executor committed the offset as an unfinished row.
     */
    private boolean isAtDeletedMarker(PartitionOffsets partitionOffsets) {
        TopicPartition partition = partitionOffsets.partition();
        long first = partitionOffsets.earliest();
        if (!transactional || !partitionOffsets.offset().equals(Optional.of(first - 1))) {
            return false;
        }
        OffsetAndMetadata commit = committed().get(partition);
        if (commit != null
                && OffsetMetadata.parse(commit.offset(), commit.metadata())
                        .unfinished()
                        .contains(first - 1)) {
            return false;
        }
        if (first == partitionOffsets.latest()) {
            return true;
        }
        long expiredBefore = retention(partition.topic())
                .map(millis -> clock.millis() - millis + MAX_TRANSACTION_DURATION.toMillis())
                .orElse(0L);
        List<ConsumerRecord<byte[], byte[]>> next = new ArrayList<>();
        try (TopicScanner scan = TopicScanner.uncommitted(config.kafka())) {
            scan.read(Map.of(partition, first), Map.of(partition, first + 1), OperationsTopic.READ_TIMEOUT, next::add);
        }
        return next.stream().anyMatch(record -> record.offset() == first && record.timestamp() > expiredBefore);
    }

    private Optional<Long> retention(String topic) {
        try {
            return AdminCalls.topicSetting(admin, topic, TopicConfig.RETENTION_MS_CONFIG)
                    .filter(millis -> millis >= 0);
        } catch (TopicAuthorizationException _) {
            return Optional.empty();
        }
    }

    /** Returns the topics for which the group has committed offsets, none of them out of range. */
    public List<String> resumableTopics(Collection<String> topics) {
        Map<TopicPartition, OffsetAndMetadata> committed = committed();
        List<String> initialized = committed.keySet().stream()
                .map(TopicPartition::topic)
                .distinct()
                .filter(topics::contains)
                .toList();
        List<String> lost = partitionOffsets(initialized, committed).stream()
                .filter(each -> each.offset().isPresent() && !isInRange(each))
                .map(each -> each.partition().topic())
                .toList();
        return initialized.stream().filter(topic -> !lost.contains(topic)).toList();
    }

    /**
     * Returns the groups of all processes that have started to initialize their offsets for a topic. Includes groups
     * whose offsets have expired and groups that this user may not describe.
     */
    public static Set<String> groupsReading(String topic, KafkaConfig kafka, String operationsTopic) {
        String suffix = "/" + topic;
        return new OperationsTopic(kafka, operationsTopic)
                .read(KEY_PREFIX).keySet().stream()
                        .filter(key -> key.endsWith(suffix))
                        .map(key -> key.substring(0, key.length() - suffix.length()))
                        .collect(Collectors.toSet());
    }

    /** Lets the groups of a recreated topic initialize their offsets again. */
    static void startOver(String topic, OperationsTopic operations) {
        operations.write(
                KEY_PREFIX,
                groupsReading(topic, operations.kafka(), operations.name()).stream()
                        .collect(Collectors.toMap(group -> group + "/" + topic, _ -> INITIALIZING)));
    }

    /** Whether the group has offsets for the topic or has started to initialize them. */
    public boolean hasStarted(String topic) {
        return readStates().containsKey(topic)
                || committed().keySet().stream().anyMatch(each -> each.topic().equals(topic));
    }

    /** The group's offset in a partition, with the partition's log start and end offsets. */
    private record PartitionOffsets(TopicPartition partition, Optional<Long> offset, long earliest, long latest) {}

    private boolean isInRange(PartitionOffsets partitionOffsets) {
        return partitionOffsets
                        .offset()
                        .filter(at -> at >= partitionOffsets.earliest() && at <= partitionOffsets.latest())
                        .isPresent()
                || isAtDeletedMarker(partitionOffsets);
    }

    /**
     * Ensures that each partition of the topics has a valid offset. New topics start at the earliest record.
     *
     * @return the newly initialized partitions whose oldest records were already deleted
     * @throws StartRefused listing each offset that is missing or out of range
     * @throws KafkaException if the cluster is unreachable or another member is initializing; a retry may succeed
     */
    public List<TopicPartition> ensureOffsets(List<String> topics) {
        return ensureOffsets(topics, OffsetSpec.earliest());
    }

    /**
     * Like {@link #ensureOffsets(List)}, with a chosen start for new topics.
     *
     * @param first selects the first record to read; the end of the partition is used if no record matches
     */
    public List<TopicPartition> ensureOffsets(List<String> topics, OffsetSpec first) {
        // Read the states before the offsets: a member commits its offsets before it stores "begun".
        Map<String, String> states = readStates();
        if (!states.isEmpty()) {
            new OffsetCheckpoint(config, group).restore(admin);
        }
        Map<TopicPartition, OffsetAndMetadata> committed = committed();
        List<String> newTopics = new ArrayList<>();
        List<String> initialized = new ArrayList<>();
        for (String topic : topics) {
            String state = states.get(topic);
            boolean hasOffsets =
                    committed.keySet().stream().anyMatch(each -> each.topic().equals(topic));
            boolean isNew = INITIALIZING.equals(state) || (state == null && !hasOffsets);
            (isNew ? newTopics : initialized).add(topic);
        }
        List<PartitionOffsets> found = partitionOffsets(initialized, committed);
        if (!found.stream().allMatch(this::isInRange)) {
            // The router continues at its true offsets, so it does not matter if earlier records are deleted.
            committed.putAll(new OffsetCheckpoint(config, group).rewound(admin, committed));
            found = partitionOffsets(initialized, committed);
        }
        verify(found);
        List<TopicPartition> incomplete = initialize(newTopics, committed, first);
        writeState(
                initialized.stream().filter(topic -> !states.containsKey(topic)).toList(), INITIALIZED);
        new OffsetCheckpoint(config, group).saveAtStart(admin);
        return incomplete;
    }

    private List<TopicPartition> initialize(
            List<String> topics, Map<TopicPartition, OffsetAndMetadata> committed, OffsetSpec startSpec) {
        if (topics.isEmpty()) {
            return List.of();
        }
        writeState(topics, INITIALIZING);
        List<PartitionOffsets> withoutValidOffset = partitionOffsets(topics, committed).stream()
                .filter(each -> !isInRange(each))
                .toList();
        Map<TopicPartition, OffsetAndMetadata> first = new HashMap<>();
        long toRead = 0;
        if (!withoutValidOffset.isEmpty()) {
            Map<TopicPartition, Long> found = AdminCalls.listOffsets(
                    admin,
                    withoutValidOffset.stream().map(PartitionOffsets::partition).toList(),
                    startSpec);
            for (PartitionOffsets each : withoutValidOffset) {
                // Negative if no record has the requested timestamp or a later one.
                long at = found.getOrDefault(each.partition(), -1L);
                first.put(each.partition(), new OffsetAndMetadata(at < 0 ? each.latest() : at));
                toRead += at < 0 ? 0 : Math.max(0, each.latest() - at);
            }
            committer.accept(first);
        }
        writeState(topics, INITIALIZED);
        boolean atTheEarliest = startSpec instanceof OffsetSpec.EarliestSpec;
        LOG.info(
                "Initial offsets committed; the consumer group starts {}: group={} topics={} existingOffsetsToRead={}",
                atTheEarliest ? "at the earliest records" : "after the earliest records",
                group,
                topics,
                toRead);
        return first.entrySet().stream()
                .filter(each -> atTheEarliest && each.getValue().offset() > 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void verify(List<PartitionOffsets> partitionOffsets) {
        if (!partitionOffsets.isEmpty() && committed().isEmpty()) {
            throw new StartRefused(allOffsetsMissingMessage());
        }
        List<String> problems = new ArrayList<>();
        for (PartitionOffsets each : partitionOffsets) {
            if (!isInRange(each)) {
                problems.add(each.offset()
                        .map(at -> outOfRangeMessage(each, at))
                        .orElseGet(() -> offsetMissingMessage(each)));
            }
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    /** Gives one reset command for all topics of the group, so that the next start is not refused for another topic. */
    private String allOffsetsMissingMessage() {
        String topics = String.join(
                " --topic ",
                new TreeSet<>(AdminCalls.describeExisting(admin, readStates().keySet())
                        .keySet()));
        return ("group %s has run before but has no offsets: they expired (offsets.retention.minutes) or were deleted, "
                        + "and no checkpoint can restore them. Stop its members and read all retained records again, including "
                        + "those already processed: kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s "
                        + "--reset-offsets --to-earliest --execute (to repeat fewer, replace --to-earliest by --to-datetime with a "
                        + "time before the oldest unprocessed record)")
                .formatted(group, config.kafka().bootstrapServers(), group, topics);
    }

    private String outOfRangeMessage(PartitionOffsets partitionOffsets, long at) {
        String summary = "group %s is at offset %d of %s, which holds %d to %d"
                .formatted(
                        group,
                        at,
                        partitionOffsets.partition(),
                        partitionOffsets.earliest(),
                        partitionOffsets.latest());
        if (at > partitionOffsets.latest()) {
            return summary
                    + ": the topic was recreated or truncated. Reset the group to the earliest record: "
                    + resetCommand(partitionOffsets.partition(), partitionOffsets.earliest());
        }
        return summary
                + ": up to %d records, %d to %d, were deleted unread. Do not insert their rows again yet, because a pending row would run twice."
                        .formatted(partitionOffsets.earliest() - at, at, partitionOffsets.earliest() - 1)
                + " Reset the group to the earliest record, start the parts, and run tailrace verify --since <a time before"
                + " the outage>, which names the pending rows and how to mend them. It may not name expired events,"
                + " which are lost unless they are published again. To reset: "
                + resetCommand(partitionOffsets.partition(), partitionOffsets.earliest());
    }

    private String offsetMissingMessage(PartitionOffsets partitionOffsets) {
        return "group %s has run before but has no offset for %s (log holds %d to %d): the offset was deleted or the partition is new."
                        .formatted(
                                group,
                                partitionOffsets.partition(),
                                partitionOffsets.earliest(),
                                partitionOffsets.latest())
                + " Either read all retained records, including those already processed: %s"
                        .formatted(resetCommand(partitionOffsets.partition(), partitionOffsets.earliest()))
                + "; or skip to the end, which loses all unprocessed records: %s"
                        .formatted(resetCommand(partitionOffsets.partition(), partitionOffsets.latest()));
    }

    private String resetCommand(TopicPartition partition, long from) {
        return ("kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s:%s --reset-offsets --to-offset %s"
                        + " --execute")
                .formatted(config.kafka().bootstrapServers(), group, partition.topic(), partition.partition(), from);
    }

    private List<PartitionOffsets> partitionOffsets(
            List<String> topics, Map<TopicPartition, OffsetAndMetadata> committed) {
        return partitionOffsets(
                AdminCalls.listPartitions(admin, topics).stream()
                        .filter(new KeyPartitions(config)::isUsed)
                        .toList(),
                each -> Optional.ofNullable(committed.get(each)).map(OffsetAndMetadata::offset));
    }

    private List<PartitionOffsets> partitionOffsets(
            Collection<TopicPartition> partitions, Function<TopicPartition, Optional<Long>> position) {
        Map<TopicPartition, Long> earliest = AdminCalls.listOffsets(admin, partitions, OffsetSpec.earliest());
        Map<TopicPartition, Long> latest = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
        return partitions.stream()
                .map(partition -> new PartitionOffsets(
                        partition,
                        position.apply(partition),
                        earliest.getOrDefault(partition, 0L),
                        latest.getOrDefault(partition, 0L)))
                .toList();
    }

    public Map<TopicPartition, OffsetAndMetadata> committed() {
        return AdminCalls.committedOffsets(admin, group);
    }

    private Map<String, String> readStates() {
        return new OperationsTopic(config).read(KEY_PREFIX + group + "/");
    }

    private void writeState(List<String> topics, String state) {
        new OperationsTopic(config)
                .write(KEY_PREFIX + group + "/", topics.stream().collect(Collectors.toMap(topic -> topic, _ -> state)));
    }
}
