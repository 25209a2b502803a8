package io.tailrace.router.topology;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;

/** Keeps a dead letter and its tombstone in one partition after partitions were added to their topic. Immutable. */
final class DeadLetterPartitions {

    private final Set<String> topics;
    private final int partitions;

    DeadLetterPartitions(TailraceConfig config) {
        this.topics = Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), config.subscriptionNames().stream())
                .map(config.topicNames()::deadLetters)
                .collect(Collectors.toSet());
        this.partitions = config.topics().partitions();
    }

    /** Partitions as Kafka does, but by {@code topics.partitions}. Returns records of other topics unchanged. */
    ProducerRecord<byte[], byte[]> assign(ProducerRecord<byte[], byte[]> record) {
        if (record.key() == null || !topics.contains(record.topic())) {
            return record;
        }
        int partition = Utils.toPositive(Utils.murmur2(record.key())) % partitions;
        return new ProducerRecord<>(
                record.topic(), partition, record.timestamp(), record.key(), record.value(), record.headers());
    }
}
