package io.tailrace.broker;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a group begins to read. No offset is ever made up: the first ones are committed here, before a member joins, at the earliest
 * record; later ones must be there and must still point at something.
 *
 * <p>The operations topic remembers of each topic how far its beginning got. What a crash between two lines leaves behind:
 *
 * <table>
 *   <caption>crash points</caption>
 *   <tr><th>remembered</th><th>offsets</th><th>the next start</th></tr>
 *   <tr><td>nothing</td><td>none</td><td>begins</td></tr>
 *   <tr><td>beginning</td><td>none, some or all</td><td>begins again: what has no offset was not read yet</td></tr>
 *   <tr><td>begun</td><td>all, in range</td><td>goes on</td></tr>
 *   <tr><td>begun</td><td>one before the first record, of a topic {@link #inTransactions}</td><td>goes on: only a marker is gone</td></tr>
 *   <tr><td>begun</td><td>some missing or out of range</td><td>refuses: rows were passed over</td></tr>
 *   <tr><td>nothing</td><td>some or all</td><td>goes on as if begun: the memory was lost, not the offsets</td></tr>
 * </table>
 *
 * <p>Several members may start for the first time at once. One that comes late may write {@code beginning} over the {@code begun} of
 * one that already reads: so an offset that is there and in range is never replaced, and the broker lets nobody alter the offsets of a
 * group that has members; the late one finds nothing to alter when it tries again.
 */
public final class GroupBeginning {

    private static final Logger LOG = LoggerFactory.getLogger(GroupBeginning.class);

    private static final String BEGINNING = "beginning";
    private static final String BEGUN = "begun";

    /** Begins the keys; group and topic follow, each after a slash, which neither may hold. */
    private static final String REMEMBERED = "begun/";

    private final Admin admin;
    private final KafkaConfig kafka;
    private final String operationsTopic;
    private final String group;
    private final Consumer<Map<TopicPartition, OffsetAndMetadata>> committing;

    /** Whether every row in the topics was written in a transaction. */
    private final boolean transactional;

    /**
     * For one group.
     *
     * @param admin the caller's
     * @param operationsTopic which remembers
     */
    public GroupBeginning(Admin admin, KafkaConfig kafka, String operationsTopic, String group) {
        this(
                admin,
                kafka,
                operationsTopic,
                group,
                offsets -> Ask.await(
                        admin.alterConsumerGroupOffsets(group, offsets).all()));
    }

    /**
     * For a group that has members while it begins with a topic: only they may commit for it.
     *
     * @param committing by which one of them does, and returns when it is done
     */
    public GroupBeginning(
            Admin admin,
            KafkaConfig kafka,
            String operationsTopic,
            String group,
            Consumer<Map<TopicPartition, OffsetAndMetadata>> committing) {
        this(admin, kafka, operationsTopic, group, committing, false);
    }

    private GroupBeginning(
            Admin admin,
            KafkaConfig kafka,
            String operationsTopic,
            String group,
            Consumer<Map<TopicPartition, OffsetAndMetadata>> committing,
            boolean transactional) {
        this.admin = admin;
        this.kafka = kafka;
        this.operationsTopic = operationsTopic;
        this.group = group;
        this.committing = committing;
        this.transactional = transactional;
    }

    /**
     * The same for topics whose rows are all written in transactions, if they are: a group may then stand before a marker that
     * retention has deleted. Its reader has to {@link #passMarkers}.
     */
    public GroupBeginning inTransactions(boolean areAll) {
        return new GroupBeginning(admin, kafka, operationsTopic, group, committing, areAll);
    }

    /**
     * Moves a reader on where only the marker of a transaction is gone.
     *
     * @param gone what the reader's poll has thrown, of topics whose rows are all written in transactions
     * @return the new positions; empty when records are gone unread, and nothing was moved
     */
    public static Map<TopicPartition, Long> passMarkers(
            KafkaConsumer<?, ?> reader, OffsetOutOfRangeException gone, Duration timeout) {
        Map<TopicPartition, Long> stood = gone.offsetOutOfRangePartitions();
        Map<TopicPartition, Long> earliest = reader.beginningOffsets(stood.keySet(), timeout);
        if (!stood.entrySet().stream()
                .allMatch(each -> isBeforeMarker(each.getValue(), earliest.getOrDefault(each.getKey(), 0L)))) {
            return Map.of();
        }
        LOG.warn("Retention deleted unread offsets {}: transaction markers, unless this group lagged that far", stood);
        earliest.forEach(reader::seek);
        return earliest;
    }

    /**
     * The last record of a transaction is followed by its marker, which has an offset too. One deleted offset is taken for that marker.
     * This is certain in an empty partition. Otherwise a segment may have ended within a transaction.
     */
    private static boolean isBeforeMarker(long offset, long earliest) {
        return offset + 1 == earliest;
    }

    /** Those of some topics in which the group stands at records that are still there, or behind the last one. */
    public List<String> goesOnIn(Collection<String> topics) {
        Map<TopicPartition, OffsetAndMetadata> committed = committed();
        List<String> begun = committed.keySet().stream()
                .map(TopicPartition::topic)
                .distinct()
                .filter(topics::contains)
                .toList();
        List<String> lost = standing(begun, committed).stream()
                .filter(each -> each.offset().isPresent() && !isInRange(each))
                .map(each -> each.partition().topic())
                .toList();
        return begun.stream().filter(topic -> !lost.contains(topic)).toList();
    }

    /**
     * All groups of a namespace that have begun with a topic, or are about to, whichever process they belong to. A group is remembered
     * here when its offsets have expired, and when this user may not see it in the cluster.
     */
    public static Set<String> of(String topic, KafkaConfig kafka, String operationsTopic) {
        String end = "/" + topic;
        return new OperationsTopic(kafka, operationsTopic)
                .read(REMEMBERED).keySet().stream()
                        .filter(key -> key.endsWith(end))
                        .map(key -> key.substring(0, key.length() - end.length()))
                        .collect(Collectors.toSet());
    }

    /** Whether the group has begun with a topic, or is about to. */
    public boolean hasBegun(String topic) {
        return remembered().containsKey(topic)
                || committed().keySet().stream().anyMatch(each -> each.topic().equals(topic));
    }

    /** The offset that a partition has, and what it holds. */
    private record Standing(TopicPartition partition, Optional<Long> offset, long earliest, long latest) {}

    private boolean isInRange(Standing standing) {
        return standing.offset()
                .filter(at -> at <= standing.latest()
                        && (at >= standing.earliest() || (transactional && isBeforeMarker(at, standing.earliest()))))
                .isPresent();
    }

    /**
     * Makes sure that every partition of the topics has an offset to go on from.
     *
     * @return those at whose first records the group begins, although they are not the first that were ever there
     * @throws StartRefused naming each offset that is missing or out of range
     * @throws KafkaException when the cluster cannot be asked, or while another member begins; trying again later may help
     */
    public List<TopicPartition> ensure(List<String> topics) {
        return ensure(topics, OffsetSpec.earliest());
    }

    /**
     * The same, where a topic that the group has not begun with may be begun behind the records that it holds.
     *
     * @param atTheEnd whether those are passed over, rather than read first
     */
    public List<TopicPartition> ensure(List<String> topics, boolean atTheEnd) {
        return ensure(topics, atTheEnd ? OffsetSpec.latest() : OffsetSpec.earliest());
    }

    /**
     * The same, where a topic that the group has not begun with is begun at any record.
     *
     * @param first record to read; if there is none, the next one that comes
     */
    public List<TopicPartition> ensure(List<String> topics, OffsetSpec first) {
        // In this order: whoever has begun since the first look has committed what the second one finds.
        Map<String, String> memory = remembered();
        if (!memory.isEmpty()) {
            checkpoint().restore(admin);
        }
        Map<TopicPartition, OffsetAndMetadata> committed = committed();
        List<String> fresh = new ArrayList<>();
        List<String> begun = new ArrayList<>();
        for (String topic : topics) {
            String state = memory.get(topic);
            boolean hasOffsets =
                    committed.keySet().stream().anyMatch(each -> each.topic().equals(topic));
            boolean isFresh = BEGINNING.equals(state) || (state == null && !hasOffsets);
            (isFresh ? fresh : begun).add(topic);
        }
        verify(standing(begun, committed));
        List<TopicPartition> incomplete = begin(fresh, committed, first);
        remember(begun.stream().filter(topic -> !memory.containsKey(topic)).toList(), BEGUN);
        return incomplete;
    }

    private List<TopicPartition> begin(
            List<String> topics, Map<TopicPartition, OffsetAndMetadata> committed, OffsetSpec wanted) {
        if (topics.isEmpty()) {
            return List.of();
        }
        remember(topics, BEGINNING);
        List<Standing> without = standing(topics, committed).stream()
                .filter(each -> !isInRange(each))
                .toList();
        Map<TopicPartition, OffsetAndMetadata> first = new HashMap<>();
        if (!without.isEmpty()) {
            Map<TopicPartition, Long> found =
                    offsets(without.stream().map(Standing::partition).toList(), wanted);
            for (Standing each : without) {
                // Negative: no record is so young.
                long at = found.getOrDefault(each.partition(), -1L);
                first.put(each.partition(), new OffsetAndMetadata(at < 0 ? each.latest() : at));
            }
            committing.accept(first);
        }
        remember(topics, BEGUN);
        boolean atTheEarliest = wanted instanceof OffsetSpec.EarliestSpec;
        LOG.info(
                "Group begins {}: group={} topics={} existingOffsetsToRead={}",
                atTheEarliest ? "at the earliest records" : "behind the earliest records",
                group,
                topics,
                without.stream()
                        .mapToLong(each -> Math.max(
                                0,
                                each.latest()
                                        - Objects.requireNonNull(first.get(each.partition()))
                                                .offset()))
                        .sum());
        return first.entrySet().stream()
                .filter(each -> atTheEarliest && each.getValue().offset() > 0)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void verify(List<Standing> standing) {
        if (!standing.isEmpty() && committed().isEmpty()) {
            throw new StartRefused(allLost());
        }
        List<String> problems = new ArrayList<>();
        for (Standing each : standing) {
            if (!isInRange(each)) {
                problems.add(each.offset().map(at -> gap(each, at)).orElseGet(() -> lost(each)));
            }
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    /** One command for all topics of the group, so that the next start is not refused for another topic. */
    private String allLost() {
        String topics = new TopicKeeper(admin, kafka.bootstrapServers(), false)
                .ids(remembered().keySet()).keySet().stream().sorted().collect(Collectors.joining(" --topic "));
        return ("group %s has begun but has no offsets: they expired (offsets.retention.minutes) or were deleted, and no checkpoint"
                        + " was written after its last member ended. Stop its members and read all retained records again, including those already"
                        + " processed: kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s --reset-offsets --to-earliest --execute"
                        + " (to repeat fewer, replace --to-earliest by --to-datetime with a time before the oldest unprocessed record)")
                .formatted(group, kafka.bootstrapServers(), group, topics);
    }

    private String gap(Standing standing, long at) {
        String held = "group %s stands at %d of %s, which holds %d to %d"
                .formatted(group, at, standing.partition(), standing.earliest(), standing.latest());
        if (at > standing.latest()) {
            return held
                    + ": the topic was made anew, or lost its end. Go on at its first record: "
                    + goOnAt(standing.partition(), standing.earliest());
        }
        return held
                + ": up to %d records, %d to %d, are gone unread. Either insert their rows anew first, from the tables, or give them up;"
                        .formatted(standing.earliest() - at, at, standing.earliest() - 1)
                + " then go on at the first record that is there: "
                + goOnAt(standing.partition(), standing.earliest());
    }

    private String lost(Standing standing) {
        return "group %s has begun but has no offset for %s (it holds %d to %d): the offset was deleted, or the partition is new."
                        .formatted(group, standing.partition(), standing.earliest(), standing.latest())
                + " Where it stood nobody knows. Either read all that is there, and what was read before comes again: %s"
                        .formatted(goOnAt(standing.partition(), standing.earliest()))
                + "; or pass over all of it, and what was not read is lost: %s"
                        .formatted(goOnAt(standing.partition(), standing.latest()));
    }

    private String goOnAt(TopicPartition partition, long from) {
        return ("kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s:%s --reset-offsets --to-offset %s"
                        + " --execute")
                .formatted(kafka.bootstrapServers(), group, partition.topic(), partition.partition(), from);
    }

    private List<Standing> standing(List<String> topics, Map<TopicPartition, OffsetAndMetadata> committed) {
        if (topics.isEmpty()) {
            return List.of();
        }
        List<TopicPartition> partitions = partitions(topics);
        Map<TopicPartition, Long> earliest = offsets(partitions, OffsetSpec.earliest());
        Map<TopicPartition, Long> latest = offsets(partitions, OffsetSpec.latest());
        return partitions.stream()
                .map(partition -> new Standing(
                        partition,
                        Optional.ofNullable(committed.get(partition)).map(OffsetAndMetadata::offset),
                        earliest.getOrDefault(partition, 0L),
                        latest.getOrDefault(partition, 0L)))
                .toList();
    }

    private List<TopicPartition> partitions(List<String> topics) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (TopicDescription topic :
                Ask.await(admin.describeTopics(topics).allTopicNames()).values()) {
            topic.partitions().forEach(each -> partitions.add(new TopicPartition(topic.name(), each.partition())));
        }
        return partitions;
    }

    private Map<TopicPartition, Long> offsets(List<TopicPartition> partitions, OffsetSpec which) {
        Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
        partitions.forEach(partition -> wanted.put(partition, which));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        for (Map.Entry<TopicPartition, ListOffsetsResultInfo> found :
                Ask.await(admin.listOffsets(wanted).all()).entrySet()) {
            offsets.put(found.getKey(), found.getValue().offset());
        }
        return offsets;
    }

    /** The offsets that the group has now. */
    public Map<TopicPartition, OffsetAndMetadata> committed() {
        return checkpoint().committed(admin, false);
    }

    private OffsetCheckpoint checkpoint() {
        return new OffsetCheckpoint(new OperationsTopic(kafka, operationsTopic), group);
    }

    private Map<String, String> remembered() {
        return new OperationsTopic(kafka, operationsTopic).read(REMEMBERED + group + "/");
    }

    private void remember(List<String> topics, String state) {
        new OperationsTopic(kafka, operationsTopic)
                .write(
                        REMEMBERED + group + "/",
                        topics.stream().collect(Collectors.toMap(topic -> topic, topic -> state)));
    }
}
