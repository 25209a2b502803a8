package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.PartitionHistory;
import java.time.DateTimeException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads and writes the enrollments of a namespace. Stateless.
 *
 * <p>The operations topic has each under {@code enrollment/<subscription>/<source>}. The value is empty once the
 * subscription is forgotten. Routers read the enrollments when a task opens, and after {@link #notifyRouters}.
 */
public record Enrollments(TailraceConfig config) {

    private static final String PREFIX = OperationsKey.ENROLLMENT.prefix();

    /** @param source its name in the configuration */
    public record Key(String subscription, String source) {

        private static Key parse(String text) {
            String[] names = text.split("/", 2);
            return new Key(names[0], names[1]);
        }

        String text() {
            return subscription + "/" + source;
        }
    }

    /** Returns the enrollments of all sources, also of those that the configuration lacks. */
    public Map<Key, Enrollment> readAll() {
        return parse(entries());
    }

    /** Like {@link #readAll}, from the entries under the prefix. */
    Map<Key, Enrollment> parse(Map<String, String> entries) {
        Map<Key, Enrollment> all = new HashMap<>();
        entries.forEach((key, text) -> {
            if (!text.isEmpty()) {
                all.put(Key.parse(key), parse(key, text));
            }
        });
        return all;
    }

    /** Returns the enrollments by subscription. The configuration must have one source. */
    public Map<String, Enrollment> read() {
        Map<String, Enrollment> bySubscription = new TreeMap<>();
        readAll().forEach((key, enrollment) -> {
            if (key.source().equals(config.source().name())) {
                bySubscription.put(key.subscription(), enrollment);
            }
        });
        return bySubscription;
    }

    /** The configuration must have one source. */
    public Optional<Enrollment> read(String subscription) {
        return Optional.ofNullable(read().get(subscription));
    }

    /** The configuration must have one source. */
    public boolean isForgotten(String subscription) {
        return "".equals(entries().get(keyOf(subscription).text()));
    }

    /** The configuration must have one source. */
    public void write(String subscription, Enrollment enrollment) {
        write(keyOf(subscription), enrollment);
    }

    void write(Key key, Enrollment enrollment) {
        new OperationsTopic(config).write(PREFIX, Map.of(key.text(), EnrollmentText.format(enrollment)));
    }

    /** Ends a subscription's enrollments for the sources of the configuration. Notify the routers afterwards. */
    public void forget(String subscription) {
        Map<String, String> ended = new HashMap<>();
        config.sources().forEach(source -> ended.put(new Key(subscription, source.name()).text(), ""));
        new OperationsTopic(config).write(PREFIX, ended);
    }

    /**
     * Sends a {@linkplain Addresses#NOTICE notice} to each task of the routers.
     *
     * @return the offsets of the notices. A task that has committed a later offset follows the present enrollments.
     */
    public Map<TopicPartition, Long> notifyRouters() {
        String topic = config.topicNames().retry(Topics.EVENTS);
        int count = PartitionHistory.read(config).count();
        Map<TopicPartition, Long> offsets = new HashMap<>();
        try (Producer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            IntStream.range(0, count)
                    .mapToObj(partition -> producer.send(new ProducerRecord<byte[], byte[]>(
                            topic,
                            partition,
                            KeyPartitions.keyFor("notice-", partition, count),
                            null,
                            KafkaHeaders.toKafka(Addresses.NOTICE))))
                    .toList()
                    .stream()
                    .map(AdminCalls::await)
                    .forEach(sent -> offsets.put(new TopicPartition(topic, sent.partition()), sent.offset()));
        }
        return offsets;
    }

    private Key keyOf(String subscription) {
        return new Key(subscription, config.source().name());
    }

    private Map<String, String> entries() {
        return new OperationsTopic(config).read(PREFIX);
    }

    /** A router that went on without the entry would pass the subscription's events by. */
    private Enrollment parse(String key, String text) {
        try {
            return EnrollmentText.parse(text);
        } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeException e) {
            throw new KafkaException(
                    "the entry %s%s of topic %s is unreadable. Use the release that wrote it"
                            .formatted(PREFIX, key, config.topicNames().operations()),
                    e);
        }
    }
}
