package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that commands that fell due while engine and router were stopped run in {@code run_at} order. */
@RealParts
@Tag("long")
class OverdueOrderTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void overdueCommandsRunInRunAtOrder(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.route("shop.*"))) {
            pipeline.start(PipelineStage.ENGINE).stop(PipelineStage.ENGINE);
            try (Connection connection = stack.connect()) {
                for (int n : List.of(3, 1, 2)) {
                    TestApplication.scheduleCommand(connection, "k", "{\"n\":" + n + "}", n * 2_000);
                }
            }
            await().atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(*) FROM tailrace.internal_command WHERE run_at > now()") == 0);
            pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);

            await().atMost(TIMEOUT).until(() -> app.effectsOf("k").size() == 3);
            assertThat(app.effectsOf("k")).containsExactly(1, 2, 3);
        }
    }
}
