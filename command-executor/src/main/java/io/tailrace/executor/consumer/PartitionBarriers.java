package io.tailrace.executor.consumer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Delays reading a newly added partition, so that keys that move to it stay in order. The partition waits for its first
 * record, and then until the group has processed what the lower partitions held at that time. Not thread-safe.
 */
public final class PartitionBarriers {

    private final Function<List<TopicPartition>, Map<TopicPartition, Long>> endOffsets;

    /** By added partition: the offsets that the group must reach first. */
    private final Map<TopicPartition, Map<TopicPartition, Long>> barriers = new HashMap<>();

    public PartitionBarriers(Function<List<TopicPartition>, Map<TopicPartition, Long>> endOffsets) {
        this.endOffsets = endOffsets;
    }

    /** Whether an added partition with this end offset may be read. */
    public boolean isOpen(
            TopicPartition added,
            long end,
            Function<Set<TopicPartition>, Map<TopicPartition, OffsetAndMetadata>> committed) {
        if (end == 0) {
            return false;
        }
        Map<TopicPartition, Long> barrier =
                barriers.computeIfAbsent(added, _ -> endOffsets.apply(lowerPartitions(added)));
        Map<TopicPartition, OffsetAndMetadata> reached = committed.apply(barrier.keySet());
        return barrier.entrySet().stream().allMatch(lower -> {
            OffsetAndMetadata offset = reached.get(lower.getKey());
            return offset != null && offset.offset() >= lower.getValue();
        });
    }

    private static List<TopicPartition> lowerPartitions(TopicPartition added) {
        return IntStream.range(0, added.partition())
                .mapToObj(number -> new TopicPartition(added.topic(), number))
                .toList();
    }
}
