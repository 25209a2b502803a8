package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.Throttling;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@RealParts
class RouterClientSupplierTest {

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** A paused Kafka Streams keeps polling and would buffer the records in memory. The test runs in its own thread, because a thread keeps the pacer through which it has polled. */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void consumerReturnsNoRecordsWhileGateIsPaused(Stack stack) throws Exception {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        String topic = stack.createTopic("any", 3);
        List<TopicPartition> partitions =
                List.of(new TopicPartition(topic, 0), new TopicPartition(topic, 1), new TopicPartition(topic, 2));
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (TopicPartition each : partitions) {
                producer.send(new ProducerRecord<>(topic, each.partition(), null, new byte[] {1}))
                        .get();
            }
        }
        AtomicBoolean gatePaused = new AtomicBoolean(true);
        TailraceConfig config = RouterTestConfigs.of(
                stack.namespace(),
                stack.bootstrapServers(),
                1,
                new RoutesConfig(RoutesConfig.Default.NONE, List.of()),
                RetryPolicy.EVENTS,
                Path.of("unused"));
        try (Admin admin = stack.admin();
                GatedConsumer consumer = new GatedConsumer(
                        ClientSettings.consumer(kafka),
                        gatePaused::get,
                        () -> false,
                        () -> {},
                        new RouterOffsetInitializer(admin, config),
                        new CommitPacer(Optional.empty(), 500, System::nanoTime),
                        new Throttling("router", System::nanoTime))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            for (int i = 0; i < 5; i++) {
                assertThat(consumer.poll(POLL_TIMEOUT)).isEmpty();
            }
            // Kafka Streams pauses a task's partitions during restoration and resumes them afterwards.
            consumer.pause(List.of(partitions.get(0), partitions.get(1)));
            consumer.resume(List.of(partitions.get(1)));
            assertThat(consumer.poll(POLL_TIMEOUT)).isEmpty();

            gatePaused.set(false);
            Set<Integer> seen = new HashSet<>();
            await().until(() -> {
                consumer.poll(POLL_TIMEOUT).forEach(record -> seen.add(record.partition()));
                return seen.size() == 2;
            });
            assertThat(consumer.paused()).containsExactly(partitions.get(0));
            assertThat(seen).containsExactlyInAnyOrder(1, 2);
        }
    }
}
