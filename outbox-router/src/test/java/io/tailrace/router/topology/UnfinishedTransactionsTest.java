package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.Throttling;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.router.background.HangingTransactionMonitor;
import io.tailrace.router.destination.RejectionTracker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class UnfinishedTransactionsTest {

    @Test
    void transactionIsReportedIfItIsOpenAtTwoChecks(Stack stack) {
        HangingTransactionMonitor monitor = new HangingTransactionMonitor(config(stack));
        try (Admin admin = stack.admin();
                Producer<byte[], byte[]> producer = new KafkaProducer<>(settings(stack))) {
            String topic = openTransaction(stack, producer);
            monitor.check(admin);
            assertThat(monitor.problem()).isEmpty();

            monitor.check(admin);
            assertThat(monitor.problem()).get().asString().contains(topic + "-0 from offset 0");

            producer.commitTransaction();
            await().atMost(Duration.ofMinutes(1)).until(() -> {
                monitor.check(admin);
                return monitor.problem().isEmpty();
            });
        }
    }

    /** After a retriable error, Kafka Streams would rebuild only the task that sent the record. */
    @Test
    void sendThatTimesOutIsNotRetriable(Stack stack) {
        Map<String, Object> settings = ClientSettings.producer(config(stack).kafka());
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 1);
        try (Admin admin = stack.admin();
                Producer<byte[], byte[]> producer = new RouterClientSupplier.RouterProducer(
                        settings,
                        new RejectionTracker(() -> 0).newProducerTracker(),
                        new KeyPartitions(config(stack)),
                        new RouterOffsetInitializer(admin, config(stack)).journal(),
                        new Throttling("router", System::nanoTime))) {
            CompletableFuture<Exception> failure = new CompletableFuture<>();
            var _ = producer.send(
                    new ProducerRecord<>("missing", 0, null, new byte[1]), (_, error) -> failure.complete(error));

            assertThat(failure.join())
                    .isExactlyInstanceOf(KafkaException.class)
                    .hasCauseInstanceOf(TimeoutException.class);
        }
    }

    @Test
    @Tag("long")
    void commitWithUnknownOutcomeIsNotReportedToStreamsAsTimeout(Stack stack) {
        Map<String, Object> settings = settings(stack);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 10_000);
        try (Admin admin = stack.admin();
                Producer<byte[], byte[]> producer = new RouterClientSupplier.RouterProducer(
                        settings,
                        new RejectionTracker(() -> 0).newProducerTracker(),
                        new KeyPartitions(config(stack)),
                        new RouterOffsetInitializer(admin, config(stack)).journal(),
                        new Throttling("router", System::nanoTime))) {
            openTransaction(stack, producer);
            stack.kafka().stop();
            try {
                assertThatThrownBy(producer::commitTransaction)
                        .isExactlyInstanceOf(KafkaException.class)
                        .hasCauseInstanceOf(TimeoutException.class);
            } finally {
                stack.kafka().start();
            }
        }
    }

    @Test
    @Tag("long")
    void embeddedBrokerFinishesCommitInPartitionThatHadNoLeader(Stack stack) {
        try (EmbeddedBroker first = EmbeddedBroker.builder().start()) {
            Map<String, Object> settings = settings(stack);
            settings.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, first.bootstrapServers());
            try (Admin admin = Admin.create(settings);
                    Producer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
                // Places the coordinator on the first broker.
                producer.initTransactions();
                try (EmbeddedBroker second =
                        EmbeddedBroker.builder().joining(first).start()) {
                    AdminCalls.await(admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(2)))))
                            .all());
                    producer.beginTransaction();
                    AdminCalls.await(producer.send(new ProducerRecord<>("t", new byte[1])));
                    second.stop();
                    producer.commitTransaction();
                    second.start();

                    assertThat(TopicReader.on(first.bootstrapServers()).awaitCount(1, Duration.ofSeconds(30), "t"))
                            .hasSize(1);
                }
            }
        }
    }

    private static String openTransaction(Stack stack, Producer<byte[], byte[]> producer) {
        String topic = stack.createTopic("commands", 1);
        producer.initTransactions();
        producer.beginTransaction();
        AdminCalls.await(producer.send(new ProducerRecord<>(topic, 0, null, new byte[1]), (_, _) -> {}));
        return topic;
    }

    private static Map<String, Object> settings(Stack stack) {
        Map<String, Object> settings = ClientSettings.producer(config(stack).kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, stack.namespace());
        return settings;
    }

    private static TailraceConfig config(Stack stack) {
        RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.NONE, List.of());
        return RouterTestConfigs.of(
                stack.namespace(), stack.bootstrapServers(), 1, routes, RetryPolicy.EVENTS, Path.of("unused"));
    }
}
