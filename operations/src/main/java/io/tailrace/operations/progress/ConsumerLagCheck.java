package io.tailrace.operations.progress;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.operations.OperatorDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Checks whether the router and executors have consumed all records written before a given time. A record's timestamp
 * is never later than its write, so all such records precede the offset that Kafka returns for that time.
 */
public final class ConsumerLagCheck {

    /** Allows open transactions to end and their markers to be written. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    private record ConsumerGroup(String name, String group, List<String> topics) {}

    /**
     * The result of a consumer lag check.
     *
     * @param lag describes the lag, for the log; empty if all groups have caught up
     * @param inFlight the rows that were consumed but are not finished
     */
    public record LagResult(Optional<String> lag, InFlightRows inFlight) {

        public static LagResult lagging(String lag) {
            return new LagResult(Optional.of(lag), InFlightRows.NONE);
        }
    }

    private final TailraceConfig config;
    private final ConsumerGroup router;
    private final ConsumerGroup executor;

    /** @param channel commands or a subscription; for a subscription, only the retry and redelivery topics are checked */
    public ConsumerLagCheck(TailraceConfig config, String channel) {
        Topics topics = config.topicNames();
        boolean isCommands = channel.equals(Topics.COMMANDS);
        this.config = config;
        this.router = new ConsumerGroup(
                "router",
                config.namespace().routerApplicationId(),
                isCommands ? List.of(topics.rawCommands(), topics.retry(channel)) : List.of(topics.retry(channel)));
        this.executor = new ConsumerGroup(
                "executor",
                config.namespace().executorGroup(channel, config.source().name()),
                isCommands
                        ? List.of(topics.commands(), topics.redelivery(channel))
                        : List.of(topics.redelivery(channel)));
    }

    /** @param instantMs in epoch milliseconds */
    public LagResult check(long instantMs) {

        try (Admin admin = KafkaClients.admin(config.kafka())) {
            // The router has no unfinished records below its committed offset.
            LagResult routed = check(admin, router, instantMs);
            return routed.lag().isPresent() ? routed : check(admin, executor, instantMs);
        } catch (UnknownTopicOrPartitionException e) {
            return LagResult.lagging("a topic is missing: " + e.getMessage());
        }
    }

    /**
     * Records below the read offset in the metadata are finished, except for the listed keys. Records that did not fit
     * into the metadata count as unread.
     */
    private LagResult check(Admin admin, ConsumerGroup reader, long instantMs) {
        Map<TopicPartition, Long> target = targetOffsets(admin, reader.topics(), instantMs);
        // The configuration of an upkeep that an application has built itself is not fitted to the namespace.
        int used = PartitionHistory.readIfAllowed(config).count();
        target.keySet().removeIf(partition -> partition.partition() >= used);
        GroupProgress progress = GroupProgress.read(admin, reader.group());
        Map<TopicPartition, List<Long>> unfinishedOffsets = new HashMap<>();
        for (Map.Entry<TopicPartition, Long> each : target.entrySet()) {
            OffsetMetadata metadata = progress.partitions().get(each.getKey());
            if (metadata == null) {
                return LagResult.lagging(
                        "the %s has no committed offset for %s".formatted(reader.name(), each.getKey()));
            }
            List<Long> open = metadata.unfinished().stream()
                    .filter(offset -> offset < each.getValue())
                    .toList();
            if (!open.isEmpty()) {
                unfinishedOffsets.put(each.getKey(), open);
            }
        }
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            Optional<GroupProgress.Unread> lag =
                    progress.firstUnread(scanner, target, ScanLimit.total(READ_TIMEOUT), _ -> true);
            if (lag.isPresent()) {
                return LagResult.lagging("the %s is lagging on %s at offset %d"
                        .formatted(
                                reader.name(), lag.get().partition(), lag.get().offset()));
            }
        }
        return readUnfinished(unfinishedOffsets)
                .map(inFlight -> new LagResult(Optional.empty(), inFlight))
                .orElseGet(() -> LagResult.lagging("cannot read the unfinished records of the %s: %s"
                        .formatted(reader.name(), unfinishedOffsets.keySet())));
    }

    /** Returns the offset that a group must have reached in each partition. */
    private static Map<TopicPartition, Long> targetOffsets(Admin admin, List<String> topics, long instantMs) {
        List<TopicPartition> partitions = AdminCalls.listPartitions(admin, topics);
        var target = AdminCalls.listOffsets(admin, partitions, OffsetSpec.forTimestamp(instantMs));
        target.values().removeIf(offset -> offset < 0);
        AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest()).forEach(target::putIfAbsent);
        return target;
    }

    /** The keys and ids of the records at these offsets; empty if one of them cannot be read. */
    private Optional<InFlightRows> readUnfinished(Map<TopicPartition, List<Long>> unfinishedOffsets) {
        Set<String> keys = new HashSet<>();
        List<UUID> ids = new ArrayList<>();
        for (var each : unfinishedOffsets.entrySet()) {
            try (RecordFetcher records =
                    new RecordFetcher(config.kafka(), each.getKey().topic())) {
                for (var record : records.fetch(each.getKey().partition(), new TreeSet<>(each.getValue()))) {
                    Headers headers = KafkaHeaders.fromKafka(record.headers());
                    headers.text(HeaderName.CE_PARTITIONKEY).ifPresent(keys::add);
                    headers.text(HeaderName.CE_ID)
                            .flatMap(OperatorDatabase::parseUuid)
                            .ifPresent(ids::add);
                }
            } catch (TimeoutException _) {
                return Optional.empty();
            }
        }
        int target = unfinishedOffsets.values().stream().mapToInt(List::size).sum();
        return ids.size() == target ? Optional.of(new InFlightRows(keys, Set.copyOf(ids))) : Optional.empty();
    }
}
