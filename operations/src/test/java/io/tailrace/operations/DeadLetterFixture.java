package io.tailrace.operations;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/** Creates the topics of a test namespace and writes dead letters to them as the router does. */
public final class DeadLetterFixture {

    private static final int PARTITIONS = 4;

    private final TailraceConfig config;

    public DeadLetterFixture(TailraceConfig config) {
        this.config = config;
        try (Admin admin = Admin.create(ClientSettings.admin(config.kafka()))) {
            new TopicProvisioner(admin, config.kafka().bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).all(config.subscriptionNames()));
        }
    }

    public static TailraceConfig config(
            String namespace, String bootstrapServers, String host, int port, String database) {
        return config(namespace, bootstrapServers, host, port, database, PARTITIONS);
    }

    public static TailraceConfig config(
            String namespace, String bootstrapServers, String host, int port, String database, int partitions) {
        return ConfigReader.readOrThrow(tree(namespace, bootstrapServers, host, port, database, partitions));
    }

    public static Map<String, Object> tree(
            String namespace, String bootstrapServers, String host, int port, String database, int partitions) {
        return Map.of(
                "namespace",
                namespace,
                "source",
                Map.of(
                        "host",
                        host,
                        "port",
                        Integer.toString(port),
                        "database",
                        database,
                        "user",
                        "postgres",
                        "sslmode",
                        "disable"),
                "router",
                Map.of("state-directory", "target/router-state"),
                "kafka",
                Map.of("bootstrap-servers", bootstrapServers),
                "topics",
                Map.of(
                        "partitions", Integer.toString(partitions),
                        "replication", "1",
                        "min-insync-replicas", "1"));
    }

    /** Writes dead letters with ids {@code row-<n>}, keys {@code key-<n % keys>} and raw offsets {@code n}, from 0. */
    public void addEvents(int count, int keys) {
        // Write in reverse, so that topic order differs from row order.
        write(IntStream.iterate(count - 1, n -> n >= 0, n -> n - 1)
                .mapToObj(n -> record(Topics.EVENTS, "row-" + n, "key-" + n % keys, n, "inline", "{\"n\":" + n + "}"))
                .toList());
    }

    /** Writes an event's dead letter with the id {@code row-<offset>}. */
    public void addEvent(int offset, String key) {
        write(List.of(record(Topics.EVENTS, "row-" + offset, key, offset, "inline", "{}")));
    }

    public void add(String channel, String rowId, @Nullable String key, String payload, String value) {
        write(List.of(record(channel, rowId, key, 0, payload, value)));
    }

    /** Writes a dead letter with the key {@code k}, or its tombstone if the value is null. */
    public void addAt(String channel, String rowId, String source, int offset, @Nullable String value) {
        ProducerRecord<byte[], byte[]> letter = record(channel, rowId, "k", offset, "inline", String.valueOf(value));
        Headers headers = KafkaHeaders.fromKafka(letter.headers()).with(HeaderName.CE_SOURCE, source);
        write(List.of(new ProducerRecord<>(
                letter.topic(),
                null,
                letter.key(),
                value == null ? null : letter.value(),
                KafkaHeaders.toKafka(headers))));
    }

    /** Writes a dead letter with this reason for each row. */
    public void addAll(String channel, List<String> rowIds, String reason) {
        addAll(channel, rowIds, HeaderName.REASON, reason);
    }

    /** Writes dead letters of events with one time of failure. */
    public void addFailedAtOnce(List<String> rowIds) {
        addAll(Topics.EVENTS, rowIds, HeaderName.FAILED_AT, "1700000000000");
    }

    private void addAll(String channel, List<String> rowIds, HeaderName header, String value) {
        write(rowIds.stream()
                .map(id -> record(channel, id, id, 0, "inline", "{}"))
                .map(letter -> new ProducerRecord<>(
                        letter.topic(),
                        null,
                        letter.key(),
                        letter.value(),
                        KafkaHeaders.toKafka(
                                KafkaHeaders.fromKafka(letter.headers()).with(header, value))))
                .toList());
    }

    /** Backdates both the record timestamp and the failure time. */
    public void addAged(String channel, String rowId, @Nullable String key, Duration age) {
        ProducerRecord<byte[], byte[]> letter = record(channel, rowId, key, 0, "inline", "{}");
        long timestamp = System.currentTimeMillis() - age.toMillis();
        Headers headers = KafkaHeaders.fromKafka(letter.headers()).toBuilder()
                .put(HeaderName.FAILED_AT, timestamp)
                .build();
        write(List.of(new ProducerRecord<>(
                letter.topic(), null, timestamp, letter.key(), letter.value(), KafkaHeaders.toKafka(headers))));
    }

    /**
     * Writes the dead letter of a row with secrets. It has the raw offset, but no payload and no value for the header
     * {@code token}.
     */
    public void addRedacted(String rowId, String payload, int partition, long offset) {
        ProducerRecord<byte[], byte[]> letter = record(Topics.EVENTS, rowId, "k", (int) offset, payload, "");
        Headers headers = KafkaHeaders.fromKafka(letter.headers()).toBuilder()
                .put(HeaderName.ORIGIN_TOPIC, config.topicNames().rawEvents())
                .put(HeaderName.ORIGIN_PARTITION, partition)
                .put(HeaderName.ORIGIN_OFFSET, offset)
                .add("token", null)
                .build();
        write(List.of(new ProducerRecord<>(
                letter.topic(), null, letter.key(), letter.value(), KafkaHeaders.toKafka(headers))));
    }

    /** Writes an event to partition 0 of the raw topic. */
    public void writeRaw(String rowId, String payload, String token) {
        ProducerRecord<byte[], byte[]> row = record(Topics.EVENTS, rowId, "k", 0, "inline", payload);
        Headers headers = KafkaHeaders.fromKafka(row.headers()).toBuilder()
                .add("token", Bytes.utf8(token))
                .build();
        write(List.of(new ProducerRecord<>(
                config.topicNames().rawEvents(), 0, row.key(), row.value(), KafkaHeaders.toKafka(headers))));
    }

    /** Writes the dead letter of a row that was too large for the engine to send. */
    public void addTooLarge(String rowId, boolean truncateHeaders) {
        ProducerRecord<byte[], byte[]> letter = record(Topics.EVENTS, rowId, "k", 0, "omitted", "");
        Headers.Builder headers = KafkaHeaders.fromKafka(letter.headers()).toBuilder()
                .put(HeaderName.REASON, "too-large")
                .put(HeaderName.STAGE, "capture");
        if (truncateHeaders) {
            headers.remove(HeaderName.CONTENT_TYPE);
        }
        write(List.of(new ProducerRecord<>(
                letter.topic(), null, letter.key(), letter.value(), KafkaHeaders.toKafka(headers.build()))));
    }

    /** Writes the dead letter of a record that could not be parsed at the given stage. */
    public void addMalformed(String channel, String rowId, String stage) {
        ProducerRecord<byte[], byte[]> letter = record(channel, rowId, "k", 0, "inline", "{}");
        Headers headers = KafkaHeaders.fromKafka(letter.headers()).toBuilder()
                .put(HeaderName.REASON, "malformed")
                .put(HeaderName.STAGE, stage)
                .build();
        write(List.of(new ProducerRecord<>(
                letter.topic(), null, letter.key(), letter.value(), KafkaHeaders.toKafka(headers))));
    }

    public void write(List<ProducerRecord<byte[], byte[]>> records) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            List<Future<RecordMetadata>> sent =
                    records.stream().map(producer::send).toList();
            for (Future<RecordMetadata> each : sent) {
                each.get();
            }
        } catch (ExecutionException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    public ProducerRecord<byte[], byte[]> record(
            String channel, String rowId, @Nullable String key, int offset, String payload, String value) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, rowId)
                .put(HeaderName.CE_TYPE, "sales.order-placed")
                .put(HeaderName.CE_SOURCE, config.ceSource())
                .putIfPresent(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .add("colour", Bytes.utf8("blue"))
                .put(HeaderName.KIND, "dead")
                .put(HeaderName.SEQ, "1:" + offset)
                .put(HeaderName.PLACE, "1:" + offset)
                .put(HeaderName.ATTEMPT, 2)
                .put(HeaderName.REASON, "no-route")
                .put(HeaderName.ERROR_MESSAGE, "no route takes it")
                .put(HeaderName.ERROR_STACK, "at somewhere")
                .put(HeaderName.FIRST_FAILED_AT, 1_700_000_000_000L)
                .put(HeaderName.PAYLOAD, payload)
                .build();
        return new ProducerRecord<>(
                config.topicNames().deadLetters(channel),
                null,
                Bytes.utf8(rowId).array(),
                Bytes.utf8(value).array(),
                KafkaHeaders.toKafka(headers));
    }
}
