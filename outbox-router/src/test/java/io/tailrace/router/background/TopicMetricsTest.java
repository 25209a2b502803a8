package io.tailrace.router.background;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.router.metrics.BacklogMetrics;
import io.tailrace.router.metrics.DeadLetterMetrics;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.router.topology.RouterTestDriver;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the dead letter and backlog metrics on a real broker. */
@RealParts
@SuppressWarnings("FutureReturnValueIgnored") // A failed send shows as a missing record.
class TopicMetricsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @SuppressWarnings("NullAway.Init") // set before each test
    private TailraceConfig config;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Admin admin;

    @SuppressWarnings("NullAway.Init") // set before each test
    private KafkaProducer<byte[], byte[]> producer;

    @BeforeEach
    void createTopics(Stack stack) {
        RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of());
        config = RouterTestConfigs.of(
                stack.namespace(), stack.bootstrapServers(), 2, routes, RetryPolicy.EVENTS, Path.of("unused"));
        admin = stack.admin();
        producer = KafkaClients.producer(ClientSettings.producer(config.kafka()));
        new TopicProvisioner(admin, config.kafka().bootstrapServers(), true)
                .ensure(new TopicCatalog(config.topicNames(), config.topics()).all(List.of()));
    }

    @AfterEach
    void close() {
        producer.close();
        admin.close();
    }

    @Test
    void deadLetterGaugesFollowExternalWritesAndTombstones() {
        writeDeadLetter("a", "no-route");
        writeDeadLetter("b", "no-route");
        writeDeadLetter("c", "too-large");
        DeadLetterMetrics gauges = new DeadLetterMetrics(registry, Clock.systemUTC(), Topics.EVENTS);
        String topic = config.topicNames().deadLetters(Topics.EVENTS);
        DeadLetterMonitor monitor = new DeadLetterMonitor(
                config.kafka(), () -> Map.of(topic, new DeadLetterMonitor.FollowedTopic("id", gauges)));
        try (monitor) {
            await().atMost(TIMEOUT).until(() -> deadLetterCount("no-route") == 2 && deadLetterCount("too-large") == 1);
            writeDeadLetter("a", null);
            writeDeadLetter("b", "timer-error");
            await().atMost(TIMEOUT)
                    .until(() -> deadLetterCount("no-route") == 0 && deadLetterCount("timer-error") == 1);
        }
    }

    @Test
    void deadLetterGaugesSeparateRowsThatShareAnId() {
        String topic = config.topicNames().deadLetters(Topics.EVENTS);
        for (String source : List.of("shop/shop", "shop/books")) {
            Headers headers = Headers.builder()
                    .put(HeaderName.CE_SOURCE, source)
                    .put(HeaderName.REASON, "no-route")
                    .build();
            producer.send(new ProducerRecord<>(
                    topic, 0, Bytes.utf8("a").array(), new byte[0], KafkaHeaders.toKafka(headers)));
        }
        producer.flush();
        DeadLetterMetrics gauges = new DeadLetterMetrics(registry, Clock.systemUTC(), Topics.EVENTS);
        DeadLetterMonitor monitor = new DeadLetterMonitor(
                config.kafka(), () -> Map.of(topic, new DeadLetterMonitor.FollowedTopic("id", gauges)));
        try (monitor) {
            await().atMost(TIMEOUT).until(() -> deadLetterCount("no-route") > 0);
            assertThat(deadLetterCount("no-route")).isEqualTo(2);
        }
    }

    @Test
    void countsUnconsumedRowsAsPendingPerSource() throws Exception {
        Topics topics = config.topicNames();
        commitOffset(0);
        BacklogMetrics pending =
                new BacklogMetrics(registry, Clock.systemUTC(), Map.of("shop/shop", "shop", "shop/books", "books"));
        RouterBacklogMonitor monitor = new RouterBacklogMonitor(
                admin,
                config.kafka(),
                config.namespace().routerApplicationId(),
                Set.of(topics.rawEvents(), topics.rawCommands()),
                pending,
                Duration.ofMillis(200));
        try (monitor) {
            await().atMost(TIMEOUT).until(() -> pendingRows("shop") == 0);
            assertThat(oldestPendingAge("shop")).isZero();
            byte[] key = Bytes.utf8("k").array();
            Instant committed = Instant.now().minusSeconds(100);
            for (int n = 0; n < 2_500; n++) {
                Headers row = RouterTestDriver.rawHeaders("e" + n, "sales.order", "k", RecordKind.EVENT)
                        .with(HeaderName.CE_TIME, committed.plusMillis(n).toString());
                var _ = producer.send(
                        new ProducerRecord<>(topics.rawEvents(), 0, key, new byte[1], KafkaHeaders.toKafka(row)));
            }
            producer.flush();
            // The count is extrapolated from a sample.
            await().atMost(TIMEOUT).until(() -> Math.abs(pendingRows("shop") - 2_500) < 5);
            assertThat(oldestPendingAge("shop")).isBetween(100.0, 200.0);
            assertThat(pendingRows("books")).isZero();

            commitOffset(2_498);
            await().atMost(TIMEOUT).until(() -> pendingRows("shop") == 2);
            commitOffset(2_500);
            await().atMost(TIMEOUT).until(() -> pendingRows("shop") == 0);
            assertThat(oldestPendingAge("shop")).isZero();
        }
    }

    private double deadLetterCount(String reason) {
        return gauge("tailrace.dead.letters", "reason", reason);
    }

    private double pendingRows(String source) {
        return gauge("tailrace.pending.rows", "source", source);
    }

    private double oldestPendingAge(String source) {
        return gauge("tailrace.oldest.pending.age", "source", source);
    }

    private double gauge(String name, String tag, String value) {
        return registry.get(name).tag(tag, value).gauge().value();
    }

    private void writeDeadLetter(String id, @Nullable String reason) {
        Headers headers =
                Headers.builder().putIfPresent(HeaderName.REASON, reason).build();
        var _ = producer.send(new ProducerRecord<>(
                config.topicNames().deadLetters(Topics.EVENTS),
                null,
                Bytes.utf8(id).array(),
                reason == null ? null : new byte[0],
                KafkaHeaders.toKafka(headers)));
        producer.flush();
    }

    private void commitOffset(long offset) throws Exception {
        TopicPartition partition = new TopicPartition(config.topicNames().rawEvents(), 0);
        admin.alterConsumerGroupOffsets(
                        config.namespace().routerApplicationId(), Map.of(partition, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }
}
