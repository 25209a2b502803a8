package io.tailrace.operations.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.progress.KafkaWatch;
import io.tailrace.operations.status.FlowReport.Stage;
import io.tailrace.operations.status.StatusCollector.SlotState;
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
import java.util.stream.Collectors;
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
                            () -> assertThat(router(config, clock).oldest()).contains(Duration.ofSeconds(9)));
            List<Stage> stages = new ArrayList<>();
            for (int offset : List.of(1, 2)) {
                AdminCalls.await(admin.alterConsumerGroupOffsets(
                                config.namespace().routerApplicationId(),
                                Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
                        .all());
                stages.add(router(config, clock));
            }

            assertThat(progress(config, clock).captureAges()).containsEntry("shop", Duration.ofSeconds(7));
            producer.abortTransaction();
            assertThat(stages.get(0).oldest()).contains(Duration.ofSeconds(5));
            assertThat(stages.get(1).backlog()).contains(0L);
            assertThat(stages.get(1).oldest()).contains(Duration.ZERO);
            assertThat(stages.get(1).rateSince(stages.get(0), Duration.ofMillis(500)))
                    .isEqualTo(2);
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
    void namesTheMostUrgentPartFirst() {
        assertThat(culprits("reserved", true, 0, 1)).isEmpty();
        assertThat(culprits("reserved", false, 0, 1)).startsWith("Engine is not reading");
        assertThat(culprits("lost", false, 0, 1)).contains("engine recover");
        assertThat(culprits("unreserved", true, 0, 1)).contains("max_slot_wal_keep_size");
        assertThat(culprits("reserved", true, 2, 1))
                .startsWith("Engine is behind")
                .contains("Router is more than a minute behind");
        assertThat(culprits("reserved", true, 2, 0)).startsWith("Router is not running");
    }

    @Test
    void executorIsNotKnownToRunWithoutItsDatabase() {
        TailraceConfig config = DeadLetterFixture.config("shop", "127.0.0.1:1", "127.0.0.1", 1, "shop");
        var groups = Map.of(
                config.namespace().executorGroup(Topics.COMMANDS, "shop"),
                new KafkaProgress.Group(1, Map.of(), 0, Duration.ZERO));
        var kafka = Optional.of(new KafkaProgress(Instant.EPOCH, Map.of(), Map.of(), groups));

        Stage reachable = FlowReport.of(config, Map.of("shop", Optional.empty()), kafka)
                .stages()
                .get(2);
        Stage unreachable = FlowReport.of(config, Map.of(), kafka).stages().get(2);
        assertThat(reachable.state()).isEqualTo(FlowReport.State.RUNNING);
        assertThat(unreachable.state()).isEqualTo(FlowReport.State.UNKNOWN);
    }

    private static String culprits(String walStatus, boolean isActive, int ageMinutes, int routers) {
        TailraceConfig config = DeadLetterFixture.config("shop", "127.0.0.1:1", "127.0.0.1", 1, "shop");
        Duration age = Duration.ofMinutes(ageMinutes);
        SlotState slot =
                new SlotState("slot", isActive, walStatus, Optional.empty(), 0, 0, Optional.empty(), Optional.empty());
        KafkaProgress kafka = new KafkaProgress(
                Instant.EPOCH,
                Map.of("shop", age),
                Map.of(),
                Map.of("shop.router", new KafkaProgress.Group(routers, Map.of(), 0, age)));
        return FlowReport.of(config, Map.of("shop", Optional.of(slot)), Optional.of(kafka)).culprits().stream()
                .map(Stage::cause)
                .collect(Collectors.joining(" "));
    }

    private static Stage router(TailraceConfig config, Clock clock) {
        return FlowReport.of(config, Map.of(), Optional.of(progress(config, clock)))
                .stages()
                .get(1);
    }

    private static KafkaProgress progress(TailraceConfig config, Clock clock) {
        try (KafkaWatch watch = new KafkaWatch(config, clock)) {
            return watch.progress();
        }
    }
}
