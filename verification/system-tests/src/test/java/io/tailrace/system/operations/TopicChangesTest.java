package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a subscription whose stream or offsets change while it runs or is stopped. */
@RealParts
class TopicChangesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int KEYS = 12;

    private final List<CommandExecutor> executors = new ArrayList<>();
    private TestApplication app;
    private TestPipeline pipeline;
    private Admin admin;
    private String stream;

    @BeforeEach
    void start(Stack stack) throws Exception {
        app = TestApplication.create(stack);
        admin = stack.admin();
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("sales.*")
                        .sessionTimeout(Duration.ofSeconds(6))
                        .subscription("billing", "sales.*")
                        .with("subscriptions.billing.from", "latest"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        stream = pipeline.topics().subscriptionStream();
        startExecutor();
        publish("sales.order", 1);
        awaitHandled(1);
    }

    @AfterEach
    void stop() {
        stopExecutors();
        pipeline.close();
        admin.close();
    }

    @Test
    @Tag("long")
    void addedPartitionsAreReadInOrder() throws Exception {
        increasePartitions(stream, 6);
        publish("sales.order", 2);
        awaitHandled(1, 2);

        stopExecutors();
        // Slow events, which those in a new partition would overtake if it were read too early.
        pipeline.stack()
                .execute(
                        "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) SELECT 'sales.order', 'k' || k,"
                                + " json_build_object('n', 3, 'sleepMs', 100) FROM generate_series(1, " + KEYS + ") k");
        awaitRouted(stream, 3);
        increasePartitions(stream, 12);
        publish("sales.order", 4);
        awaitRouted(stream, 4);
        startExecutor();
        awaitHandled(1, 2, 3, 4);
    }

    @Test
    @Tag("long")
    void recreatedTopicIsReadFromItsFirstRecord() throws Exception {
        recreateStream();
        publish("sales.order", 2);
        publish("sales.order", 3);
        awaitHandled(1, 2, 3);

        stopExecutors();
        recreateStream();
        publish("sales.order", 4);
        awaitRouted(stream, 1);
        startExecutor();
        awaitHandled(1, 2, 3, 4);
    }

    @Test
    @Tag("long")
    void expiredOffsetsAreRestored() throws Exception {
        stopExecutors();
        pipeline.stop(PipelineStage.ROUTER);
        Namespace namespace = pipeline.config().namespace();
        String source = pipeline.config().source().name();
        for (String group : List.of(
                namespace.routerApplicationId(),
                namespace.executorGroup("commands", source),
                namespace.executorGroup("billing", source))) {
            // Kafka refuses while the group has members.
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(() ->
                            admin.deleteConsumerGroups(List.of(group)).all().get());
        }
        pipeline.stack().execute("DELETE FROM tailrace.delivery");
        publish("sales.order", 2);
        pipeline.start(PipelineStage.ROUTER);
        awaitRouted(stream, 2);
        startExecutor();
        awaitHandled(1, 2);
        assertThat(pipeline.stack().reader().read(stream)).hasSize(2 * KEYS);
    }

    @Test
    @Tag("long")
    void toleratesAddedPartitionsOnTopicsWithoutConsumerGroup() throws Exception {
        Topics topics = pipeline.topics();
        String deadLetterTopic = topics.deadLetters(Topics.EVENTS);
        for (String topic : List.of(deadLetterTopic, topics.auditFeed(), topics.operations(), topics.positions())) {
            increasePartitions(topic, 7);
        }
        pipeline.stop(PipelineStage.ENGINE).start(PipelineStage.ENGINE);
        stopExecutors();
        startExecutor();
        publish("sales.order", 2);
        // Last, because its dead letter stops the key.
        publish("unrouted.event", 0);
        awaitHandled(1, 2);
        assertThat(pipeline.stack().reader().awaitCount(KEYS, TIMEOUT, deadLetterTopic))
                .allMatch(each -> each.partition() < 3);
        for (String topic : List.of(topics.operations(), topics.positions())) {
            assertThat(pipeline.stack().reader().read(topic)).allMatch(each -> each.partition() == 0);
        }
    }

    private void recreateStream() throws Exception {
        pipeline.stop(PipelineStage.ROUTER);
        admin.deleteTopics(List.of(stream)).all().get();
        admin.createTopics(List.of(new NewTopic(stream, 2, (short) 1))).all().get();
        pipeline.start(PipelineStage.ROUTER);
    }

    /** Also restarts the router, whose producer would notice the new partitions only after minutes. */
    private void increasePartitions(String topic, int partitions) throws Exception {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions)))
                .all()
                .get();
        pipeline.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);
    }

    private void publish(String name, int n) throws SQLException {
        app.inTransaction(connection -> {
            List<UUID> ids = new ArrayList<>();
            for (int key = 1; key <= KEYS; key++) {
                ids.add(TestApplication.insertEvent(connection, name, "k" + key, n));
            }
            return ids;
        });
    }

    private void awaitRouted(String topic, int perKey) throws Exception {
        await().atMost(TIMEOUT).until(() -> admin.listTopics().names().get().contains(topic));
        pipeline.stack().reader().awaitCount(perKey * KEYS, TIMEOUT, topic);
    }

    private void awaitHandled(Integer... numbers) throws SQLException {
        await().atMost(TIMEOUT)
                .failFast(this::assertNoneFailed)
                .until(() -> app.effects().size() >= numbers.length * KEYS);
        List<TestApplication.Effect> effects = app.effects();
        for (int index = 1; index <= KEYS; index++) {
            String key = "k" + index;
            assertThat(effects)
                    .filteredOn(effect -> key.equals(effect.key()))
                    .map(TestApplication.Effect::n)
                    .containsExactly(numbers);
        }
    }

    private void assertNoneFailed() {
        assertThat(executors).map(CommandExecutor::health).noneMatch(health -> health.state() == Health.State.FAILED);
    }

    private void startExecutor() {
        CommandExecutor executor = pipeline.newExecutor(
                Handlers.builder().add(new BillingHandler()).build());
        executors.add(executor);
        executor.start();
        await().atMost(TIMEOUT)
                .failFast(this::assertNoneFailed)
                .until(() -> executor.health().isReady());
    }

    private void stopExecutors() {
        executors.forEach(CommandExecutor::close);
        executors.clear();
    }
}
