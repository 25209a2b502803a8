package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that commands are recovered from their table after Kafka has lost all topics and the operator has accepted the
 * gap.
 */
@RealParts
class LostKafkaTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration NEVER = Duration.ofDays(1);

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(
                stack, settings -> settings.with("executor.retry.base", "1h").with("executor.retry.cap", "1h"));
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    @Tag("long")
    void recoveredCommandsRunOnceAndInOrder() throws Exception {
        UUID done = app.insertCommand("done", "{\"n\":1}");
        UUID retrying = app.insertCommand("hot", "{\"n\":1,\"unless\":\"mended\"}");
        await().atMost(TIMEOUT)
                .until(() -> app.commandColumn(retrying, "attempts").equals("1"));
        UUID blocked = app.insertCommand("hot", "{\"n\":2}");
        UUID dead = app.insertCommand("dead", "{\"n\":1,\"rejectUnless\":\"never\"}");
        app.inTransaction(connection -> {
            TestApplication.scheduleCommand(connection, "later", "{\"n\":1}", 3_600_000);
            return connection;
        });
        await().atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS
                                + " WHERE id = '" + done + "' AND status = 'COMPLETED' OR id = '" + blocked
                                + "' AND place IS NOT NULL OR id = '" + dead + "' AND announced_at IS NOT NULL")
                        == 3);
        for (PipelineStage stage : PipelineStage.values()) {
            pipeline.stop(stage);
        }
        // Pretend that the dead letter was never written, and make all pending commands due.
        stack.execute(
                "UPDATE tailrace.internal_command SET announced_at = NULL WHERE status = 'DEAD'",
                "UPDATE tailrace.internal_command SET run_at = now(), not_before = CASE WHEN not_before IS NOT NULL THEN now() END"
                        + " WHERE status = 'PENDING'",
                "INSERT INTO app.switch VALUES ('mended')");
        try (Admin admin = stack.admin()) {
            admin.deleteTopics(stack.topics()).all().get();
        }
        pipeline.configure(settings -> settings.with(
                "router.state-directory", settings.config().router().stateDirectory() + "-new"));
        await().atMost(TIMEOUT).until(() -> stack.topics().isEmpty());
        new EngineOperations(pipeline.config())
                .recover(
                        new RecoveryRequest(
                                RecoveryRequest.RecoveryMode.ACCEPT_GAP,
                                false,
                                Optional.empty(),
                                "test",
                                "all of Kafka is gone"),
                        Clock.systemUTC(),
                        _ -> {});
        pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ROUTER, PipelineStage.ENGINE);

        try (Upkeep upkeep = new Upkeep(
                pipeline.config(),
                new Rhythm(Duration.ZERO, Duration.ofSeconds(2), Duration.ofSeconds(1), NEVER, NEVER),
                new SimpleMeterRegistry(),
                Clock.systemUTC())) {
            upkeep.start();
            await().atMost(TIMEOUT)
                    .until(() -> app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS
                                    + " WHERE status = 'COMPLETED' OR status = 'DEAD' AND announced_at IS NOT NULL")
                            == 5);
        }

        assertThat(app.effectsOf("hot")).containsExactly(1, 2);
        assertThat(app.effectsOf("later")).containsExactly(1);
        assertThat(app.effectsOf("done")).containsExactly(1);
        assertThat(app.commandColumn(retrying, "attempts")).isEqualTo("1");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(pipeline.deadLetters().list(Topics.COMMANDS, DeadLetterFilter.ALL))
                        .extracting(DeadLetter::rowId)
                        .isEqualTo(List.of(dead.toString())));
    }
}
