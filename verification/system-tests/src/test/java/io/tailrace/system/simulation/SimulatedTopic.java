package io.tailrace.system.simulation;

import io.tailrace.executor.consumer.PartitionBarriers;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/**
 * An in-memory partitioned topic that simulated executors read. The real {@link PartitionBarriers} decide when an added
 * partition may be read.
 */
final class SimulatedTopic {

    static final int MAX_PARTITIONS = 12;

    private final String topic;
    private final List<List<DueRecord>> unfinished = new ArrayList<>(List.of(new ArrayList<>()));
    private final long[] endOffsets = new long[MAX_PARTITIONS];
    private PartitionBarriers barriers = newBarriers();

    /** Stays 0 for the subscriptions' stream, which alone has barriers. */
    private int generation;

    SimulatedTopic(String topic) {
        this.topic = topic;
    }

    void multiplyPartitions(int factor) {
        int count = unfinished.size() * factor;
        while (count <= MAX_PARTITIONS && unfinished.size() < count) {
            unfinished.add(new ArrayList<>());
        }
    }

    void append(TopicRecord record, SimulatedChannel channel) {
        int partition = Utils.toPositive(
                        Utils.murmur2(Objects.requireNonNull(record.key()).array()))
                % unfinished.size();
        unfinished.get(partition).add(channel.decode(record, partition, endOffsets[partition]++, generation));
    }

    /**
     * Writes the unfinished records of one of Tailrace's own topics again, in a higher generation.
     *
     * @param isNewCluster whether the offsets of the old partitions start at 0 too
     */
    void copyUnread(int partitions, boolean isNewCluster, SimulatedChannel channel) {
        List<DueRecord> unread = unfinished().toList();
        unfinished.forEach(List::clear);
        multiplyPartitions(partitions / unfinished.size());
        if (isNewCluster) {
            Arrays.fill(endOffsets, 0);
        }
        generation++;
        unread.forEach(each -> append(new TopicRecord(topic, each.key(), each.value(), each.headers()), channel));
    }

    Stream<DueRecord> unfinished() {
        return unfinished.stream().flatMap(List::stream);
    }

    /** The unfinished records of each readable partition. The highest comes first, which is the worst order for a moved key. */
    List<List<DueRecord>> readable() {
        List<List<DueRecord>> readable = new ArrayList<>();
        for (int number = unfinished.size() - 1; number >= 0; number--) {
            if (generation > 0
                    || committed(number) > 0
                    || barriers.isOpen(new TopicPartition(topic, number), endOffsets[number], this::committed)) {
                readable.add(unfinished.get(number));
            }
        }
        return readable;
    }

    /** Simulates an executor crash: the successor knows only the committed offsets. */
    void reassign() {
        barriers = newBarriers();
    }

    private PartitionBarriers newBarriers() {
        return new PartitionBarriers(lower ->
                lower.stream().collect(Collectors.toMap(each -> each, each -> endOffsets[each.partition()])));
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
        return partitions.stream()
                .collect(Collectors.toMap(each -> each, each -> new OffsetAndMetadata(committed(each.partition()))));
    }

    private long committed(int partition) {
        List<DueRecord> records = unfinished.get(partition);
        return records.isEmpty() ? endOffsets[partition] : records.get(0).offset();
    }
}
