package io.tailrace.kafka.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class TopicDefaultsTest {
    @Test
    void fitsOnlyOmittedKeys(Stack stack) {
        String servers = stack.bootstrapServers();
        assertThat(fit(config(stack, servers, Map.of()))).containsExactly(3, 1, 1);
        assertThat(stack.topics()).isEmpty();

        stack.createTopic("raw.events", 20);
        assertThat(fit(config(stack, servers, Map.of())))
                .as("no default was higher")
                .containsExactly(12, 1, 1);

        stack.createTopic("operations", 1);
        stack.createTopic("commands", 4);
        assertThat(fit(config(stack, servers, Map.of("replication", 1)))).containsExactly(4, 1, 1);
        assertThat(fit(config(stack, servers, Map.of("partitions", 12, "replication", 3))))
                .containsExactly(12, 3, 2);

        try (Admin admin = stack.admin()) {
            new PartitionCountCheck(admin, config(stack, servers, Map.of("partitions", 2))).storeCount();
        }
        assertThat(fit(config(stack, servers, Map.of("min-insync-replicas", 2))))
                .as("added partitions do not count")
                .containsExactly(2, 3, 2);
    }

    /** As for an engine that may neither read the stored count nor describe the other parts' topics. */
    @Test
    void partThatBeganWithTheDefaultRefusesLargerTopics(Stack stack) {
        TailraceConfig omitted = config(stack, stack.bootstrapServers(), Map.of("replication", 1));
        startEngine(stack, config(stack, stack.bootstrapServers(), Map.of("replication", 1, "partitions", 12)));

        assertThatThrownBy(() -> startEngine(stack, omitted)).hasMessageContaining("Set topics.partitions to 12");
        startEngine(stack, TopicDefaults.fitted(omitted));
    }

    @Test
    void topicThatTheBrokerHasRecreatedDoesNotLowerTheCount(Stack stack) {
        TailraceConfig omitted = config(stack, stack.bootstrapServers(), Map.of());
        stack.createTopic("raw.events", 12);
        stack.createTopic("raw.commands", 1);
        try (Producer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(omitted.kafka()))) {
            AdminCalls.await(
                    producer.send(new ProducerRecord<>(omitted.topicNames().rawEvents(), 1, null, null)));
        }

        assertThat(fit(omitted).get(0)).isEqualTo(12);
    }

    private static void startEngine(Stack stack, TailraceConfig config) {
        try (Admin admin = stack.admin()) {
            new PartitionCountCheck(admin, config)
                    .ensureTopics(
                            new TopicProvisioner(admin, stack.bootstrapServers(), true),
                            new TopicCatalog(config).engineTopics(),
                            List.of());
        }
    }

    @Test
    void destinationsGetTheStatedCountOrAtLeastTwelve(Stack stack) {
        TailraceConfig omitted = config(stack, stack.bootstrapServers(), Map.of());
        stack.createTopic("commands", 2);

        TopicCatalog fitted = new TopicCatalog(TopicDefaults.fitted(omitted));
        assertThat(fitted.destination("orders").partitions()).isEqualTo(12);
        assertThat(fitted.destination(omitted.topicNames().auditFeed()).partitions())
                .isEqualTo(2);
        assertThat(new TopicCatalog(config(stack, stack.bootstrapServers(), Map.of("partitions", 2)))
                        .destination("orders")
                        .partitions())
                .isEqualTo(2);
    }

    @Test
    @Tag("long")
    void clusterWithAStoppedBrokerKeepsTheDefaults(Stack stack) {
        try (EmbeddedBroker first = EmbeddedBroker.builder().start();
                EmbeddedBroker second = EmbeddedBroker.builder().joining(first).start()) {
            TailraceConfig config = config(stack, first.bootstrapServers(), Map.of());
            second.stop();
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> admin.describeCluster().nodes().get().size() == 1);
            }

            assertThat(fit(config)).containsExactly(3, 3, 2);
        }
    }

    @Test
    @Tag("long")
    void fitsOneBrokerWithASeparateControllerUnlessItAwaitsOthers(Stack stack) {
        for (int copies : List.of(1, 3)) {
            try (EmbeddedBroker controller = EmbeddedBroker.builder()
                            .setting("process.roles", "controller")
                            .withoutMarkerFix()
                            .start();
                    EmbeddedBroker broker = EmbeddedBroker.builder()
                            .joining(controller)
                            .setting("transaction.state.log.replication.factor", String.valueOf(copies))
                            .start()) {
                assertThat(fit(config(stack, broker.bootstrapServers(), Map.of()))
                                .get(1))
                        .isEqualTo(copies);
            }
        }
    }

    /** Returns partitions, replication and in-sync replicas. */
    private static List<Integer> fit(TailraceConfig config) {
        TopicsConfig topics = await().atMost(Duration.ofMinutes(1))
                .until(() -> TopicDefaults.fit(config), Optional::isPresent)
                .orElseThrow();
        return List.of(topics.partitions(), topics.replication(), topics.minInsyncReplicas());
    }

    private static TailraceConfig config(Stack stack, String servers, Map<String, Integer> topics) {
        return ConfigReader.readOrThrow(Map.of(
                "namespace", stack.namespace(),
                "source", Map.of("database", "shop", "user", "shop"),
                "kafka", Map.of("bootstrap-servers", servers),
                "topics", topics));
    }
}
