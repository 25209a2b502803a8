package io.tailrace.kafka.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

@RealParts
class TopicProvisionerTest {

    private static final TopicsConfig CONFIG = new TopicsConfig(3, 1, 1, true, 1_048_576, Duration.ofDays(14), true);

    @Test
    void concurrentCallersCreateMissingTopics(Stack stack) throws Exception {
        TopicCatalog catalog = catalog(stack);
        List<TopicSpec> specs = catalog.all(List.of("billing"));
        ExecutorService parts = Executors.newFixedThreadPool(3);
        try (Admin admin = stack.admin()) {
            List<Future<?>> ensured = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                ensured.add(parts.submit(() -> provisioner(admin, stack, true).ensure(specs)));
            }
            for (Future<?> one : ensured) {
                one.get();
            }
            // The created topics pass verification.
            provisioner(admin, stack, false).ensure(specs);
        } finally {
            parts.shutdownNow();
        }
        assertThat(stack.topics())
                .containsExactlyInAnyOrderElementsOf(
                        specs.stream().map(TopicSpec::name).toList());
    }

    @Test
    void reportsCreateCommandsWhenAutoCreateIsOff(Stack stack) {
        TopicCatalog catalog = catalog(stack);
        try (Admin admin = stack.admin()) {
            assertThatThrownBy(() -> provisioner(admin, stack, false).ensure(catalog.engineTopics()))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("topic " + catalog.rawEvents().name() + " is missing")
                    .hasMessageContaining(catalog.rawEvents().createCommand(stack.bootstrapServers()))
                    .hasMessageContaining("topic " + catalog.positions().name() + " is missing");
        }
        assertThat(stack.topics()).isEmpty();
    }

    @Test
    void refusesMismatchedTopicAndSuggestsFix(Stack stack) {
        TopicCatalog catalog = catalog(stack);
        stack.createTopic("raw.events", 5, Map.of("retention.ms", "3600000", "cleanup.policy", "compact"));
        try (Admin admin = stack.admin()) {
            assertThatThrownBy(() -> provisioner(admin, stack, true).ensure(catalog.engineTopics()))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("partitions must be 3, is 5")
                    .hasMessageContaining("cleanup.policy must be delete, is compact")
                    .hasMessageContaining("retention.ms must be 1209600000 or more, is 3600000")
                    .hasMessageContaining("--add-config retention.ms=1209600000");
        }
        assertThat(stack.topics()).containsExactly(catalog.rawEvents().name());
    }

    @Test
    void refusesCollidingTopicNameWithKafkaMessage(Stack stack) {
        String dotted = stack.createTopic("a.b", 1);
        TopicCatalog catalog = catalog(stack);
        try (Admin admin = stack.admin()) {
            assertThatThrownBy(() -> provisioner(admin, stack, true)
                            .ensure(List.of(catalog.destination(stack.namespace() + ".a_b"))))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("cannot be created")
                    .hasMessageContaining(dotted);
        }
    }

    @Test
    void createsNothingIfOneTopicNeedsMoreBrokers(Stack stack) {
        TopicCatalog catalog = catalog(stack);
        TopicCatalog replicated = new TopicCatalog(
                catalog.topics(), new TopicsConfig(3, 3, 2, true, 1_048_576, Duration.ofDays(14), true));
        try (Admin admin = stack.admin()) {
            assertThatThrownBy(() -> provisioner(admin, stack, true)
                            .ensure(List.of(catalog.commands(), replicated.retry("billing"))))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageStartingWith("topics.replication is 3");
        }
        assertThat(stack.topics()).isEmpty();
    }

    private static TopicCatalog catalog(Stack stack) {
        return new TopicCatalog(new Topics(new Namespace(stack.namespace())), CONFIG);
    }

    private static TopicProvisioner provisioner(Admin admin, Stack stack, boolean autoCreate) {
        return new TopicProvisioner(admin, stack.bootstrapServers(), autoCreate);
    }
}
