package io.tailrace.operations.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.KafkaWatch;
import io.tailrace.testkit.MutableClock;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

@RealParts
class FlowReportTest {

    @Test
    void ignoresMarkersAndOpenTransactions(Stack stack) {
        TailraceConfig config =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop");
        String topic = stack.createTopic(
                config.topicNames().rawEvents().substring(stack.namespace().length() + 1), 1);
        Clock clock = MutableClock.at(Instant.now());
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("transactional.id", stack.namespace());
        settings.put("transaction.timeout.ms", 600_000);
        try (var producer = KafkaClients.producer(settings);
                Admin admin = stack.admin()) {
            producer.initTransactions();
            producer.beginTransaction();
            for (long ageMs : List.of(9_000L, 5_000L)) {
                AdminCalls.await(producer.send(
                        new ProducerRecord<>(topic, 0, clock.millis() - ageMs, new byte[1], new byte[1])));
            }
            String positions = stack.createTopic(
                    config.topicNames().positions().substring(stack.namespace().length() + 1), 1);
            var position = new ProducerRecord<>(
                    positions,
                    Bytes.utf8(config.slot()).array(),
                    Bytes.utf8("{\"readUpToMs\":" + (clock.millis() - 7_000) + "}")
                            .array());
            AdminCalls.await(producer.send(position));
            producer.commitTransaction();
            // Stays open, as after a crash of the engine.
            producer.beginTransaction();
            AdminCalls.await(producer.send(position));
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(
                            () -> assertThat(router(config, clock).delay()).contains(Duration.ofSeconds(9)));
            List<Throughput> stages = new ArrayList<>();
            for (int offset : List.of(1, 2)) {
                AdminCalls.await(admin.alterConsumerGroupOffsets(
                                config.namespace().routerApplicationId(),
                                Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
                        .all());
                stages.add(router(config, clock));
            }

            assertThat(progress(config, clock).captureAges()).containsEntry("shop", Duration.ofSeconds(7));
            producer.abortTransaction();
            assertThat(stages.get(0).delay()).contains(Duration.ofSeconds(5));
            assertThat(stages.get(1).backlog()).contains(0L);
            assertThat(stages.get(1).delay()).contains(Duration.ZERO);
        }
    }

    @Test
    void readsWithLongRequestTimeout(Stack stack) {
        TailraceConfig config = DeadLetterFixture.config(
                        stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop")
                .with(new KafkaConfig(stack.bootstrapServers(), Map.of("request.timeout.ms", "60000")));

        assertThat(router(config, Clock.systemUTC()).backlog()).contains(0L);
    }

    @Test
    void countsRowsAndNotOffsets(Stack stack) {
        TailraceConfig config =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop");
        String topic = stack.createTopic("raw.events", 1);
        Clock clock = MutableClock.at(Instant.now());
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.put("transactional.id", stack.namespace());
        try (var producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            // A bulk insert, and then three rows of the last minute, each with its own marker.
            for (long ageSeconds : List.of(90L, 30L, 20L, 10L)) {
                producer.beginTransaction();
                for (int row = 0; row < (ageSeconds == 90 ? 30 : 1); row++) {
                    AdminCalls.await(producer.send(new ProducerRecord<>(
                            topic, 0, clock.millis() - ageSeconds * 1_000, new byte[1], new byte[1])));
                }
                producer.commitTransaction();
            }
        }

        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            Throughput router = router(config, clock);
            assertThat(router.backlog()).contains(33L);
            assertThat(router.arrivals() * 60).isBetween(2.9, 3.1);
        });
    }

    private static Throughput router(TailraceConfig config, Clock clock) {
        return FlowReport.of(config, Map.of(), Optional.of(progress(config, clock)), Optional.empty())
                .stages()
                .get(1)
                .throughput();
    }

    private static KafkaProgress progress(TailraceConfig config, Clock clock) {
        try (KafkaWatch watch = new KafkaWatch(config, clock)) {
            return watch.progress();
        }
    }
}
