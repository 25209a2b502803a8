package io.tailrace.broker.topic;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.read.TopicScanner;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * A string key-value store on the operations topic, a compacted Kafka topic for Tailrace's own bookkeeping. Stateless.
 *
 * <p>All values go to partition 0, so they stay ordered when partitions are added. Writes are not transactional, so
 * reads need not wait for other writers' open transactions.
 */
public record OperationsTopic(KafkaConfig kafka, String name) {

    public static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    public OperationsTopic(TailraceConfig config) {
        this(config.kafka(), config.topicNames().operations());
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(read(key).get(""));
    }

    /** Returns the current entries whose keys start with the prefix. The returned keys omit the prefix. */
    public Map<String, String> read(String prefix) {
        Map<String, String> values = new HashMap<>();
        try (TopicScanner scan = TopicScanner.uncommitted(ClientSettings.withoutMetrics(kafka))) {
            List<TopicPartition> partitions = scan.partitions(name);
            scan.read(scan.beginningOffsets(partitions), scan.endOffsets(partitions), READ_TIMEOUT, record -> {
                String key = record.key() == null ? "" : Bytes.of(record.key()).utf8();
                if (key.startsWith(prefix)) {
                    String value = record.value() == null
                            ? null
                            : Bytes.of(record.value()).utf8();
                    values.compute(key.substring(prefix.length()), (any, before) -> value);
                }
            });
        }
        return values;
    }

    /** Writes the entries with the prefix prepended to each key, and waits for all acknowledgements. */
    public void write(String prefix, Map<String, String> values) {
        if (values.isEmpty()) {
            return;
        }
        try (KafkaProducer<byte[], byte[]> producer =
                KafkaClients.producer(ClientSettings.producer(ClientSettings.withoutMetrics(kafka)))) {
            values.entrySet().stream()
                    .map(each -> producer.send(new ProducerRecord<>(
                            name,
                            0,
                            Bytes.utf8(prefix + each.getKey()).array(),
                            Bytes.utf8(each.getValue()).array())))
                    .toList()
                    .forEach(AdminCalls::await);
        }
    }
}
