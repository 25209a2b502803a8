package io.tailrace.operations.progress;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.offsets.PartitionBacklog;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.subscription.SubscriptionInput;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Where Kafka has the events of one source that a subscription has not finished: in its redelivery topic, in the stream,
 * and in the ranges of its catch-up. The group's offsets alone do not tell. It has none in the stream until its catch-up
 * ends, and may keep those of the ranges afterwards. Immutable.
 */
public final class UnreadEvents {
    /** Only a subscription that is down or far behind has many records of others before its first. */
    private static final Duration SEARCH_TIME = Duration.ofSeconds(2);

    private final String redelivery;
    private final String source;
    private final SubscriptionInput input;
    private final boolean isPlanned;
    private final GroupProgress progress;

    private UnreadEvents(Admin admin, TailraceConfig config, String subscription, Enrollment enrollment) {
        String group =
                config.namespace().executorGroup(subscription, config.source().name());
        this.redelivery = config.topicNames().redelivery(subscription);
        this.source = config.ceSource();
        this.input = new SubscriptionInput(config, enrollment);
        this.isPlanned =
                enrollment.catchUp().map(each -> each.ranges().isPresent()).orElse(true);
        GroupProgress committed = new OffsetCheckpoint(config, group).progress(admin);
        this.progress = enrollment.spans().isEmpty()
                ? committed
                : withInputs(admin, config.topicNames(), enrollment, committed.only(partition -> endOf(partition) > 0));
    }

    /** @param config restricted to one source */
    public static UnreadEvents of(Admin admin, TailraceConfig config, String subscription, Enrollment enrollment) {
        return new UnreadEvents(admin, config, subscription, enrollment);
    }

    /** For a subscription that has no enrollment: the events that match the patterns, wherever its group has offsets. */
    public static UnreadEvents inDestinations(
            Admin admin, TailraceConfig config, String subscription, List<String> patterns) {
        CatchUp all = new CatchUp(CatchUp.Origin.DESTINATIONS, patterns, "", List.of(), Optional.empty());
        return of(
                admin,
                config,
                subscription,
                new Enrollment(subscription, OnDeadLetter.AUTO, Map.of(), Patterns.NONE, false, Optional.of(all)));
    }

    /** Returns the enrollments of one source by subscription; none if no part has run. */
    public static Map<String, Enrollment> enrollments(TailraceConfig config) {
        try {
            return new Enrollments(config).read();
        } catch (UnknownTopicOrPartitionException nothingHasRun) {
            return Map.of();
        }
    }

    /** Adds the partitions in which the group has no offset yet. */
    private GroupProgress withInputs(Admin admin, Topics topics, Enrollment enrollment, GroupProgress committed) {
        Map<String, TopicDescription> existing =
                AdminCalls.describeExisting(admin, List.of(topics.subscriptionStream(), topics.rawEvents()));
        TopicDescription stream = existing.get(topics.subscriptionStream());
        Map<TopicPartition, OffsetMetadata> all = new HashMap<>(committed.partitions());
        for (TopicPartition partition : partitionsOf(stream)) {
            all.putIfAbsent(partition, OffsetMetadata.offsetOnly(0));
            enrollment.catchUp().ifPresent(catchUp -> all.put(partition, start(catchUp, stream, partition)));
        }
        boolean awaitsRawRanges = !isPlanned
                && enrollment
                        .catchUp()
                        .map(CatchUp::origin)
                        .filter(origin -> origin == CatchUp.Origin.RAW || origin == CatchUp.Origin.RAW_AGAIN)
                        .isPresent();
        return new GroupProgress(all)
                .including(awaitsRawRanges ? partitionsOf(existing.get(topics.rawEvents())) : List.of());
    }

    private static OffsetMetadata start(CatchUp catchUp, @Nullable TopicDescription stream, TopicPartition partition) {
        boolean isRecorded = stream != null
                && stream.topicId().toString().equals(catchUp.streamId())
                && partition.partition() < catchUp.streamStart().size();
        return OffsetMetadata.offsetOnly(isRecorded ? catchUp.streamStart().get(partition.partition()) : 0);
    }

    private static List<TopicPartition> partitionsOf(@Nullable TopicDescription topic) {
        return topic == null
                ? List.of()
                : topic.partitions().stream()
                        .map(each -> new TopicPartition(topic.name(), each.partition()))
                        .toList();
    }

    /** Returns the partitions that the subscription reads or will read, each with the offset at which it goes on. */
    public GroupProgress progress() {
        return progress;
    }

    private long endOf(TopicPartition partition) {
        return !isPlanned || partition.topic().equals(redelivery) ? Long.MAX_VALUE : input.endOf(partition);
    }

    /** Whether a record of those partitions is for the subscription. */
    public boolean takes(ConsumerRecord<byte[], byte[]> record) {
        return record.topic().equals(redelivery)
                ? source.equals(KafkaHeaders.text(record, HeaderName.CE_SOURCE))
                : input.takes(record);
    }

    /** Returns the given ends of partitions, but none beyond what the subscription reads. */
    public Map<TopicPartition, Long> limit(Map<TopicPartition, Long> ends) {
        Map<TopicPartition, Long> limited = new HashMap<>(ends);
        limited.replaceAll((partition, end) -> Math.min(end, endOf(partition)));
        return limited;
    }

    /**
     * Like {@link GroupProgress#backlog}, but a partition's backlog begins at the first record that the subscription
     * takes. If the search for that record takes too long, the backlog begins where the search has stopped.
     *
     * @throws TimeoutException if the limit expires
     */
    public Map<TopicPartition, PartitionBacklog> backlog(Admin admin, TopicScanner scanner, ScanLimit limit) {
        record Found(long offset, long timestampMs, boolean isTaken) {}
        // A consumer would wait 100 ms for the metadata of each subscription's redelivery topic.
        Map<TopicPartition, Long> ends = limit(AdminCalls.listOffsets(
                admin, progress.partitions().keySet(), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED));
        Map<TopicPartition, Found> found = new HashMap<>();
        Deadline search = Deadline.after(SEARCH_TIME);
        Predicate<TopicPartition> isDone = partition -> Optional.ofNullable(found.get(partition))
                .filter(last -> last.isTaken() || search.isExpired())
                .isPresent();
        ScanResult result = scanner.scan(
                progress.finishedUpTo(),
                ends,
                limit,
                isDone,
                record -> found.merge(
                        TopicScanner.partitionOf(record),
                        new Found(record.offset(), record.timestamp(), takes(record)),
                        (last, next) -> last.isTaken() ? last : next));
        result.throwIfTimedOut();

        Map<TopicPartition, PartitionBacklog> backlogs = new HashMap<>();
        progress.partitions().forEach((partition, read) -> {
            long end = ends.getOrDefault(partition, 0L);
            Found first = found.get(partition);
            backlogs.put(
                    partition,
                    first != null && (first.isTaken() || result.stoppedAt().containsKey(partition))
                            ? new PartitionBacklog(
                                    read, first.offset(), OptionalLong.of(first.timestampMs()), first.offset(), end)
                            : new PartitionBacklog(read, Math.max(end, read.offset()), OptionalLong.empty(), end, end));
        });
        return backlogs;
    }
}
