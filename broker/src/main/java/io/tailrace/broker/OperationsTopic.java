package io.tailrace.broker;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Text values by key in the operations topic. They stay in partition 0, and so in order, when partitions are added. Stateless. */
public record OperationsTopic(KafkaConfig kafka, String name) {

    /** For open transactions on the topic to end. */
    static final Duration PATIENCE = Duration.ofSeconds(60);

    /** The current values of the keys with a prefix, by the rest of the key. */
    public Map<String, String> read(String prefix) {
        Map<String, String> values = new HashMap<>();
        new CompactedTopic(kafka, name)
                .read(
                        PATIENCE,
                        live -> Optional.of(live.value().utf8())
                                .filter(any -> live.key().utf8().startsWith(prefix)))
                .forEach((key, value) -> values.put(key.utf8().substring(prefix.length()), value));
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
