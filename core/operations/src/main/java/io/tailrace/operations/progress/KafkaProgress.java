package io.tailrace.operations.progress;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.offsets.OffsetMetadata;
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
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.TimeoutException;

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
        Map<String, Object> settings = ClientSettings.consumer(withTimeouts(config));
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 5);
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 16_384);
        try (KafkaConsumer<byte[], byte[]> consumer = KafkaClients.consumer(settings)) {
            return new Reader(config, admin, consumer, clock).read();
        }
    }

    private record Reader(TailraceConfig config, Admin admin, KafkaConsumer<byte[], byte[]> consumer, Clock clock) {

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
            consumer.assign(Set.of(partition));
            long end = consumer.endOffsets(Set.of(partition)).getOrDefault(partition, 0L);
            long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
            for (int tail = 20; tail <= MAX_POSITIONS && ages.size() < sources.size(); tail *= 10) {
                consumer.seek(partition, Math.max(0, end - tail));
                while (consumer.position(partition) < end) {
                    for (var record : poll(deadline)) {
                        String source = record.key() == null ? null : sources.get(Bytes.of(record.key()));
                        if (source != null && record.value() != null) {
                            OptionalLong time = PositionJson.findReadUpToMs(
                                    Bytes.of(record.value()).utf8());
                            // A first position and one of release 0.1.0 have no commit time.
                            ages.put(source, age(time.orElse(record.timestamp())));
                        }
                    }
                }
            }
            return ages;
        }

        private ConsumerRecords<byte[], byte[]> poll(long deadlineNanos) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new TimeoutException("reading Kafka partitions " + consumer.assignment() + " took too long");
            }
            return consumer.poll(Duration.ofMillis(50));
        }

        /** @param inputs partitions that count from their start if the group has no offset for them */
        private Group group(String id, Set<TopicPartition> inputs) {
            Collection<MemberDescription> members = members(id);
            Set<String> assigned = new HashSet<>();
            members.forEach(
                    member -> member.assignment().topicPartitions().forEach(each -> assigned.add(each.topic())));
            Map<TopicPartition, OffsetMetadata> progress = new HashMap<>();
            Map<TopicPartition, Long> offsets = new HashMap<>();
            inputs.forEach(partition -> progress.put(partition, OffsetMetadata.offsetOnly(0)));
            AdminCalls.committedOffsets(admin, id).forEach((partition, committed) -> {
                // A group keeps its offsets for topics that it no longer reads.
                if (assigned.isEmpty() || assigned.contains(partition.topic()) || inputs.contains(partition)) {
                    OffsetMetadata metadata = OffsetMetadata.parse(committed.offset(), committed.metadata());
                    progress.put(partition, metadata);
                    offsets.put(partition, metadata.readUpTo());
                }
            });
            consumer.assign(progress.keySet());
            progress.forEach((partition, metadata) -> consumer.seek(partition, metadata.offset()));
            Map<TopicPartition, Long> ends = consumer.endOffsets(progress.keySet());
            long backlog = 0;
            long oldestMs = Long.MAX_VALUE;
            for (var first : firstRecords(ends).entrySet()) {
                OffsetMetadata metadata = Objects.requireNonNull(progress.get(first.getKey()));
                long read = Math.max(metadata.readUpTo(), first.getValue().offset());
                backlog += Math.max(0, ends.getOrDefault(first.getKey(), 0L) - read)
                        + metadata.unfinished().size();
                oldestMs = Math.min(oldestMs, first.getValue().timestamp());
            }
            return new Group(members.size(), offsets, backlog, age(oldestMs));
        }

        /** Offsets alone do not show a backlog, because an idle group stays before the last transaction marker. */
        private Map<TopicPartition, ConsumerRecord<byte[], byte[]>> firstRecords(Map<TopicPartition, Long> ends) {
            Map<TopicPartition, ConsumerRecord<byte[], byte[]>> first = new HashMap<>();
            Set<TopicPartition> open = new HashSet<>(ends.keySet());
            long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
            while (true) {
                open.removeIf(
                        each -> first.containsKey(each) || consumer.position(each) >= ends.getOrDefault(each, 0L));
                consumer.assign(open);
                if (open.isEmpty()) {
                    return first;
                }
                var records = poll(deadline);
                records.partitions()
                        .forEach(each -> first.put(each, records.records(each).get(0)));
            }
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
