package io.tailrace.kafka.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** The search precedes each start of an engine, so it must not fail where nothing hangs. */
@RealParts
class HangingTransactionTest {

    @Test
    void neitherARunningTransactionNorAnUnknownIdHangs(Stack stack) {
        String topic = stack.createTopic("rows", 1);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, topic);
        try (Admin admin = KafkaClients.admin(kafka);
                KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, new byte[0])));

            assertThat(HangingTransaction.find(
                            admin, List.of(topic, topic + ".expired"), List.of(new TopicPartition(topic, 0))))
                    .isEmpty();
        }
    }

    /** Services that only speak Kafka's protocol may refuse the call with any error. An invalid name provokes one. */
    @Test
    void clusterThatRefusesTheCallHasNone(Stack stack) {
        try (Admin admin = KafkaClients.admin(new KafkaConfig(stack.bootstrapServers(), Map.of()))) {
            assertThat(HangingTransaction.find(admin, List.of("id"), List.of(new TopicPartition("no topic", 0))))
                    .isEmpty();
        }
    }
}
