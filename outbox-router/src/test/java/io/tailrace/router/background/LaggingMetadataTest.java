package io.tailrace.router.background;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.kafka.topic.RecordedDestinations.Destination;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicGeneration;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.router.destination.ChannelStates;
import io.tailrace.router.destination.DestinationRegistry;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.topology.RouterOffsetInitializer;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.ForwardingAdmin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests the router against answers that are correct, but older than what another broker or router knows. */
@RealParts
class LaggingMetadataTest {

    /** Denies a topic a number of times, as a broker does that has not yet learned of its creation. */
    private static final class LaggingAdmin extends ForwardingAdmin {
        private final String topic;
        private final AtomicInteger denials;

        LaggingAdmin(TailraceConfig config, String topic, int denials) {
            super(ClientSettings.admin(config.kafka()));
            this.topic = topic;
            this.denials = new AtomicInteger(denials);
        }

        @Override
        public DescribeTopicsResult describeTopics(TopicCollection topics, DescribeTopicsOptions options) {
            Map<String, KafkaFuture<TopicDescription>> answers =
                    new HashMap<>(super.describeTopics(topics, options).topicNameValues());
            if (answers.containsKey(topic) && denials.getAndDecrement() > 0) {
                KafkaFutureImpl<TopicDescription> unknown = new KafkaFutureImpl<>();
                unknown.completeExceptionally(Errors.UNKNOWN_TOPIC_OR_PARTITION.exception());
                answers.put(topic, unknown);
            }
            return new DescribeTopicsResult(null, answers) {};
        }
    }

    @Test
    void firstStartWaitsUntilItsTopicsAreKnown(Stack stack) {
        TailraceConfig config = withTopics(stack);
        String raw = config.topicNames().rawEvents();
        try (Admin lagging = new LaggingAdmin(config, raw, 2)) {
            new RouterOffsetInitializer(lagging, config).ensureOffsets();

            assertThat(AdminCalls.committedOffsets(lagging, config.namespace().routerApplicationId()))
                    .containsKey(new TopicPartition(raw, 0));
        }
    }

    @Test
    void topicIsNotVerifiedByBrokerThatLacksIt(Stack stack) {
        TailraceConfig config = withTopics(stack);
        String commands = config.topicNames().commands();
        ChannelStates states = new ChannelStates(config);
        try (Admin admin = stack.admin();
                Admin lagging = new LaggingAdmin(config, commands, Integer.MAX_VALUE)) {
            new ChannelTopicMonitor(
                            admin,
                            config,
                            new TopicProvisioner(lagging, stack.bootstrapServers(), true),
                            states,
                            new RouterMetrics(new SimpleMeterRegistry(), InstantSource.system()))
                    .start()
                    .close();
        }
        assertThat(states.snapshot().topicIds()).isNotEmpty().doesNotContainKey(commands);
    }

    @Test
    void idOfDeletedTopicIsNoFurtherRecreation(Stack stack) {
        TailraceConfig config = withTopics(stack);
        String topic = config.topicNames().commands();
        OperationsTopic operations = new OperationsTopic(config);
        TopicLosses losses = new TopicLosses(config);
        try (Admin admin = stack.admin()) {
            String id = new TopicProvisioner(admin, stack.bootstrapServers(), false)
                    .topicIds(List.of(topic))
                    .get(topic);
            // The broker's id is now that of the predecessor.
            operations.write("generation/", Map.of(topic, "1 newer " + id));
            assertThat(losses.observe(admin, List.of(topic))).containsEntry(topic, new TopicGeneration(1, "newer"));

            operations.write("generation/", Map.of(topic, "0 older"));
            losses.observe(admin, List.of(topic));
            assertThat(operations.read("generation/")).containsEntry(topic, "1 " + id + " older");
        }
    }

    /** Otherwise a key returns from an added partition to an old one, and its events overtake each other. */
    @Test
    void routerDoesNotUseCountThatAnotherHasRaised(Stack stack) {
        TailraceConfig config = withTopics(stack);
        RecordedDestinations records = new RecordedDestinations(config);
        records.write(Map.of("orders", new Destination("id", 3, 3)));
        ProducerRecord<byte[], byte[]> event = new ProducerRecord<>("orders", new byte[] {1}, new byte[0]);
        try (DestinationRegistry standby = new DestinationRegistry(config)) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> standby.assign(event).partition() != null);
            records.write(Map.of("orders", new Destination("id", 6, 6)));
            DestinationStatus grown = DestinationStatus.writable(1 << 20, 6).withTopicId("id");

            assertThat(standby.admit("orders", grown, () -> {})).isFalse();
            await().atMost(Duration.ofMinutes(1)).until(() -> standby.admit("orders", grown, () -> {}));
        }
    }

    private static TailraceConfig withTopics(Stack stack) {
        TailraceConfig config = RouterTestConfigs.of(
                stack.namespace(),
                stack.bootstrapServers(),
                1,
                new RoutesConfig(RoutesConfig.Default.NONE, List.of()),
                RetryPolicy.EVENTS,
                Path.of("unused"));
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).routerTopics(List.of()));
        }
        return config;
    }
}
