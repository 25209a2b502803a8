package io.tailrace.operations.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.status.StatusCollector.Lag;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

@RealParts
class StatusLagTest {

    @Test
    void lagBeginsAtTheFirstUnreadRecord(Stack stack) {
        TailraceConfig config =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop", 1);
        var _ = new DeadLetterFixture(config);
        String topic = config.topicNames().rawEvents();
        var record = new ProducerRecord<>(topic, 0, new byte[1], new byte[1]);
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("transactional.id", stack.namespace());
        settings.put("transaction.timeout.ms", 600_000);
        try (var producer = KafkaClients.producer(settings);
                Admin admin = stack.admin()) {
            producer.initTransactions();
            producer.beginTransaction();
            AdminCalls.await(producer.send(record));
            producer.commitTransaction();
            AdminCalls.await(admin.alterConsumerGroupOffsets(
                            config.namespace().routerApplicationId(),
                            Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
                    .all());
            // Follows the marker, and stays open as after a crash of the engine.
            producer.beginTransaction();
            AdminCalls.await(producer.send(record));
            awaitLag(config, new Lag("router", topic, 1));

            producer.abortTransaction();
            awaitLag(config, new Lag("router", topic, 0));
        }
    }

    private static void awaitLag(TailraceConfig config, Lag expected) {
        StatusCollector status = new StatusCollector(config, Clock.systemUTC());
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(status.collect(_ -> Optional.of("unused"), Optional.empty())
                                .lags()
                                .value()
                                .orElse(List.of()))
                        .containsExactly(expected));
    }
}
