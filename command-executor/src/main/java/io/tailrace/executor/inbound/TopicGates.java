package io.tailrace.executor.inbound;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.consumer.PartitionBarriers;
import io.tailrace.executor.inbound.InboundStartTable.Start;
import io.tailrace.executor.inbound.InboundTable.Position;
import io.tailrace.executor.inbound.KafkaWatch.Topic;
import io.tailrace.executor.inbound.KafkaWatch.View;
import io.tailrace.kafka.client.KafkaErrors;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the stored positions with Kafka, and decides which partitions may be read now. Not thread-safe. */
final class TopicGates {

    static final String EXPIRED = "expired";
    static final String RECREATED = "recreated";

    private static final Logger LOG = LoggerFactory.getLogger(TopicGates.class);

    /** A backlog is better kept in the sender's topic than in the WAL. Reading goes on at half of this. */
    private static final long MAX_SLOT_LAG_BYTES = 256L << 20;

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

    /** Longer than the calls that may have failed, so that the other topics get most of the time. */
    private static final Duration SLOW_RETRY_INTERVAL = Duration.ofSeconds(30);

    /** A failed partition. Its reason outlasts the retry, so that one long outage is not reported as many. */
    private record Hold(String reason, Deadline retry, Deadline forget) {

        Hold(String reason, Duration wait) {
            this(reason, Deadline.after(wait), Deadline.after(wait.plus(RETRY_INTERVAL)));
        }
    }

    private final TailraceConfig config;
    private final Map<String, String> inboundOfTopic;
    private final InboundTable table;
    private final FirstPositions beginnings;
    private final KafkaWatch watch;
    private final InboundStatus status;
    private final Map<TopicPartition, Hold> holds = new HashMap<>();
    private final Map<String, Hold> unprepared = new HashMap<>();
    private PartitionBarriers barriers;
    private boolean slotLags;

    TopicGates(
            TailraceConfig config,
            Map<String, String> inboundOfTopic,
            InboundTable table,
            FirstPositions beginnings,
            KafkaWatch watch,
            InboundStatus status) {
        this.config = config;
        this.inboundOfTopic = inboundOfTopic;
        this.table = table;
        this.beginnings = beginnings;
        this.watch = watch;
        this.status = status;
        this.barriers = newBarriers();
    }

    /** Not the last stable offsets: committed events of a moved key may follow an open transaction. */
    private PartitionBarriers newBarriers() {
        return new PartitionBarriers(lower -> watch.offsets(lower, OffsetSpec.latest()));
    }

    /** Forgets what was learnt at other positions. */
    void reset() {
        barriers = newBarriers();
        holds.clear();
    }

    /** Closes the partitions for a few seconds, and the longer the more time the failure has cost. */
    void hold(Collection<TopicPartition> partitions, String reason, Duration cost) {
        Hold hold = new Hold(reason, RETRY_INTERVAL.plus(cost.multipliedBy(4)));
        partitions.forEach(partition -> holds.put(partition, hold));
    }

    /** Refuses the topics of positions that Kafka no longer has. */
    void refuseOutOfRange(List<Position> lost) throws SQLException {
        for (List<Position> ofTopic : byTopic(lost).values()) {
            Optional<Topic> now = watch.describe(ofTopic.getFirst().topic());
            if (now.isPresent()) {
                table.refuse(ofTopic, isOf(now.get(), ofTopic) ? EXPIRED : RECREATED);
            }
        }
    }

    /**
     * Brings the table up to date, reports each topic's state, and returns the positions from which to read.
     *
     * @param stored the present content of the table
     */
    List<Position> open(List<Position> stored, View view) throws SQLException {
        holds.values().removeIf(hold -> hold.forget().isExpired());
        slotLags = table.slotLagBytes(config.slot()) > (slotLags ? MAX_SLOT_LAG_BYTES / 2 : MAX_SLOT_LAG_BYTES);
        beginnings.noteTopics(inboundOfTopic.keySet(), view.missing());
        Map<String, List<Position>> rows = byTopic(stored);
        List<Position> open = new ArrayList<>();
        for (String topic : inboundOfTopic.keySet()) {
            List<Position> positions = prepare(topic, rows.getOrDefault(topic, List.of()), view);
            Optional<String> refusal = refusalOf(positions);
            Optional<String> common = refusal.isPresent() ? Optional.empty() : commonReason(topic, positions, view);
            Map<Optional<String>, List<Position>> outdated = new HashMap<>();
            Optional<String> first = common;
            for (Position position : positions) {
                Optional<String> reason = common;
                if (refusal.isEmpty() && common.isEmpty()) {
                    reason = ownReason(position, view);
                    first = first.isPresent() ? first : reason;
                    if (mayBeRead(position, view)) {
                        open.add(position);
                    }
                }
                if (!reason.equals(Optional.ofNullable(position.waiting()))) {
                    outdated.computeIfAbsent(reason, _ -> new ArrayList<>()).add(position);
                }
            }
            for (Map.Entry<Optional<String>, List<Position>> each : outdated.entrySet()) {
                table.noteWaiting(each.getValue(), each.getKey().orElse(null));
            }
            TopicState state = refusal.isPresent()
                    ? TopicState.refused(refusal.get(), inboundOf(topic), topic)
                    : first.map(TopicState::waiting).orElse(TopicState.READING);
            status.report(topic, state, lag(positions, view));
        }
        beginnings.loadHistories();
        return open;
    }

    /** Why no partition of the topic can be read. */
    private Optional<String> commonReason(String name, List<Position> positions, View view) {
        Topic topic = view.topics().get(name);
        if (topic == null) {
            return Optional.ofNullable(view.problems().get(name)).or(view::obstacle);
        } else if (unprepared.containsKey(name)) {
            return Optional.of(unprepared.get(name).reason());
        } else if (!isOf(topic, positions)) {
            return Optional.of("the topic's id has changed, and is being checked");
        } else if (view.obstacle().isEmpty() && slotLags) {
            return Optional.of(
                    "the engine is far behind in the WAL, so events stay in their topic; check that it runs");
        }
        return view.obstacle();
    }

    private Optional<String> ownReason(Position position, View view) {
        // The consumer waits for a leader without an error.
        Topic topic = view.topics().get(position.topic());
        if (topic != null && topic.leaderless().contains(position.partition())) {
            return Optional.of("partition " + position.partition() + " has no leader; start the brokers that hold it");
        }
        // An added partition without a record has nothing to wait for.
        if (position.isAdded() && view.ends().getOrDefault(partitionOf(position), 0L) > 0) {
            return Optional.of(
                    "an added partition waits until the older ones are read, so that its keys stay in order");
        }
        return Optional.ofNullable(holds.get(partitionOf(position))).map(Hold::reason);
    }

    private boolean mayBeRead(Position position, View view) {
        Topic topic = view.topics().get(position.topic());
        Hold hold = holds.get(partitionOf(position));
        return topic != null
                && position.partition() < topic.partitions().size()
                && !position.isAdded()
                && (hold == null || hold.retry().isExpired());
    }

    /** Returns the topic's positions after the changes that Kafka's state calls for. */
    private List<Position> prepare(String name, List<Position> positions, View view) throws SQLException {
        Topic topic = view.topics().get(name);
        Hold failed = unprepared.get(name);
        if (topic == null
                || refusalOf(positions).isPresent()
                || (failed != null && !failed.retry().isExpired())) {
            return positions;
        }
        try {
            boolean hasChanged = change(name, topic, positions, view);
            unprepared.remove(name);
            return hasChanged ? table.load(List.of(name)) : positions;
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            unprepared.put(name, new Hold(KafkaErrors.describe(e, config.kafka(), "Describe"), SLOW_RETRY_INTERVAL));
            return positions;
        }
    }

    private boolean change(String name, Topic topic, List<Position> positions, View view) throws SQLException {
        if (positions.isEmpty()) {
            Map<TopicPartition, Long> oldest = watch.offsets(topic.partitions(), OffsetSpec.earliest());
            Map<TopicPartition, Long> ends = watch.stableEnds(topic.partitions());
            List<Start> starts = topic.partitions().stream()
                    .map(each ->
                            new Start(each.partition(), oldest.getOrDefault(each, 0L), ends.getOrDefault(each, 0L)))
                    .toList();
            beginnings.create(inboundOf(name), name, topic.id(), starts, false);
            return true;
        }
        if (!isOf(topic, positions)) {
            // The view may be older than the seek that has stored the new topic's id.
            if (watch.describe(name).filter(now -> !isOf(now, positions)).isPresent()) {
                table.refuse(positions, RECREATED);
            }
            return true;
        }
        return addPartitions(name, topic, positions) || openBarriers(positions, view);
    }

    /** They begin at 0 and not at their oldest record, so that records which have expired unread are noticed. */
    private boolean addPartitions(String name, Topic topic, List<Position> positions) throws SQLException {
        Set<Integer> known = positions.stream().map(Position::partition).collect(Collectors.toSet());
        List<Start> added = topic.partitions().stream()
                .filter(each -> !known.contains(each.partition()))
                .map(each -> new Start(each.partition(), 0, 0))
                .toList();
        if (added.isEmpty()) {
            return false;
        }
        beginnings.create(inboundOf(name), name, topic.id(), added, true);
        if (topic.partitions().size() % positions.size() != 0) {
            LOG.warn(
                    "A received topic has gone from {} to {} partitions, which is no multiple. Keys have moved between the"
                            + " old partitions, and their unread events may be handled out of order: topic={}",
                    positions.size(),
                    topic.partitions().size(),
                    name);
        }
        return true;
    }

    private boolean openBarriers(List<Position> positions, View view) throws SQLException {
        boolean hasOpened = false;
        for (Position position : positions) {
            TopicPartition partition = partitionOf(position);
            if (position.isAdded()
                    && barriers.isOpen(
                            partition, view.ends().getOrDefault(partition, 0L), lower -> offsetsOf(lower, positions))) {
                table.openBarrier(position);
                hasOpened = true;
            }
        }
        return hasOpened;
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsetsOf(
            Set<TopicPartition> wanted, List<Position> positions) {
        return positions.stream()
                .filter(position -> wanted.contains(partitionOf(position)))
                .collect(Collectors.toMap(
                        TopicGates::partitionOf, position -> new OffsetAndMetadata(position.nextOffset())));
    }

    private static long lag(List<Position> positions, View view) {
        return positions.stream()
                .mapToLong(position ->
                        Math.max(0, view.ends().getOrDefault(partitionOf(position), 0L) - position.nextOffset()))
                .sum();
    }

    private static Optional<String> refusalOf(List<Position> positions) {
        return positions.stream()
                .flatMap(position -> Optional.ofNullable(position.refusal()).stream())
                .findFirst();
    }

    private static boolean isOf(Topic topic, List<Position> positions) {
        return positions.stream().allMatch(position -> position.topicId().equals(topic.id()));
    }

    private static Map<String, List<Position>> byTopic(List<Position> positions) {
        return positions.stream().collect(Collectors.groupingBy(Position::topic));
    }

    private String inboundOf(String topic) {
        return Objects.requireNonNull(inboundOfTopic.get(topic));
    }

    static TopicPartition partitionOf(Position position) {
        return new TopicPartition(position.topic(), position.partition());
    }
}
