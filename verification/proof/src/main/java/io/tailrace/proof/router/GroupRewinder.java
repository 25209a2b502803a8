package io.tailrace.proof.router;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.proof.Testbed;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;

/**
 * Gives the routers' group earlier commits again, as a group coordinator does that has loaded only a part of its log.
 * Not thread-safe.
 */
final class GroupRewinder {

    private final Testbed testbed;
    private final String group;
    private final Map<TopicPartition, OffsetAndMetadata> marked = new HashMap<>();
    private long rewinds;

    GroupRewinder(Testbed testbed) {
        this.testbed = testbed;
        this.group = testbed.config.namespace().routerApplicationId();
    }

    /** Remembers the partitions' present commits, except those that a router would take for an operator's reset. */
    void mark(Set<TopicPartition> partitions) {
        marked.clear();
        AdminCalls.committedOffsets(testbed.admin, group).forEach((partition, offset) -> {
            if (partitions.contains(partition) && !offset.metadata().isEmpty()) {
                marked.put(partition, offset);
            }
        });
    }

    /** Returns to the marked commits, and forgets them. Returns whether any offset has moved since the mark. */
    boolean rewind() {
        Map<TopicPartition, OffsetAndMetadata> earlier = new HashMap<>(marked);
        marked.clear();
        Map<TopicPartition, OffsetAndMetadata> present = AdminCalls.committedOffsets(testbed.admin, group);
        earlier.entrySet()
                .removeIf(each ->
                        present.getOrDefault(each.getKey(), each.getValue()).offset()
                                <= each.getValue().offset());
        if (earlier.isEmpty()) {
            return false;
        }
        commitBesideMembers(earlier);
        rewinds++;
        return true;
    }

    long rewinds() {
        return rewinds;
    }

    /** Kafka takes a transaction's offsets also from a client that is no member. */
    private void commitBesideMembers(Map<TopicPartition, OffsetAndMetadata> offsets) {
        Map<String, Object> writer = ClientSettings.producer(testbed.config.kafka());
        writer.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, "proof-rewinder");
        Map<String, Object> reader = ClientSettings.consumer(testbed.config.kafka());
        reader.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        try (var producer = KafkaClients.producer(writer);
                var consumer = KafkaClients.consumer(reader)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
            producer.commitTransaction();
        }
    }
}
