package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a start which would lose or duplicate rows is refused, and that the advised recovery delivers them. */
@RealParts
@Tag("smoke")
class RefusedStartTest {

    private static final String SLOT = "FROM pg_replication_slots WHERE database = current_database()";

    @Test
    void rowThatTheSlotHasPassedArrivesAfterTheAdvisedRecovery(Stack stack) throws SQLException {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.route("shop.*"));
                TopicCollector routed = TopicCollector.of(stack, pipeline.destination("shop"))) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            UUID before = app.insertEvent("shop.placed", "order", 1);
            routed.awaitRows(List.of(before));
            pipeline.stop(PipelineStage.ENGINE);
            await("the slot is free")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> app.queryLong("SELECT count(*) " + SLOT + " AND active") == 0);
            UUID passed = app.insertEvent("shop.placed", "order", 2);
            stack.execute("SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) " + SLOT);

            assertThat(refusalOfEngine(pipeline)).contains("engine recover --from-table");
            pipeline.stop(PipelineStage.ENGINE).run("engine recover --from-table");
            pipeline.start(PipelineStage.ENGINE);
            UUID after = app.insertEvent("shop.placed", "order", 3);

            routed.awaitRows(List.of(after));
            assertThat(routed.of("order"))
                    .extracting(record -> UUID.fromString(record.id()))
                    .containsExactly(before, passed, after);
        }
    }

    @Test
    void secondNamespaceMayNotPublishTheSameTables(Stack stack) {
        try (TestPipeline pipeline =
                TestPipeline.migrated(stack, settings -> settings.with("namespace", stack.namespace() + "a"))) {
            pipeline.configure(settings -> settings.with("namespace", stack.namespace()));

            assertThat(refusalOfEngine(pipeline)).contains("publish every row twice");
        }
    }

    /** Reads the engine's health, because a slow start returns before the engine refuses. */
    private static String refusalOfEngine(TestPipeline pipeline) {
        Throwable failure = catchThrowable(() -> pipeline.start(PipelineStage.ENGINE));
        Health health = pipeline.health(PipelineStage.ENGINE);
        assertThat(health.state()).as("after " + failure).isEqualTo(Health.State.FAILED);
        return health.detail();
    }
}
