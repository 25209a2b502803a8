package io.tailrace.system;

import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;

/** Finds ordering keys that hash to the same Kafka partition. */
final class CollidingKeys {

    private CollidingKeys() {}

    /** Returns another key of the same partition, so that one router task reads both in commit order. */
    static String inPartitionOf(String key, int partitions) {
        return IntStream.range(0, 1000)
                .mapToObj(i -> "neighbour-" + i)
                .filter(other -> partition(other, partitions) == partition(key, partitions))
                .findFirst()
                .orElseThrow();
    }

    /** Computes the partition as Kafka's default partitioner does. */
    private static int partition(String key, int partitions) {
        return Utils.toPositive(Utils.murmur2(key.getBytes(StandardCharsets.UTF_8))) % partitions;
    }
}
