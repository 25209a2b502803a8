package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.system.fixture.CollidingKeys;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.system.fixture.TopicCollector.CollectedRecord;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the rows of a key are delivered in commit order across retries, dead letters and replays. */
@RealParts
@Tag("smoke")
class PerKeyOrderTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** A retry delay that keeps a key blocked, however slow the machine is. */
    private static final String LONGER_THAN_THE_TEST = "1h";

    private static TestApplication app;
    private static TestPipeline pipeline;
    private static TopicCollector routed;
    private static TopicCollector deadEvents;

    @BeforeAll
    static void start(Stack stack) throws SQLException {
        app = TestApplication.create(stack);
        // A replay can meet a key that is blocked anew only if later rows have overtaken the dead letter.
        pipeline = TestPipeline.running(
                stack,
                settings -> settings.route("sales.*")
                        .with("router.routes.on-dead-letter", "continue")
                        .with("executor.on-dead-letter", "continue"));
        routed = TopicCollector.of(stack, pipeline.destination("sales"), pipeline.destination("lost"));
        deadEvents = TopicCollector.of(stack, pipeline.topics().deadLetters("events"));
    }

    @AfterAll
    static void stop() {
        routed.close();
        deadEvents.close();
        pipeline.close();
    }

    @Test
    void eventsWaitInOrderBehindUnroutableEvent() throws SQLException {
        String key = "followers";
        List<UUID> rows = new ArrayList<>();
        UUID head = app.inTransaction(connection -> {
            UUID unroutable = TestApplication.insertEvent(connection, "void.thing", key, 0);
            for (int n = 1; n <= 6; n++) {
                rows.add(TestApplication.insertEvent(connection, "sales.placed", key, n));
            }
            return unroutable;
        });

        routed.awaitRows(rows);
        deadEvents.awaitRecord("the head's dead letter", letter -> letter.id().equals(head.toString()));

        assertThat(routed.of(key)).extracting(PerKeyOrderTest::payloadNumber).containsExactly(1, 2, 3, 4, 5, 6);
        assertSeqIncreases(routed.records());
    }

    @Test
    void eventOfAnotherKeyOvertakesBlockedFollowers() throws SQLException {
        String key = "overtaken";
        restartRouter(LONGER_THAN_THE_TEST, "sales.*");
        UUID neighbour = app.inTransaction(connection -> {
            TestApplication.insertEvent(connection, "void.thing", key, 0);
            for (int n = 1; n <= 6; n++) {
                TestApplication.insertEvent(connection, "sales.placed", key, n);
            }
            return TestApplication.insertEvent(connection, "sales.placed", CollidingKeys.inPartitionOf(key, 3), 0);
        });

        routed.awaitRows(List.of(neighbour));

        assertThat(routed.of(key))
                .as("the followers, which precede it in the partition")
                .isEmpty();
        restartRouter("300ms", "sales.*");
    }

    @Test
    void commandsWaitInOrderBehindFailingCommand() throws SQLException {
        String key = "twice";
        UUID head = app.inTransaction(connection -> {
            UUID first = TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":1,\"fail\":2}");
            for (int n = 2; n <= 8; n++) {
                TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":" + n + "}");
            }
            return first;
        });

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(key)).containsExactly(1, 2, 3, 4, 5, 6, 7, 8));

        assertThat(app.commandColumn(head, "attempts")).isEqualTo("2");
        assertThat(app.queryLong("SELECT max(attempts) FROM " + TestApplication.COMMANDS + " WHERE ordering_key = '"
                        + key + "' AND id <> '" + head + "'"))
                .as("blocked commands use no attempts")
                .isZero();
    }

    @Test
    void failingFollowerBlocksOnlyLaterCommands() throws SQLException {
        String key = "second-head";
        app.inTransaction(connection -> {
            TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":1,\"fail\":1}");
            TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":2}");
            TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":3,\"fail\":2}");
            TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":4}");
            TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":5,\"fail\":1}");
            return TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":6}");
        });

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(key)).containsExactly(1, 2, 3, 4, 5, 6));
    }

    @Test
    void scheduledCommandTakesItsTurnOnlyWhenItIsDue() throws SQLException {
        String key = "scheduled";
        app.inTransaction(connection -> {
            TestApplication.scheduleCommand(connection, key, "{\"n\":3}", 3_600_000);
            TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":1}");
            TestApplication.scheduleCommand(connection, key, "{\"n\":2}", 1_000);
            return connection;
        });

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(key)).containsExactly(1, 2));
        assertThat(app.queryLong("SELECT count(*) FROM app.effect e JOIN " + TestApplication.COMMANDS
                        + " c ON c.id = e.command_id WHERE e.key = '" + key + "' AND e.at < c.run_at"))
                .as("commands that ran early")
                .isZero();
    }

    @Test
    void replayedCommandKeepsItsPlaceInBlockedKey() throws SQLException {
        String key = "replayed";
        UUID first = app.insertCommand(key, "{\"n\":1,\"rejectUnless\":\"first\",\"fail\":0}");
        UUID second = app.insertCommand(key, "{\"n\":2}");
        await().atMost(TIMEOUT).until(() -> app.commandColumn(second, "status").equals("COMPLETED"));
        assertThat(app.commandColumn(first, "status")).isEqualTo("DEAD");
        awaitDeadLetter("commands", first);

        UUID third = app.insertCommand(key, "{\"n\":3,\"unless\":\"third\"}");
        app.insertCommand(key, "{\"n\":4}");
        UUID fifth = app.insertCommand(key, "{\"n\":5}");
        await("the key is blocked")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT attempts FROM " + TestApplication.COMMANDS + " WHERE id = '" + third + "'")
                        > 0);
        String place = app.commandColumn(first, "place");

        app.switchOn("first");
        assertThat(replay("commands", first)).isEqualTo(1);
        // Only after the replay: otherwise the third command could legitimately complete first.
        app.switchOn("third");

        await().atMost(TIMEOUT).until(() -> app.commandColumn(fifth, "status").equals("COMPLETED"));
        assertThat(app.effectsOf(key)).containsExactly(2, 1, 3, 4, 5);
        assertThat(app.commandColumn(first, "place")).isEqualTo(place);
    }

    @Test
    void replayedEventKeepsItsPlaceInBlockedKey() throws SQLException {
        String key = "replayed-event";
        UUID unroutable = app.insertEvent("lost.thing", key, 1);
        UUID second = app.insertEvent("sales.placed", key, 2);
        awaitDeadLetter("events", unroutable);
        routed.awaitRows(List.of(second));

        // Adds the dead letter's route. The long retry delay lets another unroutable event keep the key blocked.
        restartRouter(LONGER_THAN_THE_TEST, "lost.*");
        List<UUID> rows = app.inTransaction(connection -> List.of(
                TestApplication.insertEvent(connection, "void.thing", key, 3),
                TestApplication.insertEvent(connection, "sales.placed", key, 4)));
        try (TopicCollector waiting =
                TopicCollector.of(pipeline.stack(), pipeline.topics().retry("events"))) {
            waiting.awaitRecord(
                    "the key is blocked",
                    record -> record.id().equals(rows.get(0).toString()));
        }

        assertThat(replay("events", unroutable)).isEqualTo(1);
        CollectedRecord late =
                routed.awaitRecord("the replayed event", each -> each.id().equals(unroutable.toString()));
        UUID neighbour = app.insertEvent("sales.placed", CollidingKeys.inPartitionOf(key, 3), 1);
        routed.awaitRows(List.of(neighbour));

        assertThat(late.isLate()).isTrue();
        assertThat(late.header("tailrace-replay-id")).isNotEmpty();
        assertThat(late.seq())
                .as("the original sequence number is kept")
                .isLessThan(routed.of(key).get(0).seq());
        assertThat(routed.of(key))
                .as("the replayed event is delivered while the head and its follower still wait")
                .extracting(PerKeyOrderTest::payloadNumber)
                .containsExactlyInAnyOrder(2, 1);
        assertSeqIncreases(routed.records());
        restartRouter("300ms", "sales.*");
    }

    private static void restartRouter(String retryDelay, String route) {
        pipeline.stop(PipelineStage.ROUTER)
                .configure(settings -> settings.route(route)
                        .with("router.retry.base", retryDelay)
                        .with("router.retry.cap", retryDelay))
                .start(PipelineStage.ROUTER);
    }

    private static void awaitDeadLetter(String channel, UUID row) {
        await("dead letter of " + row)
                .atMost(TIMEOUT)
                .until(() ->
                        pipeline.deadLetters().find(channel, row.toString()).isPresent());
    }

    private static long replay(String channel, UUID row) {
        return pipeline.deadLetters()
                .replay(
                        channel,
                        DeadLetterFilter.ofRows(Set.of(row.toString())),
                        new Replay.OperatorRequest(UUID.randomUUID().toString(), "the test", false))
                .count(Replay.Outcome.REPLAYED);
    }

    /** Asserts that sequence numbers increase per topic and key. Ignores replayed records that are marked as late. */
    static void assertSeqIncreases(List<CollectedRecord> delivered) {
        Map<String, CollectedRecord> last = new HashMap<>();
        for (CollectedRecord each : delivered) {
            if (each.isLate()) {
                continue;
            }
            CollectedRecord before = last.put(each.topic() + " " + each.key(), each);
            if (before != null) {
                assertThat(each.seq()).as("%s after %s", each, before).isGreaterThan(before.seq());
            }
        }
    }

    private static int payloadNumber(CollectedRecord record) {
        return Integer.parseInt(String.valueOf(record.value()).replaceAll("\\D", ""));
    }
}
