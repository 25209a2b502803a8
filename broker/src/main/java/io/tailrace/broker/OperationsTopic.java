package io.tailrace.broker;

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
 * Text values by key in the operations topic. They stay in partition 0, and so in order, when partitions are added. They are written
 * without transactions, so a read need not wait for the open transactions of other writers. Stateless.
 */
public record OperationsTopic(KafkaConfig kafka, String name) {

    static final Duration PATIENCE = Duration.ofSeconds(60);

    /** Of a namespace. */
    public OperationsTopic(TailraceConfig config) {
        this(config.kafka(), config.topicNames().operations());
    }

    /** The current value of a key. */
    Optional<String> value(String key) {
        return Optional.ofNullable(read(key).get(""));
    }

    /** The current values of the keys with a prefix, by the rest of the key. */
    public Map<String, String> read(String prefix) {
        Map<String, String> values = new HashMap<>();
        try (TopicScan scan = TopicScan.uncommitted(kafka)) {
            List<TopicPartition> partitions = scan.partitions(name);
            scan.read(scan.firsts(partitions), scan.ends(partitions), PATIENCE, record -> {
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

    /** Writes values under the prefix and their keys. Returns when all are acknowledged. */
    public void write(String prefix, Map<String, String> values) {
        if (values.isEmpty()) {
            return;
        }
        try (KafkaProducer<byte[], byte[]> producer = Clients.producer(ClientSettings.producer(kafka))) {
            values.entrySet().stream()
                    .map(each -> producer.send(new ProducerRecord<>(
                            name,
                            0,
                            Bytes.utf8(prefix + each.getKey()).array(),
                            Bytes.utf8(each.getValue()).array())))
                    .toList()
                    .forEach(Ask::await);
        }
    }
}
