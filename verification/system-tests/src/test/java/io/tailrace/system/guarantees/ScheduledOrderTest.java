package io.tailrace.system.guarantees;

import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static io.tailrace.system.fixture.PipelineStage.ROUTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.router.OutboxRouter;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that only the database's clock orders the commands of a key. */
@RealParts
class ScheduledOrderTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(100);
    private static final String HEARTBEAT = "engine.heartbeat-interval";

    private final MeterRegistry routerMetrics = new SimpleMeterRegistry();
    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;

    @BeforeEach
    void migrate(Stack own) throws SQLException {
        stack = own;
        pipeline = TestPipeline.migrated(stack, settings -> settings.without(HEARTBEAT));
        app = TestApplication.create(stack);
    }

    @AfterEach
    void close() {
        pipeline.close();
    }

    @Test
    @Tag("ci")
    void scheduledCommandWaitsForWhatWasCommittedWhileTheEngineWasDown() throws SQLException {
        start(Duration.ZERO);
        schedule("order", 2, 12_000);
        schedule(null, 3, 14_000);
        awaitScheduled(2);
        pipeline.stop(ENGINE);
        app.insertCommand("order", "{\"n\":1}");
        assertThat(app.queryLong("SELECT count(*) FROM tailrace.internal_command WHERE run_at > now()"))
                .as("the commands that were not yet due at that commit")
                .isEqualTo(2);
        pipeline.stop(ROUTER).start(ROUTER);

        await("the later command without a key")
                .atMost(TIMEOUT)
                .until(() -> app.effects().stream().anyMatch(effect -> effect.n() == 3));
        pipeline.start(ENGINE);

        assertThat(awaitEffects("order", 2)).containsExactly(1, 2);
    }

    @Test
    void commandsKeepCommitOrderIfTheDatabaseClockIsAhead() throws SQLException {
        start(Duration.ofSeconds(-20));
        try (Connection beginsFirst = stack.connect()) {
            beginsFirst.setAutoCommit(false);
            TestApplication.insertCommand(beginsFirst, EffectHandler.NAME, "account", "{\"n\":2}");
            app.insertCommand("account", "{\"n\":1}");
            beginsFirst.commit();
        }

        assertThat(awaitEffects("account", 2)).containsExactly(1, 2);
    }

    @Test
    void commandStaysDueIfTheDatabaseClockIsSetBackBeforeItRuns() throws SQLException {
        pipeline.start(ROUTER, ENGINE);
        app.insertCommand("account", "{\"n\":1}");
        stack.execute("UPDATE tailrace.internal_command"
                + " SET run_at = run_at + interval '3 h', created_at = created_at + interval '3 h'");
        app.insertCommand("account", "{\"n\":2}");
        pipeline.start(EXECUTOR);

        assertThat(awaitEffects("account", 1)).startsWith(1);
    }

    /** Neither a regular heartbeat nor the router's clock reaches these commands within the test's timeout. */
    @Test
    @Tag("long")
    void idleEngineMarksEachDueTimeAlsoAfterATakeover() throws SQLException {
        pipeline.configure(settings -> settings.with(HEARTBEAT, "5m"));
        start(Duration.ofMinutes(-10));
        schedule("k", 1, 1_000);
        schedule("k", 2, 12_000);
        assertThat(awaitEffects("k", 1)).startsWith(1);

        pipeline.stop(ENGINE).start(ENGINE);

        assertThat(awaitEffects("k", 2)).containsExactly(1, 2);
    }

    @Test
    @Tag("long")
    void engineWhoseScanFailsStillMarks() throws SQLException {
        start(Duration.ZERO);
        schedule("k", 1, 10_000);
        awaitScheduled(1);
        pipeline.stop(ENGINE).configure(settings -> settings.with(HEARTBEAT, "5m"));
        stack.execute("ALTER TABLE tailrace.internal_command RENAME COLUMN not_before TO unreadable");
        pipeline.start(ENGINE);

        awaitScheduled(0);
    }

    @Test
    @Tag("long")
    void statusNamesASilentOrRemovedSourceAndTheWayOut() throws SQLException {
        String source = pipeline.config().source().name();
        start(Duration.ofMinutes(1));
        schedule("k", 1, 15_000);
        awaitScheduled(1);
        pipeline.stop(ENGINE);

        String title = "Scheduled commands wait for the engine of " + source;
        await().pollInterval(Duration.ofSeconds(2))
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(pipeline.run("status"))
                        .containsIgnoringWhitespaces(title, "as soon as the engine has caught up"));
        UnaryOperator<PipelineSettings> removed = settings -> settings.with("source.name", "other");
        assertThat(pipeline.run(removed, "status", 1))
                .containsIgnoringWhitespaces(title, "tailrace commands release " + source);
        assertThat(app.effectsOf("k")).isEmpty();

        pipeline.run(removed, "commands release " + source, 0);

        assertThat(awaitEffects("k", 1)).containsExactly(1);
    }

    private void start(Duration routerAhead) {
        pipeline.launch(
                ROUTER,
                new OutboxRouter(pipeline.config(), routerMetrics, Clock.offset(Clock.systemUTC(), routerAhead)));
        pipeline.start(EXECUTOR, ENGINE);
        await().atMost(TIMEOUT).until(() -> pipeline.health(ROUTER).isReady());
    }

    private void schedule(@Nullable String key, int n, int delayMillis) throws SQLException {
        try (Connection connection = stack.connect()) {
            TestApplication.scheduleCommand(connection, key, "{\"n\":" + n + "}", delayMillis);
        }
    }

    private void awaitScheduled(int count) {
        await().atMost(TIMEOUT)
                .until(() -> routerMetrics
                                .get("tailrace.router.scheduled.commands")
                                .gauge()
                                .value()
                        == count);
    }

    private List<Integer> awaitEffects(String key, int count) {
        return await().atMost(TIMEOUT).until(() -> app.effectsOf(key), effects -> effects.size() >= count);
    }
}
