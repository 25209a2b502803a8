package io.tailrace.operations.inbound;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * What Kafka holds of another service's topic.
 *
 * @param ends the last stable offsets, so that the records of an open transaction count as still to come
 */
record SenderTopic(
        String name,
        String id,
        List<TopicPartition> partitions,
        Map<TopicPartition, Long> starts,
        Map<TopicPartition, Long> ends) {

    /** Returns empty if the topic does not exist. */
    static Optional<SenderTopic> read(Admin admin, TopicScanner scanner, String name) {
        return Optional.ofNullable(
                        AdminCalls.describeExisting(admin, List.of(name)).get(name))
                .map(topic -> {
                    List<TopicPartition> partitions = topic.partitions().stream()
                            .map(each -> new TopicPartition(name, each.partition()))
                            .sorted(Comparator.comparingInt(TopicPartition::partition))
                            .toList();
                    return new SenderTopic(
                            name,
                            topic.topicId().toString(),
                            partitions,
                            scanner.beginningOffsets(partitions),
                            scanner.endOffsets(partitions));
                });
    }

    /** Returns the first offset at or after a time in each partition, or its end. */
    Map<TopicPartition, Long> offsetsAt(TopicScanner scanner, Instant time) {
        if (!time.isAfter(Instant.EPOCH)) {
            return starts;
        }
        Map<TopicPartition, Long> offsets = new HashMap<>(ends);
        if (time.isBefore(Instant.MAX)) {
            offsets.putAll(scanner.offsetsSince(partitions, time.toEpochMilli()));
        }
        return offsets;
    }

    /** Returns the positions that belong to this topic, and not to a former one of its name, by partition. */
    Map<Integer, StoredPositions.Position> own(List<StoredPositions.Position> stored) {
        Map<Integer, StoredPositions.Position> own = new HashMap<>();
        stored.stream().filter(each -> each.topicId().equals(id)).forEach(each -> own.put(each.partition(), each));
        return own;
    }
}
