package io.tailrace.broker;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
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
 *
 * @param admin the caller's
 * @param committing commits first offsets; while the group has members, only a member may
 * @param transactional whether all records of the topics are written in transactions
 */
public record GroupBeginning(
        Admin admin,
        TailraceConfig config,
        String group,
        Consumer<Map<TopicPartition, OffsetAndMetadata>> committing,
        boolean transactional) {

    private static final Logger LOG = LoggerFactory.getLogger(GroupBeginning.class);

    private static final String BEGINNING = "beginning";
    private static final String BEGUN = "begun";

    /** Begins the keys; group and topic follow, each after a slash, which neither may hold. */
    private static final String REMEMBERED = "begun/";

    /** Of the router, with a margin for clock skew. */
    private static final Duration LONGEST_TRANSACTION = Duration.ofMinutes(1);

    /** For a group without members. */
    public GroupBeginning(Admin admin, TailraceConfig config, String group) {
        this(
                admin,
                config,
                group,
                offsets -> Ask.await(
                        admin.alterConsumerGroupOffsets(group, offsets).all()),
                false);
    }

    /** The same for topics that are written in transactions: the group may stand at a marker that retention has deleted. */
    public GroupBeginning inTransactions(boolean areAll) {
        return new GroupBeginning(admin, config, group, committing, areAll);
    }

    /** Whether a reader can go on at the next offsets, because only transaction markers were deleted at these. */
    public boolean areDeletedMarkers(Map<TopicPartition, Long> positions) {
        return standing(positions.keySet(), each -> Optional.ofNullable(positions.get(each))).stream()
                .allMatch(this::isAtDeletedMarker);
    }

    /**
     * Whether the one deleted offset was a marker. If it was a record, the rest of its transaction follows: the marker, or a record
     * that is as old as the retention. A deletion by size or by hand in the middle of a transaction cannot be recognized.
     */
    private boolean isAtDeletedMarker(Standing standing) {
        TopicPartition partition = standing.partition();
        long first = standing.earliest();
        if (!transactional || !standing.offset().equals(Optional.of(first - 1))) {
            return false;
        }
        if (first == standing.latest()) {
            return true;
        }
        long expiredBefore = retention(partition.topic())
                .map(millis -> System.currentTimeMillis() - millis + LONGEST_TRANSACTION.toMillis())
                .orElse(0L);
        List<ConsumerRecord<byte[], byte[]>> next = new ArrayList<>();
        try (TopicScan scan = TopicScan.uncommitted(config.kafka())) {
            scan.read(Map.of(partition, first), Map.of(partition, first + 1), OperationsTopic.PATIENCE, next::add);
        }
        return next.stream().anyMatch(record -> record.offset() == first && record.timestamp() > expiredBefore);
    }

    private Optional<Long> retention(String topic) {
        try {
            return Ask.setting(admin, topic, TopicConfig.RETENTION_MS_CONFIG).filter(millis -> millis >= 0);
        } catch (TopicAuthorizationException outsideTheNamespace) {
            return Optional.empty();
        }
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
                        .filter(at -> at >= standing.earliest() && at <= standing.latest())
                        .isPresent()
                || isAtDeletedMarker(standing);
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
     * The same, where a topic that the group has not begun with is begun at any record.
     *
     * @param first record to read; if there is none, the next one that comes
     */
    public List<TopicPartition> ensure(List<String> topics, OffsetSpec first) {
        // In this order: whoever has begun since the first look has committed what the second one finds.
        Map<String, String> memory = remembered();
        if (!memory.isEmpty()) {
            new OffsetCheckpoint(config, group).restore(admin);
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
        try {
            new OffsetCheckpoint(config, group).saveAtStart(admin);
        } catch (TopicAuthorizationException denied) {
            LOG.warn("Offsets of group {} are not copied and can expire{}", group, KafkaErrors.advice(denied));
        }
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
        long toRead = 0;
        if (!without.isEmpty()) {
            Map<TopicPartition, Long> found =
                    Ask.offsets(admin, without.stream().map(Standing::partition).toList(), wanted);
            for (Standing each : without) {
                // Negative: no record is so young.
                long at = found.getOrDefault(each.partition(), -1L);
                first.put(each.partition(), new OffsetAndMetadata(at < 0 ? each.latest() : at));
                toRead += at < 0 ? 0 : Math.max(0, each.latest() - at);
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
                toRead);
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
        String topics = String.join(
                " --topic ",
                new TreeSet<>(Ask.existing(admin, remembered().keySet()).keySet()));
        return ("group %s has begun but has no offsets: they expired (offsets.retention.minutes) or were deleted, and no checkpoint"
                        + " can restore them. Stop its members and read all retained records again, including those already"
                        + " processed: kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s --reset-offsets --to-earliest --execute"
                        + " (to repeat fewer, replace --to-earliest by --to-datetime with a time before the oldest unprocessed record)")
                .formatted(group, config.kafka().bootstrapServers(), group, topics);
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
                .formatted(config.kafka().bootstrapServers(), group, partition.topic(), partition.partition(), from);
    }

    private List<Standing> standing(List<String> topics, Map<TopicPartition, OffsetAndMetadata> committed) {
        return standing(
                Ask.partitions(admin, topics).stream()
                        .filter(new KeyPartitions(config)::isUsed)
                        .toList(),
                each -> Optional.ofNullable(committed.get(each)).map(OffsetAndMetadata::offset));
    }

    private List<Standing> standing(
            Collection<TopicPartition> partitions, Function<TopicPartition, Optional<Long>> position) {
        Map<TopicPartition, Long> earliest = Ask.offsets(admin, partitions, OffsetSpec.earliest());
        Map<TopicPartition, Long> latest = Ask.offsets(admin, partitions, OffsetSpec.latest());
        return partitions.stream()
                .map(partition -> new Standing(
                        partition,
                        position.apply(partition),
                        earliest.getOrDefault(partition, 0L),
                        latest.getOrDefault(partition, 0L)))
                .toList();
    }

    /** The offsets that the group has now. */
    public Map<TopicPartition, OffsetAndMetadata> committed() {
        return Ask.committed(admin, group);
    }

    private Map<String, String> remembered() {
        return new OperationsTopic(config).read(REMEMBERED + group + "/");
    }

    private void remember(List<String> topics, String state) {
        new OperationsTopic(config)
                .write(
                        REMEMBERED + group + "/",
                        topics.stream().collect(Collectors.toMap(topic -> topic, topic -> state)));
    }
}
