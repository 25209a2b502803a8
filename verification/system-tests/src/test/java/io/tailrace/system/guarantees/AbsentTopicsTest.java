package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests an application, whose subscription the router's configuration lacks, while topics are hidden or deleted. */
@RealParts
class AbsentTopicsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    @Tag("long")
    void hiddenStreamIsReportedAndReadOnceGranted(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (Admin admin = stack.admin();
                TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.route("*"))) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            String stock = pipeline.destination("stock");
            app.insertEvent("stock.moved", "k", 1);
            await().atMost(TIMEOUT).until(() -> stack.topics().contains(stock));
            stack.reader().awaitCount(1, TIMEOUT, stock);
            String stream = pipeline.topics().subscriptionStream();
            startApplication(pipeline).close();
            AclBinding hidden = new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, stream, PatternType.LITERAL),
                    new AccessControlEntry("User:*", "*", AclOperation.DESCRIBE, AclPermissionType.DENY));
            AdminCalls.await(admin.createAcls(List.of(hidden)).all());
            await().atMost(TIMEOUT).until(() -> !stack.topics().contains(stream));

            try (CommandExecutor executor = startApplication(pipeline)) {
                await().atMost(TIMEOUT)
                        .untilAsserted(
                                () -> assertThat(executor.health().detail()).contains("--topic " + stream));

                AdminCalls.await(admin.deleteAcls(List.of(hidden.toFilter())).all());
                app.insertEvent("stock.moved", "k", 2);
                awaitEffects(app, executor, 2);
                await().atMost(TIMEOUT).until(() -> executor.health().isReady());
            }
        }
    }

    @Test
    @Tag("long")
    void deletedTopicsAreRecreatedAndReconciledWithoutRestart(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (Admin admin = stack.admin();
                TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.route("*"))) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            try (CommandExecutor executor = startApplication(pipeline)) {
                insertRowsThatFailOnce(stack, app, 1);
                awaitEffects(app, executor, 2);

                List<String> deleted = List.of(
                        pipeline.topics().commands(),
                        pipeline.topics().redelivery("commands"),
                        pipeline.topics().retry(BillingHandler.BILLING),
                        pipeline.topics().redelivery(BillingHandler.BILLING),
                        pipeline.topics().deadLetters(BillingHandler.BILLING));
                AdminCalls.await(admin.deleteTopics(deleted).all());
                TopicLosses losses = new TopicLosses(pipeline.config());
                await().atMost(TIMEOUT)
                        .untilAsserted(
                                () -> assertThat(losses.open(pipeline.config().channels()))
                                        .map(TopicLosses.Loss::topic)
                                        .containsExactlyInAnyOrderElementsOf(deleted));

                insertRowsThatFailOnce(stack, app, 2);
                awaitEffects(app, executor, 4);
                assertThat(app.effectsOf("command")).containsExactly(1, 2);
                assertThat(app.effectsOf("event")).containsExactly(1, 2);
                assertThat(app.queryLong("SELECT max(place) - min(place) FROM tailrace.internal_command"))
                        .as("commands of the new topic come after those of the old one")
                        .isGreaterThan(1L << 39);

                pipeline.run("reconcile");
                assertThat(losses.open(pipeline.config().channels())).isEmpty();
            }
        }
    }

    private static void insertRowsThatFailOnce(Stack stack, TestApplication app, int n) throws SQLException {
        String payload = "{\"n\":%d,\"fail\":1}".formatted(n);
        app.insertCommand("command", payload);
        stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key, payload)"
                + " VALUES ('sales.order', 'event', '%s')".formatted(payload));
    }

    private CommandExecutor startApplication(TestPipeline pipeline) {
        pipeline.configure(settings -> settings.subscription(BillingHandler.BILLING, "*"));
        CommandExecutor executor = pipeline.newExecutor(Handlers.builder()
                .add(new BillingHandler())
                .add(new EffectHandler())
                .build());
        executor.start();
        return executor;
    }

    private static void awaitEffects(TestApplication app, CommandExecutor executor, int count) {
        await().atMost(TIMEOUT)
                .failFast(() -> assertThat(executor.health().state())
                        .as(executor.health().detail())
                        .isNotEqualTo(Health.State.FAILED))
                .until(() -> app.effects().size() == count);
    }
}
