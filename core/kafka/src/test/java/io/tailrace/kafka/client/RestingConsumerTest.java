package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A long fetch lasts four minutes here, so whatever waits behind one fails its test. */
@RealParts
class RestingConsumerTest {

    private static final Duration POLL = Duration.ofMillis(50);
    private static final int LONG_WAIT_MILLIS = 240_000;

    @Test
    void seekAfterTheFirstRecordAndNewPartitionDoNotWaitForALongFetch(Stack stack) {
        String topic = stack.createTopic("rows", 2);
        TopicPartition first = new TopicPartition(topic, 0);
        TopicPartition added = new TopicPartition(topic, 1);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka));
                RestingConsumer consumer = consumer(kafka)) {
            var _ = producer.send(new ProducerRecord<>(topic, 1, new byte[1], null));
            consumer.assign(List.of(first));
            consumer.seek(first, 0);

            rest(consumer);
            var unusedToo = producer.send(new ProducerRecord<>(topic, 0, new byte[1], null));
            awaitRecord(() -> consumer.pollIdle(POLL), first);
            consumer.seek(first, 0);
            awaitRecord(() -> consumer.poll(POLL), first);

            rest(consumer);
            consumer.assign(List.of(first, added));
            consumer.seek(added, 0);
            awaitRecord(() -> consumer.poll(POLL), added);
        }
    }

    /** The client wants metadata after it has lost a broker. */
    @Test
    @Tag("long")
    void searchForALeaderDoesNotWaitForALongFetch(Stack stack) throws Exception {
        TopicPartition partition = new TopicPartition(stack.createTopic("rows", 1), 0);
        try (RestingConsumer consumer = consumer(new KafkaConfig(stack.bootstrapServers(), Map.of()))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            rest(consumer);

            Metadata metadata = (Metadata) PrivateFields.get(consumer, "delegate", "metadata");
            metadata.requestUpdate(true);
            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofMillis(1))
                    .pollInSameThread()
                    .until(() -> consumer.pollIdle(POLL).isEmpty() && !metadata.updateRequested());
        }
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"fetch.min.bytes, 100000", "client.rack, a"})
    void neverRestsWithASettingThatWouldDelayRecords(String name, String value, Stack stack) {
        TopicPartition partition = new TopicPartition(stack.createTopic("rows", 1), 0);
        try (RestingConsumer consumer = consumer(new KafkaConfig(stack.bootstrapServers(), Map.of(name, value)))) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);

            // Fetches are short for two seconds in any case, which are twenty of them.
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(1))
                    .pollInSameThread()
                    .until(() -> {
                        assertThat(consumer.pollIdle(POLL)).isEmpty();
                        assertThat(consumer.isResting()).isFalse();
                        return answeredFetches(consumer) > 30;
                    });
        }
    }

    private static RestingConsumer consumer(KafkaConfig kafka) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);
        settings.put(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, 4 * LONG_WAIT_MILLIS);
        return RestingConsumer.create(settings, LONG_WAIT_MILLIS);
    }

    /** Polls until no fetch has been answered for the time of five short ones. */
    private static void rest(RestingConsumer consumer) {
        AtomicInteger fetches = new AtomicInteger();
        await().atMost(Duration.ofMinutes(1))
                .during(Duration.ofMillis(500))
                .pollInterval(Duration.ofMillis(1))
                .pollInSameThread()
                .until(() -> {
                    assertThat(consumer.pollIdle(POLL)).isEmpty();
                    return fetches.getAndSet(answeredFetches(consumer)) == fetches.get() && consumer.isResting();
                });
    }

    private static int answeredFetches(RestingConsumer consumer) {
        return consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("fetch-total"))
                .mapToInt(metric -> ((Number) metric.metricValue()).intValue())
                .sum();
    }

    private static void awaitRecord(Supplier<ConsumerRecords<byte[], byte[]>> poll, TopicPartition partition) {
        await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(1))
                .pollInSameThread()
                .until(() -> !poll.get().records(partition).isEmpty());
    }
}
