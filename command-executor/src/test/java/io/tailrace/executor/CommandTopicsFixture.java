package io.tailrace.executor;

import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.kafka.client.ClientSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Simulates transaction markers and retention on the topics of due commands. */
final class CommandTopicsFixture {

    private final ExecutorFixture shop;

    CommandTopicsFixture(ExecutorFixture shop) {
        this.shop = shop;
    }

    /** Ends each partition with a transaction marker, as a transactional router does. */
    void appendTransactionMarkers() throws Exception {
        Map<String, Object> settings = ClientSettings.producer(shop.config.kafka());
        settings.put("transactional.id", shop.config.namespace().value() + ".test");
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            for (TopicPartition partition : endOffsets().keySet()) {
                producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, new byte[1]))
                        .get();
            }
            producer.abortTransaction();
        }
    }

    /** Whether the group has committed the end offset of every partition. */
    boolean isFullyConsumed() throws Exception {
        try (Admin admin = shop.stack.admin()) {
            Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(
                            ExecutorConsumer.commandGroup(shop.config))
                    .partitionsToOffsetAndMetadata()
                    .get();
            return endOffsets().entrySet().stream()
                    .allMatch(end ->
                            Objects.requireNonNull(committed.get(end.getKey())).offset() == end.getValue());
        }
    }

    /** Deletes all records, as retention does on an idle topic. */
    void deleteRecords() throws Exception {
        try (Admin admin = shop.stack.admin()) {
            admin.deleteRecords(endOffsets().keySet().stream()
                            .collect(Collectors.toMap(Function.identity(), _ -> RecordsToDelete.beforeOffset(-1))))
                    .all()
                    .get();
        }
    }

    /** Rewinds the inactive group to just before the last marker of each partition. */
    void rewindBeforeMarkers() throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        endOffsets().forEach((partition, end) -> offsets.put(partition, new OffsetAndMetadata(end - 1)));
        try (Admin admin = shop.stack.admin()) {
            admin.alterConsumerGroupOffsets(ExecutorConsumer.commandGroup(shop.config), offsets)
                    .all()
                    .get();
        }
    }

    private Map<TopicPartition, Long> endOffsets() throws Exception {
        List<String> topics = ExecutorConsumer.commandTopics(shop.config);
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        for (String topic : topics) {
            for (int partition = 0; partition < shop.config.topics().partitions(); partition++) {
                latest.put(new TopicPartition(topic, partition), OffsetSpec.latest());
            }
        }
        try (Admin admin = shop.stack.admin()) {
            return admin.listOffsets(latest).all().get().entrySet().stream()
                    .collect(Collectors.toMap(
                            Map.Entry::getKey, end -> end.getValue().offset()));
        }
    }
}
