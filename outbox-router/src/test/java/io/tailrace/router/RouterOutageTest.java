package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the router outlasts broker and topic outages without using attempts or writing dead letters. Each outage
 * exceeds the retry budget, and health and metrics must report its cause.
 */
@RealParts
class RouterOutageTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Two attempts with a wait of at most 120 ms between them. */
    private static final RetryPolicy RETRY = new RetryPolicy(Duration.ofMillis(100), Duration.ofMillis(200), 2);

    private static final Duration OUTAGE = Duration.ofSeconds(2);

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    /** The exact rows expected in each topic. */
    private final Map<String, List<CommitHistory.Row>> expected = new HashMap<>();

    private Stack stack;
    private String ns;
    private TailraceConfig config;
    private OutboxRouter router;
    private int written;

    @BeforeEach
    void start(Stack given) {
        stack = given;
        ns = stack.namespace();
        RoutesConfig routes =
                new RoutesConfig(RoutesConfig.Default.NONE, List.of(new RoutesConfig.Rule("to.*", ns + ".{name}")));
        config =
                RouterTestConfigs.of(ns, stack.bootstrapServers(), TestRouters.PARTITIONS, routes, RETRY, state, false);
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(catalog().routerTopics(List.of()));
        }
        // The broker caps min.insync.replicas at the replica count, and the router must do the same.
        stack.createTopic("to.good", 3, Map.of("min.insync.replicas", "2"));
        stack.createTopic("to.deleted", 3);
        stack.createTopic("to.forbidden", 3);
        router = new OutboxRouter(config, registry, Clock.systemUTC());
        router.start();
        await().atMost(TIMEOUT).until(() -> router.health().isReady());
    }

    @AfterEach
    void stop() {
        router.close();
    }

    @Test
    @Tag("long")
    void recoversFromBrokerAndTopicOutagesWithoutUsingAttempts() throws Exception {
        write("to.good", "to.deleted", "to.forbidden");
        awaitAll();

        stack.kafka().stop();
        awaitHealthDetail("Kafka does not answer");
        outlastRetryBudget();
        stack.kafka().start();
        write("to.good");
        awaitAll();
        assertNoRetries(0);

        String deadLetters = ns + ".events.dlq";
        stack.forbidWrites(deadLetters);
        awaitHealthDetail(deadLetters + " is FORBIDDEN");
        assertThat(topicDown(deadLetters, "forbidden")).isTrue();
        assertThat(registry.get("tailrace.router.suspended").gauge().value()).isEqualTo(1);
        write("to.good");
        writePoison();
        outlastRetryBudget();
        stack.allowWrites(deadLetters);
        awaitAll();
        stack.reader().awaitCount(1, TIMEOUT, deadLetters);
        assertNoRetries(1);

        String deleted = ns + ".to.deleted";
        String forbidden = ns + ".to.forbidden";
        delete(deleted);
        expected.remove(deleted);
        stack.forbidWrites(forbidden);
        write("to.deleted", "to.forbidden");
        awaitHealthDetail(deleted + " is MISSING");
        awaitHealthDetail(forbidden + " is FORBIDDEN");
        // The health changes during a check, and the gauges at its end.
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(topicDown(deleted, "missing")).isTrue();
            assertThat(topicDown(forbidden, "forbidden")).isTrue();
            assertThat(registry.get("tailrace.router.destinations.down").gauge().value())
                    .isEqualTo(2);
        });
        write("to.good");
        awaitDelivered(ns + ".to.good");
        outlastRetryBudget();
        stack.createTopic("to.deleted", 3);
        stack.allowWrites(forbidden);
        write("to.deleted", "to.forbidden");
        awaitAll();
        assertNoRetries(1);

        String auditFeed = config.topicNames().auditFeed();
        delete(auditFeed);
        awaitHealthDetail("kafka-topics.sh --bootstrap-server %s --create --topic %s"
                .formatted(stack.bootstrapServers(), auditFeed));
        int before = stack.reader().read(ns + ".to.good").size();
        write("to.good");
        outlastRetryBudget();
        assertThat(stack.reader().read(ns + ".to.good"))
                .as("audited events wait for the feed")
                .hasSize(before);
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(List.of(catalog().auditFeed()));
        }
        awaitAll();
        assertNoRetries(1);
        assertThat(registry.find("tailrace.router.topic.down").gauges()).isEmpty();
    }

    /** Writes keyed and unkeyed events. No key is shared between destinations. */
    private void write(String... names) {
        try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            raw.inTransaction(() -> {
                for (String name : names) {
                    for (int i = 0; i < 20; i++) {
                        String key = i % 5 == 0 ? null : name + i % 5;
                        String id = "e" + written++;
                        raw.event(id, name, key);
                        expected(ns + "." + name).add(new CommitHistory.Row(id, key));
                    }
                }
            });
        }
    }

    /** Writes an invalid event, followed by a valid one with the same key. */
    private void writePoison() {
        try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            raw.inTransaction(() -> {
                raw.event("poison", "not a name", "poisoned");
                raw.event("behind", "to.good", "to.good1");
                expected(ns + ".to.good").add(new CommitHistory.Row("behind", "to.good1"));
            });
        }
    }

    private List<CommitHistory.Row> expected(String topic) {
        return expected.computeIfAbsent(topic, _ -> new ArrayList<>());
    }

    private void awaitAll() {
        expected.keySet().forEach(this::awaitDelivered);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(router.health()).isEqualTo(new Health(Health.State.READY, "")));
    }

    private void awaitDelivered(String topic) {
        List<CommitHistory.Row> rows = expected(topic);
        List<ConsumerRecord<byte[], byte[]>> delivered = stack.reader().awaitCount(rows.size(), TIMEOUT, topic);
        CommitHistory.of(rows)
                .compare(delivered, record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .assertClean();
    }

    private void awaitHealthDetail(String detail) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(router.health().detail()).contains(detail);
            assertThat(router.health().state()).isEqualTo(Health.State.WAITING);
        });
    }

    private static void outlastRetryBudget() {
        await().pollDelay(OUTAGE).atMost(OUTAGE.multipliedBy(10)).until(() -> true);
    }

    private void assertNoRetries(int deadLetters) {
        assertThat(stack.reader().read(ns + ".events.dlq")).hasSize(deadLetters);
        assertThat(stack.reader().read(ns + ".events.retry"))
                .allMatch(notice -> "0".equals(TopicReader.header(notice, "tailrace-attempt")));
        assertThat(registry.find("tailrace.router.retried").counters())
                .allSatisfy(counter -> assertThat(counter.count()).isZero());
        assertThat(registry.get("tailrace.router.attempts").summary().totalAmount())
                .as("one attempt per dead letter")
                .isEqualTo(deadLetters);
    }

    private boolean topicDown(String topic, String topicState) {
        return registry.find("tailrace.router.topic.down")
                        .tags("topic", topic, "state", topicState)
                        .gauge()
                != null;
    }

    private void delete(String topic) throws Exception {
        try (Admin admin = stack.admin()) {
            admin.deleteTopics(List.of(topic)).all().get();
        }
    }

    private TopicCatalog catalog() {
        return new TopicCatalog(config.topicNames(), config.topics());
    }
}
