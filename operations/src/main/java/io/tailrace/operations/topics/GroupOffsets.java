package io.tailrace.operations.topics;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Leads the stopped consumer groups of a namespace from its old partitions to the new ones. Stateless.
 *
 * @param admin closed by the caller
 */
public record GroupOffsets(Admin admin, Inventory inventory) {

    /**
     * Gives each group that has work valid offsets, as its own start would. A group that has never run and has no work
     * gets none, because offsets would make a new subscription look like an old one.
     *
     * @throws StartRefused if an offset is lost, or records were deleted unread
     */
    public void ensure() {
        TailraceConfig config = inventory.config();
        for (String group : inventory.groups()) {
            new OffsetCheckpoint(config, group).restore(admin);
            // Only the router writes what executors read.
            GroupOffsetInitializer initializer = new GroupOffsetInitializer(admin, config, group)
                    .withTransactional(
                            readersOf(group).anyMatch(reader -> reader.source().isPresent()));
            List<String> topics = topicsOf(group);
            if (topics.stream().anyMatch(initializer::hasStarted)
                    || readersOf(group).anyMatch(this::hasRecords)) {
                initializer.ensureOffsets(topics);
            }
        }
    }

    private boolean hasRecords(Inventory.Reader reader) {
        try (TopicScanner scanner = new TopicScanner(inventory.config().kafka(), Map.of())) {
            return new GroupProgress(Map.of())
                    .firstUnread(
                            scanner,
                            scanner.endOffsets(inventory.usedPartitions(reader.topic())),
                            ScanLimit.idle(RecordMover.READ_TIMEOUT),
                            record -> UnreadRecords.isFor(reader, record))
                    .isPresent();
        }
    }

    /** @param ends of the partitions, before anything was copied */
    public void copyUnread(UnreadRecords unread, ToLongFunction<TopicPartition> ends) {
        for (String group : inventory.groups()) {
            GroupProgress progress = GroupProgress.read(admin, group);
            readersOf(group).forEach(reader -> {
                for (TopicPartition partition : inventory.usedPartitions(reader.topic())) {
                    OffsetMetadata committed = progress.partitions().get(partition);
                    if (committed != null) {
                        unread.copy(reader, partition, committed, ends.applyAsLong(partition));
                    }
                }
            });
        }
    }

    /**
     * Moves the groups past the records that were copied, and to the start of the new partitions. The raw topics and
     * the scrubbers keep their old offsets, because nothing was copied for them.
     */
    public void moveToCopies(int partitions, ToLongFunction<TopicPartition> ends) {
        int from = inventory.config().topics().partitions();
        for (String group : inventory.groups()) {
            Set<String> started = GroupProgress.read(admin, group).partitions().keySet().stream()
                    .map(TopicPartition::topic)
                    .filter(topicsOf(group)::contains)
                    .collect(Collectors.toSet());
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (String topic : started) {
                boolean wasCopied =
                        readersOf(group).anyMatch(reader -> reader.topic().equals(topic));
                for (TopicPartition partition : Inventory.partitions(topic, partitions)) {
                    if (partition.partition() >= from) {
                        offsets.put(partition, new OffsetAndMetadata(0));
                    } else if (wasCopied) {
                        offsets.put(partition, new OffsetAndMetadata(ends.applyAsLong(partition)));
                    }
                }
            }
            if (!offsets.isEmpty()) {
                new OffsetCheckpoint(inventory.config(), group).moveTo(admin, offsets);
            }
        }
    }

    private Stream<Inventory.Reader> readersOf(String group) {
        return inventory.readers().stream().filter(reader -> reader.group().equals(group));
    }

    /** Leaves out the subscriptions' stream, which keeps its partitions, and the topics of a catch-up. */
    private List<String> topicsOf(String group) {
        if (inventory.scrubGroups().contains(group)) {
            return inventory.config().topicNames().doneNotes();
        }
        boolean isRouter = group.equals(inventory.config().namespace().routerApplicationId());
        return Stream.concat(
                        isRouter ? inventory.rawTopics().stream() : Stream.empty(),
                        readersOf(group).map(Inventory.Reader::topic))
                .toList();
    }
}
