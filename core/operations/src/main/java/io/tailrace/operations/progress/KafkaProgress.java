package io.tailrace.operations.progress;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.offsets.GroupProgress;
import io.tailrace.broker.offsets.PartitionBacklog;
import io.tailrace.broker.read.ScanLimit;
import io.tailrace.broker.read.ScanResult;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.postgres.format.PositionJson;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/**
 * How far the engines, the router and the executors have read, from their positions and offsets in Kafka.
 *
 * @param captureAges by source, the age of the last commit or heartbeat that the engine has read; absent without a recent position
 * @param rawEnds the end offsets of the raw topics, which all engines share
 * @param groups by consumer group id
 */
public record KafkaProgress(
        Instant at, Map<String, Duration> captureAges, Map<TopicPartition, Long> rawEnds, Map<String, Group> groups) {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_POSITIONS = 20_000;

    /**
     * The progress of a consumer group.
     *
     * @param offsets how far the group has read; empty if it has never started
     * @param backlog unfinished records; approximate, because transaction markers also take offsets
     * @param oldest the age of the oldest unfinished record, or zero
     */
    public record Group(int members, Map<TopicPartition, Long> offsets, long backlog, Duration oldest) {}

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
            return new Reader(config, admin, scanner, clock).read();
        }
    }

    private record Reader(TailraceConfig config, Admin admin, TopicScanner scanner, Clock clock) {

        KafkaProgress read() {
            Topics topics = config.topicNames();
            Set<TopicPartition> raw = partitions(topics.rawEvents(), topics.rawCommands());
            Instant at = clock.instant();
            Map<TopicPartition, Long> rawEnds = AdminCalls.listOffsets(admin, raw, OffsetSpec.latest());
            Map<String, Group> groups = new HashMap<>();
            String router = config.namespace().routerApplicationId();
            groups.put(router, group(router, raw));
            for (SourceConfig source : config.sources()) {
                // With several sources, the records in the commands topic may all belong to another one.
                Set<TopicPartition> commands = config.sources().size() == 1 ? partitions(topics.commands()) : Set.of();
                for (String channel : executorChannels(config)) {
                    String id = config.namespace().executorGroup(channel, source.name());
                    groups.put(id, group(id, channel.equals(Topics.COMMANDS) ? commands : Set.of()));
                }
            }
            return new KafkaProgress(at, captureAges(), rawEnds, groups);
        }

        /** Reads only the stable tail, so that neither an open transaction nor a source without a position delays the report. */
        private Map<String, Duration> captureAges() {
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
            ScanLimit limit = ScanLimit.total(READ_TIMEOUT);
            for (int tail = 20; tail <= MAX_POSITIONS && ages.size() < sources.size(); tail *= 10) {
                Map<TopicPartition, Long> from = Map.of(partition, Math.max(0, end - tail));
                ScanResult result = scanner.scan(from, Map.of(partition, end), limit, record -> {
                    String source = record.key() == null ? null : sources.get(Bytes.of(record.key()));
                    if (source != null && record.value() != null) {
                        OptionalLong time = PositionJson.findReadUpToMs(
                                Bytes.of(record.value()).utf8());
                        // A first position and one of release 0.1.0 have no commit time.
                        ages.put(source, age(time.orElse(record.timestamp())));
                    }
                });
                result.throwIfTimedOut();
            }
            return ages;
        }

        /** @param inputs partitions that count from their start if the group has no offset for them */
        private Group group(String id, Set<TopicPartition> inputs) {
            Collection<MemberDescription> members = members(id);
            Set<String> assigned = new HashSet<>();
            members.forEach(
                    member -> member.assignment().topicPartitions().forEach(each -> assigned.add(each.topic())));
            // A group keeps its offsets for topics that it no longer reads.
            GroupProgress progress = GroupProgress.read(admin, id)
                    .only(each -> assigned.isEmpty() || assigned.contains(each.topic()) || inputs.contains(each));
            Collection<PartitionBacklog> backlogs = progress.including(inputs)
                    .backlog(scanner, ScanLimit.total(READ_TIMEOUT))
                    .values();
            long records =
                    backlogs.stream().mapToLong(PartitionBacklog::records).sum();
            long oldestMs = backlogs.stream()
                    .flatMapToLong(backlog -> backlog.oldestMs().stream())
                    .min()
                    .orElse(Long.MAX_VALUE);
            return new Group(members.size(), progress.readUpTo(), records, age(oldestMs));
        }

        private Collection<MemberDescription> members(String id) {
            try {
                var groups = AdminCalls.await(
                        admin.describeConsumerGroups(List.of(id)).all());
                return Objects.requireNonNull(groups.get(id)).members();
            } catch (GroupIdNotFoundException e) {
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
