package io.tailrace.kafka.read;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Reads a sample of the newest committed records of a Kafka topic. */
public final class TopicTail {

    private TopicTail() {}

    /**
     * Passes the newest records of each partition to the reader. Reads nothing if the topic is missing.
     *
     * @param maxRecords divided evenly among the partitions; transaction markers and aborted records count toward it
     * @param timeout the maximum wait for the next record
     */
    public static void read(
            KafkaConfig kafka,
            String topic,
            int maxRecords,
            Duration timeout,
            Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        try (Admin admin = KafkaClients.admin(kafka);
                TopicScanner scan = new TopicScanner(kafka, Map.of())) {
            if (!AdminCalls.describeExisting(admin, List.of(topic)).isEmpty()) {
                Map<TopicPartition, Long> ends = scan.endOffsets(scan.partitions(topic));
                scan.read(scan.offsetsBefore(ends, Math.max(1, maxRecords / ends.size())), ends, timeout, reader);
            }
        }
    }
}
