package io.tailrace.operations.progress;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.offsets.PartitionBacklog;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.postgres.format.PositionJson;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/**
 * How far the engines, the router and the executors have read, from their positions and offsets in Kafka.
 *
 * @param captureAges by source, the age of the last commit or heartbeat that the engine has read; absent without a recent position
 * @param groups by consumer group id
 * @param positions by source, the engine's last position
 */
public record KafkaProgress(
        Map<String, Duration> captureAges, Map<String, Group> groups, Map<String, String> positions) {

    /** A part is behind, and a row is late, after this time. */
    public static final Duration MAX_AGE = Duration.ofMinutes(1);

    /** Younger rows are simply on their way, or their offsets are not committed yet. */
    public static final Duration USUAL_DELAY = Duration.ofSeconds(15);

    private static final int MAX_FRONT_ROWS = 500;

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration ARRIVAL_SPAN = Duration.ofMinutes(1);
    private static final Duration SAMPLE_TIME = Duration.ofSeconds(2);
    private static final int MAX_POSITIONS = 20_000;

    /**
     * The progress of a consumer group.
     *
     * @param backlog unfinished rows, estimated from a sample
     * @param oldest the age of the oldest unfinished record, or zero
     * @param arrivals the rows a second that came in the last minute; zero without a backlog, which the estimate needs
     * @param running the rows that are known to run, and were therefore taken out of the other figures
     */
    public record Group(
            int members,
            boolean hasOffsets,
            long backlog,
            Duration oldest,
            double arrivals,
            BacklogFront front,
            int running) {

        public Group(
                int members, boolean hasOffsets, long backlog, Duration oldest, double arrivals, BacklogFront front) {
            this(members, hasOffsets, backlog, oldest, arrivals, front, 0);
        }

        /** Whether the group has never started, and nothing waits for it. */
        public boolean isUnused() {
            return members == 0 && !hasOffsets && backlog == 0;
        }
    }

    /**
     * Whether an engine has stored another position, or a group has finished a record that was late.
     *
     * @param id the name of the engine's source, or the id of the group
     */
    public boolean hasMovedSince(KafkaProgress earlier, String id) {
        Group group = groups.get(id);
        Group before = earlier.groups.get(id);
        return (group != null && before != null)
                ? group.front().hasMovedSince(before.front())
                : !Objects.equals(positions.get(id), earlier.positions.get(id));
    }

    /** Returns the channels that have handlers: commands and the subscriptions. */
    public static List<String> executorChannels(TailraceConfig config) {
        return config.channels().stream()
                .filter(channel -> !channel.equals(Topics.EVENTS))
                .toList();
    }

    static KafkaConfig withTimeouts(TailraceConfig config) {
        return ClientSettings.withShortTimeouts(config.kafka(), READ_TIMEOUT);
    }

    static KafkaProgress read(TailraceConfig config, Admin admin, Clock clock) {
        try (TopicScanner scanner = TopicScanner.forPeeking(withTimeouts(config))) {
            return new Reader(config, admin, scanner, clock, false).read();
        }
    }

    /** Like {@link #read}, but a backlog that is not late is counted in offsets, and there are no arrivals. */
    static KafkaProgress readBriefly(TailraceConfig config, Admin admin, TopicScanner scanner, Clock clock) {
        return new Reader(config, admin, scanner, clock, true).read();
    }

    private record Reader(TailraceConfig config, Admin admin, TopicScanner scanner, Clock clock, boolean isBrief) {

        KafkaProgress read() {
            Topics topics = config.topicNames();
            Set<TopicPartition> raw = partitions(topics.rawEvents(), topics.rawCommands());
            Map<String, Group> groups = new HashMap<>();
            String router = config.namespace().routerApplicationId();
            Map<String, KafkaFuture<ConsumerGroupDescription>> described = describeGroups();
            groups.put(router, group(described, router, raw));
            for (TailraceConfig source : config.eachSource()) {
                // With several sources, the records in the commands topic may all belong to another one.
                Set<TopicPartition> commands = config.sources().size() == 1 ? partitions(topics.commands()) : Set.of();
                groups.put(
                        groupOf(source, Topics.COMMANDS), group(described, groupOf(source, Topics.COMMANDS), commands));
                Map<String, Enrollment> enrolled =
                        config.subscriptions().isEmpty() ? Map.of() : UnreadEvents.enrollments(source);
                config.subscriptions()
                        .forEach(each -> groups.put(
                                groupOf(source, each.name()),
                                subscription(
                                        members(described, groupOf(source, each.name())),
                                        source,
                                        each,
                                        Optional.ofNullable(enrolled.get(each.name())))));
            }
            Map<String, String> positions = new HashMap<>();
            return new KafkaProgress(captureAges(positions), groups, positions);
        }

        /** Reads only the stable tail, so that neither an open transaction nor a source without a position delays the report. */
        private Map<String, Duration> captureAges(Map<String, String> positions) {
            Map<String, Duration> ages = new HashMap<>();
            TopicPartition partition = new TopicPartition(config.topicNames().positions(), 0);
            if (partitions(partition.topic()).isEmpty()) {
                return ages;
            }
            Map<Bytes, String> sources = new HashMap<>();
            config.eachSource()
                    .forEach(one ->
                            sources.put(Bytes.utf8(one.slot()), one.source().name()));
            long end = scanner.endOffsets(Set.of(partition)).getOrDefault(partition, 0L);
            ScanLimit limit = limit();
            for (int tail = 20; tail <= MAX_POSITIONS && ages.size() < sources.size(); tail *= 10) {
                Map<TopicPartition, Long> from = Map.of(partition, Math.max(0, end - tail));
                ScanResult result = scanner.scan(from, Map.of(partition, end), limit, record -> {
                    String source = record.key() == null ? null : sources.get(Bytes.of(record.key()));
                    if (source != null && record.value() != null) {
                        String position = Bytes.of(record.value()).utf8();
                        positions.put(source, position);
                        OptionalLong time = PositionJson.findReadUpToMs(position);
                        // A first position has no commit time, and a stored one may lack it.
                        ages.put(source, age(time.orElse(record.timestamp())));
                    }
                });
                result.throwIfTimedOut();
            }
            return ages;
        }

        private static String groupOf(TailraceConfig source, String channel) {
            return source.namespace().executorGroup(channel, source.source().name());
        }

        /** @param inputs partitions that count from their start if the group has no offset for them */
        private Group group(
                Map<String, KafkaFuture<ConsumerGroupDescription>> described, String id, Set<TopicPartition> inputs) {
            Collection<MemberDescription> members = members(described, id);
            GroupProgress progress =
                    GroupProgress.read(admin, id).only(isRead(members).or(inputs::contains));
            return group(members, progress, progress.including(inputs).backlog(scanner, limit()), _ -> true);
        }

        private Group subscription(
                Collection<MemberDescription> members,
                TailraceConfig source,
                SubscriptionConfig subscription,
                Optional<Enrollment> enrollment) {
            String name = subscription.name();
            UnreadEvents unread = enrollment
                    .map(each -> UnreadEvents.of(admin, source, name, each))
                    .orElseGet(() -> UnreadEvents.inDestinations(admin, source, name, subscription.events()));
            Map<TopicPartition, PartitionBacklog> backlogs = new HashMap<>(unread.backlog(admin, scanner, limit()));
            if (enrollment.isEmpty()) {
                backlogs.keySet().removeIf(isRead(members).negate());
            }
            return group(
                    members,
                    unread.progress(),
                    backlogs,
                    record -> unread.takes(record)
                            && !subscription.skipsAsHistory(KafkaHeaders.fromKafka(record.headers())));
        }

        /** A group keeps its offsets for topics that it no longer reads. */
        private static Predicate<TopicPartition> isRead(Collection<MemberDescription> members) {
            Set<String> assigned = new HashSet<>();
            members.forEach(
                    member -> member.assignment().topicPartitions().forEach(each -> assigned.add(each.topic())));
            return partition -> assigned.isEmpty() || assigned.contains(partition.topic());
        }

        private Group group(
                Collection<MemberDescription> members,
                GroupProgress progress,
                Map<TopicPartition, PartitionBacklog> backlogs,
                Predicate<ConsumerRecord<byte[], byte[]>> takes) {
            Map<TopicPartition, PartitionBacklog> late = new HashMap<>(backlogs);
            late.values().removeIf(backlog -> !isLate(backlog.oldestMs().orElse(Long.MAX_VALUE)));
            Map<TopicPartition, BacklogSample> samples = sample(isBrief ? late : backlogs, takes);
            double rows = isBrief && late.isEmpty()
                    ? backlogs.values().stream()
                            .mapToLong(PartitionBacklog::records)
                            .sum()
                    : samples.values().stream()
                            .mapToDouble(BacklogSample::unfinishedRows)
                            .sum();
            long oldestMs = backlogs.values().stream()
                    .flatMapToLong(backlog -> backlog.oldestMs().stream())
                    .min()
                    .orElse(Long.MAX_VALUE);
            double arrivals = isBrief || samples.isEmpty() ? 0 : recentRows(backlogs, takes) / ARRIVAL_SPAN.toSeconds();
            // A sample without a row does not prove that no row follows it.
            long backlog = Math.max(samples.isEmpty() ? 0 : 1, Math.round(rows));
            return new Group(
                    members.size(),
                    !progress.partitions().isEmpty(),
                    backlog,
                    age(oldestMs),
                    arrivals,
                    front(backlogs, late, samples));
        }

        private BacklogFront front(
                Map<TopicPartition, PartitionBacklog> backlogs,
                Map<TopicPartition, PartitionBacklog> late,
                Map<TopicPartition, BacklogSample> samples) {
            Map<TopicPartition, Set<Long>> offsets = new HashMap<>();
            late.forEach((partition, backlog) -> {
                Set<Long> unfinished = new HashSet<>(backlog.progress().unfinished());
                unfinished.add(backlog.firstOffset());
                unfinished.addAll(backlog.progress().beyond().firstUnfinished().values());
                offsets.put(partition, unfinished);
            });
            completeFronts(backlogs, samples);
            List<BacklogFront.Row> all = samples.values().stream()
                    .flatMap(sample -> sample.front().rows().stream())
                    .sorted(Comparator.comparingLong(BacklogFront.Row::timestampMs))
                    .toList();
            LongStream.Builder rest = LongStream.builder();
            all.stream().skip(MAX_FRONT_ROWS).forEach(row -> rest.add(row.timestampMs()));
            backlogs.forEach((partition, backlog) -> {
                BacklogSample sample = samples.get(partition);
                (sample == null ? backlog.oldestMs() : sample.front().restSinceMs()).ifPresent(rest);
            });
            int keys = late.values().stream()
                    .mapToInt(backlog -> backlog.progress().unfinished().size())
                    .sum();
            return new BacklogFront(
                    offsets,
                    all.stream().limit(MAX_FRONT_ROWS).toList(),
                    keys,
                    rest.build().min());
        }

        /** Reads on at the unfinished rows that lie beyond the samples. Running out of time makes the rest seem older. */
        private void completeFronts(
                Map<TopicPartition, PartitionBacklog> backlogs, Map<TopicPartition, BacklogSample> samples) {
            Deadline deadline = Deadline.after(SAMPLE_TIME);
            Function<TopicPartition, BacklogSample> sampleOf =
                    partition -> Objects.requireNonNull(samples.get(partition));
            while (!deadline.isExpired()) {
                Map<TopicPartition, Long> from = new HashMap<>();
                Map<TopicPartition, Long> ends = new HashMap<>();
                samples.forEach((partition, sample) -> sample.front().skip().ifPresent(offset -> {
                    from.put(partition, offset);
                    long end = Objects.requireNonNull(backlogs.get(partition)).end();
                    ends.put(partition, Math.min(end, offset + BacklogSample.MAX_RECORDS));
                }));
                if (from.isEmpty()) {
                    return;
                }
                ScanResult result = scanner.scan(
                        from,
                        ends,
                        ScanLimit.total(SAMPLE_TIME),
                        record ->
                                sampleOf.apply(TopicScanner.partitionOf(record)).addToFront(record));
                ends.keySet().removeAll(result.stoppedAt().keySet());
                ends.forEach(
                        (partition, end) -> sampleOf.apply(partition).front().reached(end));
            }
        }

        private boolean isLate(long timeMs) {
            return age(timeMs).compareTo(MAX_AGE) > 0;
        }

        /** Samples the partitions that have a backlog. Running out of time only makes the estimate coarser. */
        private Map<TopicPartition, BacklogSample> sample(
                Map<TopicPartition, PartitionBacklog> backlogs, Predicate<ConsumerRecord<byte[], byte[]>> takes) {
            Map<TopicPartition, BacklogSample> samples = new HashMap<>();
            Map<TopicPartition, Long> from = new HashMap<>();
            Map<TopicPartition, Long> ends = new HashMap<>();
            backlogs.forEach((partition, backlog) -> {
                if (backlog.records() > 0) {
                    samples.put(partition, new BacklogSample(backlog, takes, clock.millis() - USUAL_DELAY.toMillis()));
                    from.put(partition, backlog.firstOffset());
                    ends.put(partition, backlog.end());
                }
            });
            Function<TopicPartition, BacklogSample> sampleOf =
                    partition -> Objects.requireNonNull(samples.get(partition));
            ScanResult result = scanner.scan(
                    from,
                    ends,
                    ScanLimit.total(SAMPLE_TIME),
                    partition -> sampleOf.apply(partition).isFull(),
                    record -> sampleOf.apply(TopicScanner.partitionOf(record)).add(record));
            samples.keySet().stream()
                    .filter(partition -> !result.stoppedAt().containsKey(partition))
                    .map(sampleOf)
                    .forEach(BacklogSample::reachedEnd);
            return samples;
        }

        /** Takes a sample of its own, because a bulk insert has far fewer markers than the rows that follow it. */
        private double recentRows(
                Map<TopicPartition, PartitionBacklog> backlogs, Predicate<ConsumerRecord<byte[], byte[]>> takes) {
            long sinceMs = clock.millis() - ARRIVAL_SPAN.toMillis();
            Map<TopicPartition, PartitionBacklog> recent = new HashMap<>();
            AdminCalls.listOffsets(admin, backlogs.keySet(), OffsetSpec.forTimestamp(sinceMs))
                    .forEach((partition, first) -> {
                        // Kafka answers -1 for a partition without a record since then.
                        if (first >= 0) {
                            long end = Objects.requireNonNull(backlogs.get(partition))
                                    .end();
                            OffsetMetadata unread = OffsetMetadata.offsetOnly(first);
                            recent.put(
                                    partition,
                                    new PartitionBacklog(unread, first, OptionalLong.of(sinceMs), first, end));
                        }
                    });
            return sample(recent, takes).values().stream()
                    .mapToDouble(BacklogSample::unfinishedRows)
                    .sum();
        }

        private ScanLimit limit() {
            return ScanLimit.total(ClientSettings.callTimeout(config.kafka(), READ_TIMEOUT));
        }

        /** Asks for all groups at once, because the client waits 100 ms before it asks again in the classic protocol. */
        private Map<String, KafkaFuture<ConsumerGroupDescription>> describeGroups() {
            List<String> ids = new ArrayList<>(List.of(config.namespace().routerApplicationId()));
            config.eachSource()
                    .forEach(source -> executorChannels(source).forEach(channel -> ids.add(groupOf(source, channel))));
            return admin.describeConsumerGroups(ids).describedGroups();
        }

        private static Collection<MemberDescription> members(
                Map<String, KafkaFuture<ConsumerGroupDescription>> described, String id) {
            try {
                return AdminCalls.await(Objects.requireNonNull(described.get(id)))
                        .members();
            } catch (GroupIdNotFoundException _) {
                return List.of();
            }
        }

        private Set<TopicPartition> partitions(String... topics) {
            Set<TopicPartition> all = new HashSet<>();
            AdminCalls.describeExisting(admin, List.of(topics))
                    .forEach((name, topic) ->
                            topic.partitions().forEach(each -> all.add(new TopicPartition(name, each.partition()))));
            return all;
        }

        private Duration age(long timeMs) {
            return Duration.ofMillis(Math.max(0, clock.millis() - timeMs));
        }
    }
}
