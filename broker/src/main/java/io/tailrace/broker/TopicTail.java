package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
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
     * @param most divided evenly among the partitions; transaction markers and aborted records count toward it
     * @param patience the maximum wait for the next record
     */
    public static void read(
            KafkaConfig kafka,
            String topic,
            int most,
            Duration patience,
            Consumer<ConsumerRecord<byte[], byte[]>> taker) {
        try (Admin admin = Clients.admin(kafka);
                TopicScan scan = new TopicScan(kafka, Map.of())) {
            if (!Ask.existing(admin, List.of(topic)).isEmpty()) {
                Map<TopicPartition, Long> ends = scan.ends(scan.partitions(topic));
                scan.read(scan.before(ends, Math.max(1, most / ends.size())), ends, patience, taker);
            }
        }
    }
}
