package io.tailrace.kafka.topic;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * A string key-value store on the operations topic, a compacted Kafka topic for Tailrace's own bookkeeping. Stateless.
 *
 * <p>All values go to partition 0, so they stay ordered when partitions are added. Writes are not transactional, so
 * reads need not wait for other writers' open transactions. While a part holds the {@linkplain SharedKafka shared
 * clients}, a read fetches only the new records. Otherwise it scans the topic.
 */
public record OperationsTopic(KafkaConfig kafka, String name) {

    public static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    public OperationsTopic(TailraceConfig config) {
        this(config.kafka(), config.topicNames().operations());
    }

    /** Returns the current entries whose keys start with the prefix. The returned keys omit the prefix. */
    public Map<String, String> read(String prefix) {
        return read(prefix, follower -> follower.read(kafka, prefix));
    }

    /** Like {@link #read(String)} for each kind, but scans the topic at most once. */
    public Map<OperationsKey, Map<String, String>> read(List<OperationsKey> kinds) {
        Map<OperationsKey, Map<String, String>> byKind = new EnumMap<>(OperationsKey.class);
        Optional<Shared<SharedKafka>> held = SharedKafka.ifHeld(kafka);
        if (held.isPresent()) {
            try (var _ = held.get()) {
                kinds.forEach(kind -> byKind.put(kind, read(kind.prefix())));
            }
        } else {
            Map<String, String> all = scan(key -> kinds.stream().anyMatch(kind -> key.startsWith(kind.prefix())));
            kinds.forEach(kind -> byKind.put(kind, withoutPrefix(all, kind.prefix())));
        }
        return byKind;
    }

    /** Like {@link #read(String)}, for a watcher that asks often. It may lack what other processes wrote within the given time. */
    public Map<String, String> readRecent(String prefix, Duration maxAge) {
        return read(prefix, follower -> follower.readRecent(kafka, prefix, maxAge));
    }

    private Map<String, String> read(String prefix, Function<OperationsFollower, Map<String, String>> fromMemory) {
        Optional<Shared<SharedKafka>> held =
                OperationsFollower.follows(prefix) ? SharedKafka.ifHeld(kafka) : Optional.empty();
        if (held.isPresent()) {
            try (Shared<SharedKafka> clients = held.get()) {
                return fromMemory.apply(follower(clients.get()));
            }
        }
        return withoutPrefix(scan(key -> key.startsWith(prefix)), prefix);
    }

    private Map<String, String> scan(Predicate<String> isWanted) {
        Map<String, String> entries = new HashMap<>();
        try (TopicScanner scan = scanner(kafka)) {
            List<TopicPartition> partitions = scan.partitions(name);
            scan.read(
                    scan.beginningOffsets(partitions),
                    scan.endOffsets(partitions),
                    READ_TIMEOUT,
                    record -> apply(record, isWanted, entries));
        }
        return entries;
    }

    /**
     * Writes the entries with the prefix prepended to each key, and waits for all acknowledgements.
     *
     * @throws IllegalArgumentException if {@link OperationsKey} lacks the kind of a key
     */
    public void write(String prefix, Map<String, String> values) {
        for (String key : values.keySet()) {
            if (OperationsKey.of(prefix + key).isEmpty()) {
                throw new IllegalArgumentException("OperationsKey must list the kind of the key " + prefix + key);
            }
        }
        send(values.entrySet().stream()
                .map(each -> entry(
                        prefix + each.getKey(), Bytes.utf8(each.getValue()).array()))
                .toList());
    }

    /** Deletes the entries with the prefix prepended to each key, and waits for all acknowledgements. */
    public void delete(String prefix, Collection<String> keys) {
        send(keys.stream().map(key -> entry(prefix + key, null)).toList());
    }

    private ProducerRecord<byte[], byte[]> entry(String key, byte @Nullable [] value) {
        return new ProducerRecord<>(name, 0, Bytes.utf8(key).array(), value);
    }

    private void send(List<ProducerRecord<byte[], byte[]>> records) {
        if (records.isEmpty()) {
            return;
        }
        Consumer<Producer<byte[], byte[]>> send =
                producer -> records.stream().map(producer::send).toList().forEach(AdminCalls::await);
        Optional<Shared<SharedKafka>> held = SharedKafka.ifHeld(kafka);
        if (held.isPresent()) {
            try (Shared<SharedKafka> clients = held.get()) {
                follower(clients.get()).write(send);
            }
        } else {
            try (Producer<byte[], byte[]> producer = producer(kafka)) {
                send.accept(producer);
            }
        }
    }

    private OperationsFollower follower(SharedKafka clients) {
        return clients.attachment(OperationsFollower.class, name, () -> new OperationsFollower(clients.kafka(), name));
    }

    static TopicScanner scanner(KafkaConfig kafka) {
        return TopicScanner.uncommitted(ClientSettings.withoutMetrics(kafka));
    }

    static Producer<byte[], byte[]> producer(KafkaConfig kafka) {
        return KafkaClients.producer(ClientSettings.producer(ClientSettings.withoutMetrics(kafka)));
    }

    static void apply(ConsumerRecord<byte[], byte[]> record, Predicate<String> isWanted, Map<String, String> entries) {
        String key = record.key() == null ? "" : Bytes.of(record.key()).utf8();
        if (record.value() == null) {
            entries.remove(key);
        } else if (isWanted.test(key)) {
            entries.put(key, Bytes.of(record.value()).utf8());
        }
    }

    static Map<String, String> withoutPrefix(Map<String, String> entries, String prefix) {
        Map<String, String> values = new HashMap<>();
        entries.forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                values.put(key.substring(prefix.length()), value);
            }
        });
        return values;
    }
}
