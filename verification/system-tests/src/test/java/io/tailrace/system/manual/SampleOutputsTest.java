package io.tailrace.system.manual;

import static org.awaitility.Awaitility.await;

import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.Samples;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the samples of the pages that need a running installation. */
@RealParts
@Tag("long")
class SampleOutputsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ShopHandlers shop = new ShopHandlers();

    @Test
    void deadLettersAndLimits(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> shop(settings)
                                .section("limits.partner", Map.of("commands", List.of("partner.*"), "rate", "5/s")));
                CommandExecutor executor = newExecutor(pipeline)) {
            executor.start();
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);

            rejectTwoCharges(pipeline);
            Samples.of("docs/run/dead-letters.md")
                    .compareWhenSettled("dlq list", pipeline.asShop(0))
                    .compare("dlq replay", pipeline.asShop(0))
                    .assertNoneLeft();
            awaitCommands(pipeline, "COMPLETED", 3);

            rejectTwoCharges(pipeline);
            Samples.of("README.md")
                    .skip("demo")
                    .compareWhenSettled("dlq list", pipeline.asShop(0))
                    .compare("dlq replay", pipeline.asShop(0))
                    .assertNoneLeft();

            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name) SELECT 'partner.call' FROM generate_series(1, 1000)");
            Samples.of("docs/use/limits.md")
                    .compareWhenSettled("commands count", pipeline.asShop(0))
                    .assertNoneLeft();
        }
    }

    @Test
    void onCall(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.migrated(stack, SampleOutputsTest::shop);
                CommandExecutor executor = newExecutor(pipeline)) {
            executor.start();
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute("""
                    INSERT INTO tailrace.outbox (event_name, ordering_key) VALUES ('sales.order-placed', 'customer-4711');
                    INSERT INTO tailrace.internal_command (command_name, ordering_key)
                    SELECT 'ledger.post', 'account-7' FROM generate_series(1, 3)
                    """);

            Samples.of("docs/run/on-call.md")
                    .compareWhenSettled("status", pipeline.asShop(0))
                    .compareWhenSettled("trace", pipeline.asShop(0))
                    .assertNoneLeft();
        }
    }

    @Test
    void verifyAndRecovery(Stack stack) throws Exception {
        String sales = stack.createTopic("events.sales", 1);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, SampleOutputsTest::shop);
                Admin admin = stack.admin()) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            Samples.of("docs/run/postgres.md")
                    .compare("db check", pipeline.asShop(0))
                    .assertNoneLeft();

            insertEvents(stack, 2);
            stack.reader().awaitCount(2, TIMEOUT, sales);
            AdminCalls.await(admin.deleteRecords(Map.of(new TopicPartition(sales, 0), RecordsToDelete.beforeOffset(-1)))
                    .all());
            Samples.of("docs/run/verify.md")
                    .compareWhenSettled("verify", pipeline.asShop(1))
                    .assertNoneLeft();

            insertEvents(stack, 813);
            stack.reader().awaitCount(815, TIMEOUT, pipeline.topics().rawEvents());
            pipeline.stop(PipelineStage.ENGINE);
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> stack.execute(
                                    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()"));
            insertEvents(stack, 25);
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name) SELECT 'partner.call' FROM generate_series(1, 3)");
            Samples.of("docs/run/recovery.md")
                    .compare("engine check", pipeline.asShop(1))
                    .compare("engine recover", pipeline.asShop(0))
                    .assertNoneLeft();
        }
    }

    private static PipelineSettings shop(PipelineSettings settings) {
        return settings.with("topics.partitions", "1").route("sales.*");
    }

    private CommandExecutor newExecutor(TestPipeline pipeline) {
        return pipeline.newExecutor(Handlers.builder().addMethods(shop).build());
    }

    /** Leaves two dead letters. A newer command waits behind the first, and the bank works again. */
    private void rejectTwoCharges(TestPipeline pipeline) throws SQLException {
        shop.letBankRefuse(true);
        charge(pipeline, "order-4711");
        awaitCommands(pipeline, "DEAD", 1);
        charge(pipeline, "order-4712");
        awaitCommands(pipeline, "DEAD", 2);
        shop.letBankRefuse(false);
        charge(pipeline, "order-4711");
        await().atMost(TIMEOUT).until(() -> pipeline.asShop(0).apply("dlq list").contains("2 dead letters"));
    }

    private static void charge(TestPipeline pipeline, String key) throws SQLException {
        pipeline.stack()
                .execute(
                        "INSERT INTO tailrace.internal_command (command_name, ordering_key) VALUES ('billing.charge-card', '%s')"
                                .formatted(key));
    }

    private static void awaitCommands(TestPipeline pipeline, String status, int count) {
        await().atMost(TIMEOUT).until(() -> {
            try (Connection connection = pipeline.stack().connect()) {
                return Sql.isTrue(
                        connection,
                        "SELECT count(*) = ? FROM tailrace.internal_command WHERE status = ?",
                        count,
                        status);
            }
        });
    }

    private static void insertEvents(Stack stack, int count) throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key) SELECT 'sales.order-placed', 'order-1' FROM generate_series(1, %d)"
                        .formatted(count));
    }
}
