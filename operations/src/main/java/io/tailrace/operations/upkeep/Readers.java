package io.tailrace.operations.upkeep;

import io.tailrace.broker.Ask;
import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.CommitNote;
import io.tailrace.broker.KafkaHeaders;
import io.tailrace.broker.RecordsByOffset;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.Database;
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
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Checks whether the router and executors have consumed all records written before a given time. A record's timestamp
 * is never later than its write, so all such records precede the offset that Kafka returns for that time.
 */
final class Readers {

    private static final Duration POLL = Duration.ofMillis(200);

    /** Allows open transactions to end and their markers to be written. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** @param notes whether the group's offset metadata lists unfinished records */
    private record Reader(String name, String group, List<String> topics, boolean notes) {}

    /**
     * The result of a consumer lag check.
     *
     * @param behind describes the lag, for the log; empty if all groups have caught up
     * @param inHand the rows that were consumed but are not finished
     */
    record Passed(Optional<String> behind, InHand inHand) {

        static Passed not(String behind) {
            return new Passed(Optional.of(behind), InHand.NONE);
        }
    }

    private final TailraceConfig config;
    private final Reader router;
    private final Reader executor;

    /** @param x commands or a subscription; for a subscription, only the retry and redelivery topics are checked */
    Readers(TailraceConfig config, String x) {
        Topics topics = config.topicNames();
        boolean isCommands = x.equals(Topics.COMMANDS);
        this.config = config;
        this.router = new Reader(
                "router",
                config.namespace().routerApplicationId(),
                isCommands ? List.of(topics.rawCommands(), topics.retry(x)) : List.of(topics.retry(x)),
                false);
        this.executor = new Reader(
                "executor",
                config.namespace().executorGroup(x, config.source().name()),
                isCommands ? List.of(topics.commands(), topics.redelivery(x)) : List.of(topics.redelivery(x)),
                true);
    }

    /** @param instantMs in epoch milliseconds */
    Passed passed(long instantMs) {

        try (Admin admin = Clients.admin(config.kafka())) {
            // The router has no unfinished records below its committed offset.
            Passed routed = passed(admin, router, instantMs);
            return routed.behind().isPresent() ? routed : passed(admin, executor, instantMs);
        } catch (UnknownTopicOrPartitionException missing) {
            return Passed.not("a topic is missing: " + missing.getMessage());
        }
    }

    /**
     * Records below the read offset in the metadata are finished, except for the listed keys. Records that did not fit
     * into the metadata count as unread.
     */
    private Passed passed(Admin admin, Reader reader, long instantMs) {
        Map<TopicPartition, Long> wanted = wanted(admin, reader.topics(), instantMs);
        wanted.keySet()
                .removeIf(partition -> partition.partition() >= config.topics().partitions());
        Map<TopicPartition, OffsetAndMetadata> committed = Ask.committed(admin, reader.group());
        Map<TopicPartition, Long> gaps = new HashMap<>();
        Map<TopicPartition, List<Long>> listed = new HashMap<>();
        for (Map.Entry<TopicPartition, Long> each : wanted.entrySet()) {
            OffsetAndMetadata stands = committed.get(each.getKey());
            if (stands == null) {
                return Passed.not("the %s has no committed offset for %s".formatted(reader.name(), each.getKey()));
            }
            CommitNote note = reader.notes()
                    ? CommitNote.parse(stands.offset(), stands.metadata())
                    : CommitNote.none(stands.offset());
            if (note.read() < each.getValue()) {
                gaps.put(each.getKey(), note.read());
            }
            List<Long> open = note.unfinished().stream()
                    .filter(offset -> offset < each.getValue())
                    .toList();
            if (!open.isEmpty()) {
                listed.put(each.getKey(), open);
            }
        }
        Optional<TopicPartition> behind = gaps.isEmpty() ? Optional.empty() : firstRecord(gaps, wanted);
        if (behind.isPresent()) {
            return Passed.not("the %s is lagging on %s at offset %d"
                    .formatted(reader.name(), behind.get(), gaps.getOrDefault(behind.get(), 0L)));
        }
        return unfinished(listed)
                .map(inHand -> new Passed(Optional.empty(), inHand))
                .orElseGet(() -> Passed.not(
                        "cannot read the unfinished records of the %s: %s".formatted(reader.name(), listed.keySet())));
    }

    /** Returns the offset that a group must have reached in each partition. */
    private static Map<TopicPartition, Long> wanted(Admin admin, List<String> topics, long instantMs) {
        List<TopicPartition> partitions = Ask.partitions(admin, topics);
        var wanted = Ask.offsets(admin, partitions, OffsetSpec.forTimestamp(instantMs));
        wanted.values().removeIf(offset -> offset < 0);
        Ask.offsets(admin, partitions, OffsetSpec.latest()).forEach(wanted::putIfAbsent);
        return wanted;
    }

    /** The keys and ids of the records at these offsets; empty if one of them cannot be read. */
    private Optional<InHand> unfinished(Map<TopicPartition, List<Long>> listed) {
        Set<String> keys = new HashSet<>();
        List<UUID> ids = new ArrayList<>();
        for (var each : listed.entrySet()) {
            try (RecordsByOffset records =
                    new RecordsByOffset(config.kafka(), each.getKey().topic())) {
                for (var record : records.at(each.getKey().partition(), new TreeSet<>(each.getValue()))) {
                    Headers headers = KafkaHeaders.from(record.headers());
                    headers.text(HeaderName.CE_PARTITIONKEY).ifPresent(keys::add);
                    headers.text(HeaderName.CE_ID).flatMap(Database::uuid).ifPresent(ids::add);
                }
            } catch (TimeoutException late) {
                return Optional.empty();
            }
        }
        int wanted = listed.values().stream().mapToInt(List::size).sum();
        return ids.size() == wanted ? Optional.of(new InHand(keys, Set.copyOf(ids))) : Optional.empty();
    }

    /**
     * Finds a partition with an unread record before its target offset. Comparing offsets is not enough, because a
     * group does not commit past the last transaction marker of an idle topic.
     */
    private Optional<TopicPartition> firstRecord(Map<TopicPartition, Long> gaps, Map<TopicPartition, Long> wanted) {
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());

        // Retention may have deleted the committed offset. Deleted records and markers are not lag.
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(settings)) {
            consumer.assign(gaps.keySet());
            gaps.forEach(consumer::seek);
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            List<TopicPartition> open = new ArrayList<>(gaps.keySet());
            while (!open.isEmpty()) {
                if (System.nanoTime() - deadline > 0) {
                    return Optional.of(open.get(0));
                }
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
                    if (record.offset() < wanted.getOrDefault(partition, 0L)) {
                        return Optional.of(partition);
                    }
                }
                open.removeIf(partition -> consumer.position(partition) >= wanted.getOrDefault(partition, 0L));
            }
            return Optional.empty();
        }
    }
}
