package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests which events a reconciliation must not send. */
@RealParts
class ReconciliationTest {

    @Test
    @Tag("long")
    void leavesEventsBehindKeyThatRouterHasStopped(Stack stack) throws SQLException {
        TestApplication app = TestApplication.create(stack);
        stack.createTopic("events.ledger", 1, Map.of("max.message.bytes", "4000"));
        try (TestPipeline pipeline = TestPipeline.migrated(stack, ReconciliationTest::settings)) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            app.insertEvent("ledger.posted", "k", 1);
            stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key, payload)"
                    + " VALUES ('ledger.posted', 'k', to_json(repeat('x', 10000)))");
            app.insertEvents("ledger.posted", "k", 3, 2);
            stack.reader()
                    .awaitCount(4, Duration.ofSeconds(90), pipeline.topics().rawEvents());
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> !pipeline.deadLetters().rowIds(Topics.EVENTS).isEmpty());

            assertThat(new Reconciliation(pipeline.config(), Clock.systemUTC())
                            .run(Optional.of(Instant.now().minusSeconds(3600)), true))
                    .filteredOn(counts -> counts.channel().equals(BillingHandler.BILLING))
                    .extracting(Reconciliation.Counts::unhandled)
                    .containsExactly(1L);
        }
    }

    @Test
    void refusesTimeThatInboxNoLongerCovers(Stack stack) {
        try (TestPipeline pipeline = TestPipeline.unmigrated(
                stack,
                settings -> settings(settings).with("retention.done", "2d").with("retention.dead", "2d"))) {
            Reconciliation reconciliation = new Reconciliation(pipeline.config(), Clock.systemUTC());

            assertThatThrownBy(
                            () -> reconciliation.run(Optional.of(Instant.now().minus(Duration.ofDays(7))), false))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("Choose a later --since");
        }
    }

    private static PipelineSettings settings(PipelineSettings settings) {
        return settings.route("ledger.*", Map.of("on-dead-letter", "halt-key"))
                .with("router.retry.base", "50ms")
                .with("router.retry.max-attempts", "2")
                .subscription(BillingHandler.BILLING, "ledger.posted");
    }
}
