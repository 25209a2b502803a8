package io.tailrace.kafka.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class RecordFetcherTest {

    /** A recreated topic can have a marker where the event was. Waiting for a later record could take for ever. */
    @Test
    void findsNoRecordAtTheLastMarker(Stack stack) {
        String topic = stack.createTopic("raw", 1);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put("transactional.id", stack.namespace());
        try (var producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, new byte[1], new byte[1])));
            producer.commitTransaction();
        }

        // The fetcher gives up soon, and its caller then tries again.
        ConditionFactory retried = await().atMost(Duration.ofMinutes(1)).ignoreException(TimeoutException.class);
        retried.until(() -> fetchImpatiently(kafka, topic, 0).isPresent());
        retried.until(() -> fetchImpatiently(kafka, topic, 1).isEmpty());
        retried.until(() -> fetchImpatiently(kafka, topic, 9).isEmpty());
    }

    @Test
    @Tag("long")
    void onlyAnImpatientFetcherTakesAnUnknownTopicForAnOutage(Stack stack) {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        String unknown = stack.namespace() + ".unknown";
        try (RecordFetcher fetcher = new RecordFetcher(kafka, unknown)) {
            assertThat(fetcher.fetch(0, new TreeSet<>(List.of(0L)))).isEmpty();
        }
        assertThatThrownBy(() -> fetchImpatiently(kafka, unknown, 0)).isInstanceOf(TimeoutException.class);
    }

    private static Optional<ConsumerRecord<byte[], byte[]>> fetchImpatiently(
            KafkaConfig kafka, String topic, long offset) {
        try (RecordFetcher fetcher = RecordFetcher.impatient(kafka, topic)) {
            return fetcher.fetch(0, new TreeSet<>(List.of(offset))).stream().findFirst();
        }
    }
}
