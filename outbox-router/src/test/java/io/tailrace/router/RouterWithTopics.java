package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.LoggerFactory;

/** A running router whose topics a test changes. Events named {@code sales.*} are audited, and {@code stock.*} are not. */
final class RouterWithTopics implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Enough to reach every partition. */
    static final int KEYS = 24;

    final TailraceConfig config;
    final TopicCatalog catalog;
    final Admin admin;
    final RouterInputWriter input;
    final OutboxRouter router;

    private final Stack stack;
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final Logger failureLog =
            (Logger) LoggerFactory.getLogger("io.tailrace.router.topology.StreamThreadFailureHandler");
    private final ListAppender<ILoggingEvent> failures = new ListAppender<>();
    private int written;

    RouterWithTopics(Stack stack, Path state, boolean autoCreate, String... subscriptions) {
        this(stack, state, autoCreate, Map.of(), Clock.systemUTC(), subscriptions);
    }

    RouterWithTopics(
            Stack stack,
            Path state,
            boolean autoCreate,
            Map<String, String> kafkaProperties,
            Clock clock,
            String... subscriptions) {
        this.stack = stack;
        String ns = stack.namespace();
        RoutesConfig routes = new RoutesConfig(
                RoutesConfig.Default.NONE,
                List.of(
                        new RoutesConfig.Rule("sales.*", ns + ".sales", true),
                        new RoutesConfig.Rule("stock.*", ns + ".stock", false)));
        config = RouterTestConfigs.of(
                        ns,
                        stack.bootstrapServers(),
                        TestRouters.PARTITIONS,
                        routes,
                        TestRouters.RETRY,
                        state,
                        autoCreate)
                .with(new KafkaConfig(stack.bootstrapServers(), kafkaProperties))
                .subscribing(Stream.of(subscriptions)
                        .map(name -> new SubscriptionConfig(name, List.of("sales.*")))
                        .toList());
        catalog = new TopicCatalog(config.topicNames(), config.topics());
        admin = stack.admin();
        create(catalog.routerTopics(config.subscriptionNames()));
        create(List.of(catalog.destination(ns + ".sales"), catalog.destination(ns + ".stock")));
        input = RouterInputWriter.nonTransactional(stack.bootstrapServers(), ns);
        failures.start();
        failureLog.addAppender(failures);
        router = new OutboxRouter(config, registry, clock);
        router.start();
        awaitReady();
    }

    String topic(String suffix) {
        return stack.namespace() + "." + suffix;
    }

    void create(List<TopicSpec> specs) {
        new TopicProvisioner(admin, stack.bootstrapServers(), true).ensure(specs);
    }

    /** Returns once the broker knows that the topic is gone, although it may be back by then. */
    void delete(String suffix) {
        TopicProvisioner topics = new TopicProvisioner(admin, stack.bootstrapServers(), false);
        List<String> names = List.of(topic(suffix));
        var before = topics.topicIds(names);
        AdminCalls.await(admin.deleteTopics(names).all());
        await().atMost(TIMEOUT).until(() -> !topics.topicIds(names).equals(before));
    }

    /** Sends an event for each key, and returns them as they arrive. */
    List<ConsumerRecord<byte[], byte[]>> route(String context) {
        return awaitBatch(context, send(context));
    }

    /** Sends an event for each key, and returns the common prefix of their ids. */
    String send(String context) {
        String batch = "batch" + written++ + "-";
        for (int key = 0; key < KEYS; key++) {
            input.event(batch + key, context + ".changed", "k" + key);
        }
        return batch;
    }

    /** Sends a reply for each key that gives a row up, and returns the common prefix of their ids. */
    String replyDead(String channel) {
        String batch = "batch" + written++ + "-";
        try (RouterInputWriter replies =
                RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
            for (int key = 0; key < KEYS; key++) {
                replies.replyDead(channel, batch + key, batch + key, 1, "1:" + written);
            }
        }
        return batch;
    }

    List<ConsumerRecord<byte[], byte[]>> awaitBatch(String suffix, String batch) {
        awaitTopic(suffix);
        return await().atMost(TIMEOUT)
                .until(
                        () -> stack.reader().read(topic(suffix)).stream()
                                .filter(record -> String.valueOf(TopicReader.header(record, "ce_id"))
                                        .startsWith(batch))
                                .toList(),
                        found -> found.size() == KEYS);
    }

    void awaitTopic(String suffix) {
        await().atMost(TIMEOUT).until(() -> stack.topics().contains(topic(suffix)));
    }

    void awaitReady() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(router.health().isReady())
                        .as(router.health().toString())
                        .isTrue());
    }

    void awaitHealthDetail(String... parts) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(router.health().detail()).contains(parts));
    }

    /** Waits for the sum of the gauges with this label. */
    void awaitGauge(String name, String label, String value, double expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(registry.find(name).tag(label, value).gauges().stream()
                                .mapToDouble(Gauge::value)
                                .sum())
                        .as(name)
                        .isEqualTo(expected));
    }

    /** A failed thread delays all rows, and its stores must be restored. */
    void assertNoThreadFailed() {
        assertThat(failures.list).isEmpty();
    }

    @Override
    public void close() {
        router.close();
        failureLog.detachAppender(failures);
        input.close();
        admin.close();
    }
}
