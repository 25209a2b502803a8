package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a handler's database writes commit exactly once, in the transaction that completes the command. */
@RealParts
class EffectsOnceTest {

    private static final int KEYS = 20;
    private static final int ROUNDS = 20;
    private static final int KILLS = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(stack, settings -> settings.sessionTimeout(Duration.ofSeconds(3)))
                .start(PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    @Tag("long")
    void effectsCommitOnceDespiteExecutorKills() throws SQLException {
        // The commands are slow, so that every kill interrupts some. A few fail after their write.
        int commands = app.inTransaction(connection -> {
            for (int n = 0; n < ROUNDS; n++) {
                for (int key = 0; key < KEYS; key++) {
                    String fail = key == 0 && n % 5 == 0 ? ",\"fail\":2" : "";
                    TestApplication.insertCommand(
                            connection,
                            EffectHandler.NAME,
                            "key-" + key,
                            "{\"n\":" + n + ",\"sleepMs\":15" + fail + "}");
                }
                TestApplication.insertCommand(connection, EffectHandler.NAME, null, "{\"n\":" + n + ",\"sleepMs\":15}");
            }
            return ROUNDS * (KEYS + 1);
        });

        for (int kill = 1; kill <= KILLS; kill++) {
            ChildPart child = pipeline.startChild(PipelineStage.EXECUTOR);
            awaitEffects(kill * commands / (KILLS + 2));
            child.kill();
        }
        pipeline.startChild(PipelineStage.EXECUTOR);
        await("all commands are completed")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE status = 'COMPLETED'")
                        == commands);

        app.history(TestApplication.COMMANDS)
                .compare(app.effects(), TestApplication.Effect::commandId)
                .assertClean();
        assertCompletedAtomically(commands);
        assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS))
                .as("only failures use attempts, except for a crash suspect that is killed again")
                .isBetween(2L * ROUNDS / 5, 2L * ROUNDS / 5 + KILLS - 1);
    }

    @Test
    @Tag("smoke")
    void writesOfThrowingHandlerAreRolledBack() throws SQLException {
        pipeline.start(PipelineStage.EXECUTOR);
        UUID failing = app.insertCommand("throws", "{\"n\":1,\"unless\":\"mended\"}");
        await().atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT attempts FROM " + TestApplication.COMMANDS + " WHERE id = '" + failing + "'")
                        >= 2);
        assertThat(app.effects()).isEmpty();

        app.switchOn("mended");
        await().atMost(TIMEOUT).until(() -> app.commandColumn(failing, "status").equals("COMPLETED"));
        assertThat(app.effectsOf("throws")).containsExactly(1);
        assertThat(app.queryString("SELECT tenant_id FROM app.effect"))
                .as("the origin is restored")
                .isEqualTo("tenant-1");
        assertCompletedAtomically(1);
    }

    /**
     * Asserts that each command was completed by the transaction that wrote its effect. The command's xmin is either
     * the top-level transaction or, if the handler's savepoint was still open, the effect's subtransaction.
     */
    private void assertCompletedAtomically(int commands) throws SQLException {
        assertThat(
                        app.queryLong(
                                "SELECT count(*) FROM app.effect e JOIN " + TestApplication.COMMANDS
                                        + " c ON c.id = e.command_id AND c.status = 'COMPLETED' AND c.xmin::text IN (e.xid::text, e.xmin::text)"))
                .isEqualTo(commands);
    }

    private void awaitEffects(int count) {
        await(count + " effects")
                .pollInterval(Duration.ofMillis(10))
                .atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM app.effect") >= count);
    }
}
