package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests that a failing or slow key does not delay other keys. The retry delay is one hour, so a wrongly blocked row
 * makes the test time out.
 */
@RealParts
class KeyIsolationTest {

    private static final int KEYS = 30;
    private static final int ROWS_PER_KEY = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;
    private static TopicCollector routed;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(
                stack,
                settings -> settings.route("shop.*")
                        .with("router.retry.base", "1h")
                        .with("router.retry.cap", "1h")
                        .with("executor.retry.base", "1h")
                        .with("executor.retry.cap", "1h"));
        routed = TopicCollector.of(stack, pipeline.destination("shop"));
    }

    @AfterAll
    static void stop() {
        routed.close();
        pipeline.close();
    }

    @Test
    void unroutableEventDoesNotBlockOtherKeys() throws SQLException {
        UUID poison = app.insertEvent("void.thing", "poisoned", 0);
        List<UUID> followers = app.insertEvents("shop.placed", "poisoned", 1, 3);
        List<UUID> others = new ArrayList<>();
        for (int round = 0; round < ROWS_PER_KEY; round++) {
            for (int key = 0; key < KEYS; key++) {
                others.add(app.insertEvent("shop.placed", "healthy-" + key, round));
            }
            others.add(app.insertEvent("shop.placed", null, round));
        }

        routed.awaitRows(others);

        assertThat(routed.of("poisoned")).isEmpty();
        assertThat(stack.reader().read(pipeline.topics().retry("events")))
                .as("only the head is in the retry topic")
                .extracting(each -> TopicReader.header(each, "ce_id"))
                .containsExactly(poison.toString());
        assertThat(stack.reader().read(pipeline.topics().deadLetters("events"))).isEmpty();
        assertThat(followers).hasSize(3);
    }

    @Test
    void failingCommandDoesNotBlockOtherKeys() throws SQLException {
        UUID poison = app.insertCommand("poisoned", "{\"n\":0,\"unless\":\"never\"}");
        UUID follower = app.insertCommand("poisoned", "{\"n\":1}");
        runCommandsOfOtherKeys();

        // The follower may not be stamped as blocked yet, but it cannot run either way.
        await().atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT attempts FROM " + TestApplication.COMMANDS + " WHERE id = '" + poison + "'")
                        == 1);
        assertThat(app.commandColumn(poison, "status")).isEqualTo("PENDING");
        assertThat(app.commandColumn(follower, "status || ' ' || attempts")).isEqualTo("PENDING 0");
        assertThat(app.effectsOf("poisoned")).isEmpty();
    }

    @Test
    void slowCommandDoesNotBlockOtherKeys() throws SQLException {
        try (Connection holder = stack.connect();
                Statement lock = holder.createStatement()) {
            lock.execute("SELECT pg_advisory_lock(7)");
            UUID slow = app.insertCommand("slow", "{\"n\":0,\"lock\":7}");
            UUID follower = app.insertCommand("slow", "{\"n\":1}");
            await("the slow handler is running")
                    .atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                                    > 0);
            runCommandsOfOtherKeys();
            assertThat(app.effectsOf("slow")).isEmpty();

            lock.execute("SELECT pg_advisory_unlock(7)");
            await().atMost(TIMEOUT)
                    .until(() -> app.commandColumn(follower, "status").equals("COMPLETED"));
            assertThat(app.effectsOf("slow")).containsExactly(0, 1);
            assertThat(app.commandColumn(slow, "attempts")).isEqualTo("0");
        }
    }

    private static void runCommandsOfOtherKeys() throws SQLException {
        List<UUID> others = new ArrayList<>();
        for (int round = 0; round < ROWS_PER_KEY; round++) {
            int n = round;
            others.addAll(app.inTransaction(connection -> {
                List<UUID> ids = new ArrayList<>();
                for (int key = 0; key < KEYS; key++) {
                    ids.add(TestApplication.insertCommand(
                            connection, EffectHandler.NAME, "healthy-" + key, "{\"n\":" + n + "}"));
                }
                ids.add(TestApplication.insertCommand(connection, EffectHandler.NAME, null, "{\"n\":" + n + "}"));
                return ids;
            }));
        }
        await("the commands of other keys are completed")
                .atMost(TIMEOUT)
                .until(() -> app.effects().stream()
                        .map(TestApplication.Effect::commandId)
                        .toList()
                        .containsAll(others.stream().map(UUID::toString).toList()));
    }
}
