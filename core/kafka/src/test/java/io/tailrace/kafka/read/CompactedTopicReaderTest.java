package io.tailrace.kafka.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@RealParts
class CompactedTopicReaderTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void readsLatestCommittedRecordOfEachKey(Stack stack) {
        String topic = stack.createTopic("positions", 2, Map.of("cleanup.policy", "compact"));
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (KafkaProducer<byte[], byte[]> producer = producer(kafka, stack, "a")) {
            producer.beginTransaction();
            send(producer, topic, "one", "1");
            send(producer, topic, "two", "1");
            send(producer, topic, "gone", "1");
            producer.commitTransaction();
            producer.beginTransaction();
            send(producer, topic, "two", "2");
            send(producer, topic, "gone", null);
            producer.commitTransaction();
            producer.beginTransaction();
            send(producer, topic, "one", "aborted");
            send(producer, topic, "three", "aborted");
            producer.flush();
            producer.abortTransaction();
        }
        Map<Bytes, CompactedTopicReader.LatestRecord> live =
                new CompactedTopicReader(kafka, topic).read(TIMEOUT, Optional::of);
        Map<String, String> values = new HashMap<>();
        live.forEach((key, record) -> values.put(key.utf8(), record.value().utf8()));
        assertThat(values).containsOnly(Map.entry("one", "1"), Map.entry("two", "2"));
    }

    @Test
    void fetchesCommittedRecordsByOffset(Stack stack) {
        String topic = stack.createTopic("letters", 1, Map.of("cleanup.policy", "compact"));
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (KafkaProducer<byte[], byte[]> producer = producer(kafka, stack, "a")) {
            for (int n = 0; n < 30; n++) {
                producer.beginTransaction();
                send(producer, topic, "key-" + n, "value-" + n);
                if (n % 10 == 9) {
                    producer.commitTransaction();
                } else {
                    producer.flush(); // An abort discards unsent records.
                    producer.abortTransaction();
                }
            }
        }
        CompactedTopicReader letters = new CompactedTopicReader(kafka, topic);
        Map<Bytes, Long> offsets = letters.read(TIMEOUT, live -> Optional.of(live.offset()));

        try (RecordFetcher records = new RecordFetcher(kafka, topic)) {
            assertThat(records.fetch(0, new TreeSet<>(offsets.values())))
                    .extracting(record -> new String(record.value(), StandardCharsets.UTF_8))
                    .containsExactly("value-9", "value-19", "value-29");
            assertThat(records.fetch(0, new TreeSet<>(List.of(0L, 1_000L))))
                    .as("an aborted record, and an offset past the end")
                    .isEmpty();
            assertThat(records.fetch(7, new TreeSet<>(List.of(0L))))
                    .as("no such partition")
                    .isEmpty();
        }
    }

    /** The active segment is never compacted, so it can hold many superseded records. */
    @Test
    void findsKeyBySearchingBackwards(Stack stack) {
        String topic = stack.createTopic("backwards", 1, Map.of("cleanup.policy", "compact"));
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (KafkaProducer<byte[], byte[]> producer = producer(kafka, stack, "b")) {
            producer.beginTransaction();
            send(producer, topic, "early", "1");
            send(producer, topic, "gone", "1");
            for (int n = 0; n < 5_000; n++) {
                send(producer, topic, "busy", Integer.toString(n));
            }
            send(producer, topic, "gone", null);
            producer.commitTransaction();
        }
        CompactedTopicReader read = new CompactedTopicReader(kafka, topic);
        assertThat(read.read(Bytes.utf8("busy"), TIMEOUT))
                .get()
                .satisfies(live -> assertThat(live.value().utf8()).isEqualTo("4999"));
        assertThat(read.read(Bytes.utf8("early"), TIMEOUT))
                .as("key far from the end")
                .isPresent();
        assertThat(read.read(Bytes.utf8("gone"), TIMEOUT))
                .as("deleted at the end")
                .isEmpty();
        assertThat(read.read(Bytes.utf8("never"), TIMEOUT)).isEmpty();
    }

    /** Stopping at the last stable offset would miss records committed after another producer's open transaction. */
    @Test
    void waitsForOpenTransactionOfAnotherProducer(Stack stack) throws Exception {
        String topic = stack.createTopic("positions", 1, Map.of("cleanup.policy", "compact"));
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (KafkaProducer<byte[], byte[]> other = producer(kafka, stack, "other");
                KafkaProducer<byte[], byte[]> mine = producer(kafka, stack, "mine")) {
            other.beginTransaction();
            send(other, topic, "other", "open");
            other.flush();
            mine.beginTransaction();
            send(mine, topic, "mine", "committed");
            mine.commitTransaction();
            CompletableFuture<Map<Bytes, CompactedTopicReader.LatestRecord>> read = CompletableFuture.supplyAsync(
                    () -> new CompactedTopicReader(kafka, topic).read(TIMEOUT, Optional::of));
            assertThat(read.completeOnTimeout(Map.of(), 1, TimeUnit.SECONDS).get())
                    .as("the read waits for the open transaction")
                    .isEmpty();
            other.abortTransaction();
            assertThat(new CompactedTopicReader(kafka, topic).read(Bytes.utf8("mine"), TIMEOUT))
                    .get()
                    .satisfies(live -> assertThat(live.value().utf8()).isEqualTo("committed"));
        }
    }

    @Test
    void emptyTopicYieldsNoRecords(Stack stack) {
        String topic = stack.createTopic("empty", 3, Map.of("cleanup.policy", "compact"));
        assertThat(new CompactedTopicReader(new KafkaConfig(stack.bootstrapServers(), Map.of()), topic)
                        .read(TIMEOUT, Optional::of))
                .isEmpty();
    }

    private static KafkaProducer<byte[], byte[]> producer(KafkaConfig kafka, Stack stack, String id) {
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put("transactional.id", stack.namespace() + "." + id);
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings);
        producer.initTransactions();
        return producer;
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String topic, String key, @Nullable String value) {
        var _ = producer.send(new ProducerRecord<>(
                topic,
                key.getBytes(StandardCharsets.UTF_8),
                value == null ? null : value.getBytes(StandardCharsets.UTF_8)));
    }
}
