package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Finds rows that the engine captured before a new namespace's count was lowered, and whose keys now map elsewhere. Empty
 * surplus partitions rule that out only if the lower count divides the other. Stateless.
 */
final class MisplacedRows {

    /** The oldest rows suffice, because later ones may have the lower count. */
    private static final int CHECKED_OFFSETS = 1_000;

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    private MisplacedRows() {}

    /**
     * Returns the count with which such rows were written. Empty also for a user who may not read them, because the router
     * may.
     *
     * @param isUnused whether no router has run
     */
    static Optional<Integer> findCount(
            TailraceConfig config, Map<String, TopicSpec.ActualTopic> found, BooleanSupplier isUnused) {
        Topics names = config.topicNames();
        int count = config.topics().partitions();
        try {
            for (String raw : List.of(names.rawEvents(), names.rawCommands())) {
                TopicSpec.ActualTopic actual = found.get(raw);
                int higher = actual == null ? count : Math.max(count, actual.partitions());
                if (higher % count != 0 && isUnused.getAsBoolean() && holdsAny(config, raw, higher)) {
                    return Optional.of(higher);
                }
            }
            return Optional.empty();
        } catch (TopicAuthorizationException _) {
            return Optional.empty();
        }
    }

    private static boolean holdsAny(TailraceConfig config, String topic, int higher) {
        AtomicBoolean isFound = new AtomicBoolean();
        try (TopicScanner scanner = TopicScanner.forPeeking(config.kafka())) {
            Map<TopicPartition, Long> starts = scanner.beginningOffsets(scanner.partitionsIfAny(topic));
            Map<TopicPartition, Long> ends = new HashMap<>(scanner.endOffsets(starts.keySet()));
            starts.forEach((partition, start) -> ends.merge(partition, start + CHECKED_OFFSETS, Math::min));
            scanner.read(starts, ends, READ_TIMEOUT, isFound::get, record -> {
                byte[] key = record.key();
                if (key != null
                        && KeyPartitions.partitionFor(key, higher) == record.partition()
                        && KeyPartitions.partitionFor(key, config.topics().partitions()) != record.partition()) {
                    isFound.set(true);
                }
            });
        }
        return isFound.get();
    }
}
