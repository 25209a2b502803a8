package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.subscription.SubscriptionRerun;
import io.tailrace.operations.subscription.SubscriptionRerun.Outcome;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests rerunning a subscription's completed events from a time window. */
@RealParts
@Tag("long")
class RerunTest {

    private static final String BILLING = BillingHandler.BILLING;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void rerunsWindowOnceAndInOrder(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        Handlers handlers = Handlers.builder().add(new BillingHandler()).build();
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack, settings -> settings.route("shop.*").subscription(BILLING, "shop.order"));
                CommandExecutor executor = pipeline.newExecutor(handlers)) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            app.insertEvent("shop.order", "k", 0);
            executor.start();
            awaitEffects(app, 0);
            Instant since = now(app);
            stack.execute(
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('shop.order', 'k', json_build_object('n', 1, 'fail', 1))");
            app.insertEvent("shop.other", "k", 9);
            app.insertEvents("shop.order", "k", 2, 2);
            awaitEffects(app, 0, 1, 2, 3);
            TimeWindow window = new TimeWindow(since, now(app));
            app.insertEvent("shop.order", "k", 4);
            awaitEffects(app, 0, 1, 2, 3, 4);
            SubscriptionRerun rerun = new SubscriptionRerun(pipeline.config(), BILLING);

            assertThat(rerun.run(window, 1, true)).isEqualTo(Map.of(Outcome.RERUN, 3L));
            assertThat(rerun.run(window, 1, false)).isEqualTo(Map.of(Outcome.RERUN, 3L));
            assertThat(rerun.run(window, 1, false)).doesNotContainKey(Outcome.RERUN);
            awaitEffects(app, 0, 1, 2, 3, 4, 1, 2, 3);
            assertThat(rerun.run(window, 1, false)).isEqualTo(Map.of(Outcome.ALREADY_RERUN, 3L));

            // The state after a kill between reopening the first row and sending its event.
            stack.execute(
                    "UPDATE tailrace.delivery SET status = 'PENDING', rerun = 2, turn = turn + 1 WHERE attempts = 1");
            assertThat(rerun.run(window, 2, false)).isEqualTo(Map.of(Outcome.UNDER_WAY, 1L, Outcome.RERUN, 2L));
            app.insertEvent("shop.order", "k", 5);
            awaitEffects(app, 0, 1, 2, 3, 4, 1, 2, 3, 1, 2, 3, 5);
            assertThat(stack.reader().read(pipeline.destination("shop")))
                    .as("records in the destination topic")
                    .hasSize(7);

            expireFirstEvent(stack, app, pipeline);
            String output = pipeline.run("subscriptions rerun " + BILLING + " --since 90d --dry-run -o json");
            assertThat(output).contains("nothing was written");
            assertThat(output.replace(" ", ""))
                    .contains("\"rerun\":2", "\"alreadyRerun\":3", "\"notRetained\":1", "topics.raw-retention");
        }
    }

    private static void expireFirstEvent(Stack stack, TestApplication app, TestPipeline pipeline) throws Exception {
        int partition = (int) app.queryLong("SELECT min(raw_partition) FROM tailrace.delivery");
        long offset = app.queryLong("SELECT min(raw_offset) FROM tailrace.delivery");
        try (Admin admin = stack.admin()) {
            admin.deleteRecords(Map.of(
                            new TopicPartition(pipeline.topics().rawEvents(), partition),
                            RecordsToDelete.beforeOffset(offset + 1)))
                    .all()
                    .get();
        }
    }

    private static Instant now(TestApplication app) throws SQLException {
        return Instant.ofEpochMilli(app.queryLong("SELECT floor(extract(epoch FROM now()) * 1000)::bigint"));
    }

    private static void awaitEffects(TestApplication app, Integer... expected) throws SQLException {
        await().atMost(TIMEOUT).until(() -> app.effectsOf("k").size() >= expected.length);
        assertThat(app.effectsOf("k")).containsExactly(expected);
    }
}
