package io.tailrace.system.simulation;

import io.tailrace.executor.intake.DueRecord;
import io.tailrace.executor.intake.PartitionBarriers;
import io.tailrace.router.topology.SimulatedRouter.Sent;
import java.util.ArrayList;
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
final class Partitions {

    private static final int MOST = 12;

    private final String topic;
    private final List<List<DueRecord>> unfinished = new ArrayList<>(List.of(new ArrayList<>()));
    private final long[] ends = new long[MOST];
    private final PartitionBarriers barriers = new PartitionBarriers(lower ->
            lower.stream().collect(Collectors.toMap(each -> each, each -> ends[each.partition()])));

    Partitions(String topic) {
        this.topic = topic;
    }

    void multiply(int factor) {
        int count = unfinished.size() * factor;
        while (count <= MOST && unfinished.size() < count) {
            unfinished.add(new ArrayList<>());
        }
    }

    void append(Sent sent, Channel channel) {
        int partition = Utils.toPositive(
                        Utils.murmur2(Objects.requireNonNull(sent.key()).array()))
                % unfinished.size();
        unfinished.get(partition).add(channel.read(sent, partition, ends[partition]++));
    }

    Stream<DueRecord> unfinished() {
        return unfinished.stream().flatMap(List::stream);
    }

    /** The unfinished records of each readable partition. The highest comes first, which is the worst order for a moved key. */
    List<List<DueRecord>> readable() {
        List<List<DueRecord>> readable = new ArrayList<>();
        for (int number = unfinished.size() - 1; number >= 0; number--) {
            if (committed(number) > 0
                    || barriers.isOpen(new TopicPartition(topic, number), ends[number], this::committed)) {
                readable.add(unfinished.get(number));
            }
        }
        return readable;
    }

    /** Simulates an executor crash: the successor knows only the committed offsets. */
    void reassign() {
        barriers.clear();
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
        return partitions.stream()
                .collect(Collectors.toMap(each -> each, each -> new OffsetAndMetadata(committed(each.partition()))));
    }

    private long committed(int partition) {
        List<DueRecord> records = unfinished.get(partition);
        return records.isEmpty() ? ends[partition] : records.get(0).offset();
    }
}
