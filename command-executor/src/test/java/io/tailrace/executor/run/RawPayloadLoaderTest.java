package io.tailrace.executor.run;

import static org.awaitility.Awaitility.await;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;

@RealParts
class RawPayloadLoaderTest {

    /** A recreated topic can have a marker where the event was. Waiting for a later record could take for ever. */
    @Test
    void findsNoRecordAtTheLastMarker(Stack stack) {
        String topic = stack.createTopic("raw", 1);
        TopicPartition partition = new TopicPartition(topic, 0);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put("transactional.id", stack.namespace());
        try (var producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, new byte[1], new byte[1])));
            producer.commitTransaction();
        }
        RawPayloadLoader loader = new RawPayloadLoader(kafka, topic);

        // The loader gives up soon, and its caller then tries again.
        ConditionFactory retried = await().atMost(Duration.ofMinutes(1)).ignoreException(TimeoutException.class);
        retried.until(() -> loader.fetch(partition, 0).isPresent());
        retried.until(() -> loader.fetch(partition, 1).isEmpty());
        retried.until(() -> loader.fetch(partition, 9).isEmpty());
    }
}
