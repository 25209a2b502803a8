package io.tailrace.kafka.read;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Reads a Kafka consumer's current offsets, which also advance past transaction markers that yield no record.
 * kafka-clients 3.9 lacks {@code ConsumerRecords.nextOffsets}.
 */
public final class ConsumerPositions {

    private ConsumerPositions() {}

    /** Returns the positions of the assigned partitions that have one, without waiting for the broker. */
    public static Map<TopicPartition, Long> known(Consumer<?, ?> consumer) {
        Map<TopicPartition, Long> positions = new HashMap<>();
        for (TopicPartition partition : consumer.assignment()) {
            try {
                positions.put(partition, consumer.position(partition, Duration.ZERO));
            } catch (TimeoutException _) {
                // The position is still being fetched or validated. A later call returns it.
            }
        }
        return positions;
    }
}
