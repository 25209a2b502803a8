package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that an erasure binds a subscription that did not exist or did not run at the time. */
@RealParts
@Tag("long")
class LaterSubscriptionTest {

    private static final String EMIT =
            "SELECT tailrace.emit('sales.order-placed', 'k', '{\"n\": %s}', tenant_id => '%s')";

    @Test
    void skipsErasedEventsWhereverTheyWereLeft(Stack stack) throws Exception {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            // Only the destination keeps the first event, and the outbox has only the third.
            stack.execute(EMIT.formatted(1, "acme"));
            pipeline.awaitRecords(pipeline.sales, 1);
            pipeline.deleteRecords(pipeline.parts.topics().rawEvents());
            stack.execute(EMIT.formatted(2, "acme"), """
                    INSERT INTO tailrace.outbox (event_name, ordering_key, payload, tenant_id)
                    VALUES ('sales.order-placed', 'k', '{"n": 3}', 'acme')""", EMIT.formatted(4, "other"));
            pipeline.parts.run("erase --tenant acme");
            // The customer returns.
            stack.execute(EMIT.formatted(5, "acme"));

            pipeline.parts.configure(settings -> settings.subscription(BillingHandler.BILLING, "sales.*"));
            pipeline.startExecutor();
            await().atMost(VerifiedPipeline.TIMEOUT)
                    .until(() -> pipeline.app.effectsOf("k").contains(5));

            assertThat(pipeline.app.effectsOf("k")).containsExactly(4, 5);
            assertThat(pipeline.report().findings()).isEmpty();
            assertThat(pipeline.parts.run("trace k")).containsIgnoringCase("cancelled");

            // As after the inbox's retention.
            stack.execute("DELETE FROM tailrace.delivery WHERE status = 'CANCELLED'");
            pipeline.parts.run("reconcile --subscription billing --since 1h");
            pipeline.parts.run("subscriptions rerun billing --since 1h");
            await().atMost(VerifiedPipeline.TIMEOUT)
                    .untilAsserted(() -> assertThat(pipeline.app.effectsOf("k")).containsExactly(4, 5, 4, 5));
        }
    }

    @Test
    void skipsAnErasedEventThatOnlyTheStreamStillHas(Stack stack) throws Exception {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BillingHandler.BILLING, "sales.*"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            pipeline.stopExecutor();
            stack.execute(EMIT.formatted(1, "acme"), EMIT.formatted(2, "other"));
            pipeline.awaitRecords(pipeline.parts.topics().subscriptionStream(), 2);
            pipeline.deleteRecords(pipeline.parts.topics().rawEvents());
            pipeline.deleteRecords(pipeline.sales);

            assertThat(pipeline.parts.run("erase --tenant acme --full")).contains("subscription-stream");

            pipeline.startExecutor();
            await().atMost(VerifiedPipeline.TIMEOUT)
                    .until(() -> pipeline.app.effectsOf("k").contains(2));
            assertThat(pipeline.app.effectsOf("k")).containsExactly(2);
        }
    }
}
