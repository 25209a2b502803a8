package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a subscription with {@code from: latest} keeps its start when Kafka loses everything. */
@RealParts
@Tag("long")
class SubscriptionStartTest {

    private static final String DATED = """
            INSERT INTO tailrace.outbox (event_name, ordering_key, payload, occurred_at)
            VALUES ('sales.order-placed', 'k', '{"n": %s}', now() + interval '%s')""";

    @Test
    void handlesExactlyTheEventsSinceItsStartAfterALoss(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack, settings -> settings.subscription(BILLING, SOLD).with("subscriptions.billing.from", "latest"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "k", 1);
            stack.execute(DATED.formatted(2, "1 hour"));
            pipeline.app.insertEvent("sales.returned", "k", 3);
            pipeline.awaitRecords(pipeline.sales, 3);
            pipeline.startExecutor();
            pipeline.app.insertEvent(SOLD, "k", 4);
            awaitEffects(pipeline, 4);
            pipeline.stopExecutor();

            // The second pattern is younger than its first event.
            pipeline.parts.configure(settings -> settings.subscription(BILLING, SOLD, "sales.returned"));
            pipeline.startExecutor();
            pipeline.stopExecutor();
            pipeline.app.insertEvent(SOLD, "k", 5);
            stack.execute(DATED.formatted(6, "-1 hour"));
            pipeline.app.insertEvent("sales.returned", "k", 7);
            pipeline.parts.stop(PipelineStage.ENGINE).stop(PipelineStage.ROUTER);
            loseKafka(pipeline);

            pipeline.parts.run("engine recover --from-table");
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.awaitRecords(pipeline.sales, 7);
            pipeline.startExecutor();
            pipeline.app.insertEvent(SOLD, "k", 8);

            awaitEffects(pipeline, 4, 5, 6, 7, 8);
            assertThat(pipeline.report().findings()).isEmpty();
        }
    }

    private static void loseKafka(VerifiedPipeline pipeline) {
        String prefix = pipeline.stack.namespace();
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
            List<String> topics = AdminCalls.await(pipeline.admin.listTopics().names()).stream()
                    .filter(topic -> topic.startsWith(prefix + ".") || topic.startsWith(prefix + "-"))
                    .toList();
            // This deletes the groups' offsets too.
            AdminCalls.await(pipeline.admin.deleteTopics(topics).all());
            return topics.isEmpty()
                    && AdminCalls.committedOffsets(pipeline.admin, pipeline.executorGroup(BILLING))
                            .isEmpty();
        });
        pipeline.stack.createTopic("events.sales", 1);
    }

    private static void awaitEffects(VerifiedPipeline pipeline, Integer... expected) throws SQLException {
        await().atMost(TIMEOUT).until(() -> pipeline.app.effectsOf("k").contains(expected[expected.length - 1]));
        assertThat(pipeline.app.effectsOf("k")).containsExactly(expected);
    }
}
