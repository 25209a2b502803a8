package io.tailrace.cli.topics;

import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.offsets.GroupProgress;
import io.tailrace.broker.offsets.OffsetMetadata;
import io.tailrace.broker.read.ScanLimit;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.broker.topic.PartitionCountCheck;
import io.tailrace.broker.topic.TopicCatalog;
import io.tailrace.broker.topic.TopicSpec;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.operations.topics.Inventory;
import io.tailrace.operations.topics.RecordMover;
import io.tailrace.operations.topics.UnreadRecords;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the reasons why a namespace cannot grow that lie neither in its running parts nor in their unfinished work.
 * Changes nothing. Stateless.
 */
record GrowthCheck(Admin admin, Inventory inventory, Map<String, Integer> partitionCounts) {

    /** The audit feed and the dead letters are exempt, because a router may use their added partitions. */
    Optional<String> usedAddedPartitions() {
        Set<String> keyed = new HashSet<>(partitionCounts.keySet());
        keyed.remove(inventory.config().topicNames().auditFeed());
        inventory.deadLetterTopics().forEach(keyed::remove);
        try {
            new PartitionCountCheck(admin, inventory.config()).requireEmpty(keyed);
            return Optional.empty();
        } catch (StartRefused refused) {
            return Optional.ofNullable(refused.getMessage());
        }
    }

    /** Without it, a topic would be created later with the new count, but its group would have no offsets there. */
    Stream<String> missingTopics() {
        TailraceConfig config = inventory.config();
        return new TopicCatalog(config.topicNames(), config.topics())
                .routerTopics(List.of()).stream()
                        .map(TopicSpec::name)
                        .filter(topic -> !topic.equals(config.topicNames().operations()))
                        .filter(topic -> !partitionCounts.containsKey(topic))
                        .map("Topic %s is missing. Start the parts, which create it or say what to do"::formatted);
    }

    /** Release 0.4 looks for the payload of an encoded event in the raw partition that its key has now. */
    Stream<String> encodedBacklogs() {
        List<String> subscriptions = inventory.currentSubscriptions();
        return inventory.readers().stream()
                .filter(reader -> reader.source().isPresent())
                .filter(reader -> subscriptions.stream()
                        .anyMatch(name -> reader.topic()
                                .equals(inventory.config().topicNames().redelivery(name))))
                .flatMap(reader -> firstEncodedEvent(reader)
                        .map(unread -> ("Group %s has not handled the encoded event at offset %d of %s. An executor of"
                                        + " release 0.4 would make it a dead letter. Let the executors catch up, or add"
                                        + " --keep-backlog if none of them is that old")
                                .formatted(reader.group(), unread.offset(), unread.partition()))
                        .stream());
    }

    private Optional<GroupProgress.Unread> firstEncodedEvent(Inventory.Reader reader) {
        Map<TopicPartition, OffsetMetadata> offsets = new HashMap<>();
        GroupProgress.read(admin, reader.group())
                .only(partition -> !partitionCounts.containsKey(partition.topic()))
                .finishedUpTo()
                .forEach((partition, offset) -> offsets.put(partition, OffsetMetadata.offsetOnly(offset)));
        if (offsets.isEmpty()) {
            return Optional.empty();
        }
        try (TopicScanner scanner = new TopicScanner(inventory.config().kafka(), Map.of())) {
            return new GroupProgress(offsets)
                    .firstUnread(
                            scanner,
                            scanner.endOffsets(offsets.keySet()),
                            ScanLimit.idle(RecordMover.READ_TIMEOUT),
                            record -> KafkaHeaders.text(record, HeaderName.ENCODED) != null
                                    && UnreadRecords.isFor(reader, record));
        }
    }
}
