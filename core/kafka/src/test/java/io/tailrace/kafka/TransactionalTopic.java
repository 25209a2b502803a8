package io.tailrace.kafka;

import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** A topic of two partitions, which a test fills with records, markers and open transactions. */
public final class TransactionalTopic implements AutoCloseable {

    public final KafkaConfig kafka;
    public final TopicPartition first;
    public final TopicPartition second;
    public final Admin admin;

    private final KafkaProducer<byte[], byte[]> producer;

    public TransactionalTopic(Stack stack) {
        String topic = stack.createTopic("records", 2);
        this.kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        this.first = new TopicPartition(topic, 0);
        this.second = new TopicPartition(topic, 1);
        this.admin = stack.admin();
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put("transactional.id", stack.namespace());
        settings.put("transaction.timeout.ms", 600_000);
        // Not the parts' producer, which refuses to go on after an abort.
        this.producer = new KafkaProducer<>(settings);
        producer.initTransactions();
    }

    /** Writes the records and their marker. */
    public void commit(TopicPartition partition, int records) {
        long last = leaveOpen(partition, records);
        producer.commitTransaction();
        awaitMarker(partition, last + 1);
    }

    /** Writes the records and their marker. */
    public void abort(TopicPartition partition, int records) {
        long last = leaveOpen(partition, records);
        producer.abortTransaction();
        awaitMarker(partition, last + 1);
    }

    /** Returns the offset of the last record. */
    public long leaveOpen(TopicPartition partition, int records) {
        producer.beginTransaction();
        long last = -1;
        for (int n = 0; n < records; n++) {
            var record = new ProducerRecord<>(partition.topic(), partition.partition(), new byte[1], new byte[1]);
            last = AdminCalls.await(producer.send(record)).offset();
        }
        return last;
    }

    public void deleteBefore(TopicPartition partition, long offset) {
        AdminCalls.await(admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)))
                .all());
    }

    private void awaitMarker(TopicPartition partition, long offset) {
        var stable = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> AdminCalls.await(admin.listOffsets(Map.of(partition, OffsetSpec.latest()), stable)
                                        .partitionResult(partition))
                                .offset()
                        > offset);
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        admin.close();
    }
}
