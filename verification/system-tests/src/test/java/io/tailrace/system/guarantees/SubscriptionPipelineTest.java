package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.record.PauseKind;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSize;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a subscription handles each event once and in key order across failures, pauses, dead letters and replays. */
@RealParts
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SubscriptionPipelineTest {

    private static final String BILLING = BillingHandler.BILLING;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;
    private static CommandExecutor executor;
    private static Connection polling;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("shop.*")
                        .route(
                                "shop.moved",
                                Map.of("topic", stack.namespace() + ".new", "legacy-topic", stack.namespace() + ".old"))
                        .subscription(BILLING, "shop.order", "shop.moved", "shop.paid", "shop.charged"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        executor = startExecutor();
        polling = stack.connect();
    }

    @AfterAll
    static void stop() throws SQLException {
        executor.close();
        pipeline.close();
        polling.close();
    }

    @Test
    void failedEventIsRetriedWhileFollowersWait() throws SQLException {
        List<UUID> ids = app.inTransaction(connection -> List.of(
                publish(connection, "shop.order", "k", "{\"n\":1,\"fail\":2}"),
                publish(connection, "shop.order", "k", "{\"n\":2}"),
                publish(connection, "shop.order", "k", "{\"n\":3}"),
                publish(connection, "shop.order", "another", "{\"n\":1}")));

        awaitUntil("all events are handled", () -> countCompleted(ids) == ids.size());

        assertThat(app.effectsOf("k")).containsExactly(1, 2, 3);
        assertThat(column(ids.get(0), "attempts")).isEqualTo("2");
        assertThat(column(ids.get(1), "attempts")).as("waiting uses no attempt").isEqualTo("0");
        assertThat(column(ids.get(3), "turn")).as("never stamped").isEqualTo("0");
        assertThat(column(ids.get(0), "raw_offset")).isNotEqualTo("null");
    }

    @Test
    void deadLetterStopsKeyAndIsReplayedOnce() throws SQLException {
        UUID dead = app.inTransaction(
                connection -> publish(connection, "shop.order", "d", "{\"n\":1,\"unless\":\"mended\"}"));
        UUID next = app.inTransaction(connection -> publish(connection, "shop.order", "d", "{\"n\":2}"));

        DeadLetter letter = awaitDeadLetter(dead);
        assertThat(letter.reason()).isEqualTo("retries-exhausted");
        assertThat(letter.attempts()).isEqualTo(3);
        assertThat(letter.errorMessage()).contains("mended");
        assertThat(letter.headers().text("tailrace-origin-topic"))
                .contains(pipeline.topics().rawEvents());
        assertThat(column(dead, "status")).isEqualTo("DEAD");
        awaitUntil("the next event waits", () -> !column(next, "place").equals("null"));

        // A replay before the repair gets new attempts, keeps its place and becomes a replayable dead letter again.
        String place = column(dead, "place");
        String revision = column(dead, "turn");
        DeadLetterFilter selected = DeadLetterFilter.ofRows(Set.of(dead.toString()));
        Instant failed = letter.failedAt().orElseThrow();
        assertThat(pipeline.deadLetters().list(BILLING, selected.failedIn(new TimeWindow(Instant.MIN, failed))))
                .isEmpty();
        assertThat(pipeline.deadLetters().list(BILLING, selected.failedIn(new TimeWindow(failed, Instant.MAX))))
                .hasSize(1);
        Replay.OperatorRequest tooSoon = new Replay.OperatorRequest("r-0", "tester", false);
        assertThat(pipeline.deadLetters().replay(BILLING, selected, tooSoon).count(Replay.Outcome.REPLAYED))
                .isEqualTo(1);
        awaitUntil(
                "the event is dead again",
                () -> app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE event_id = '" + dead
                                + "' AND status = 'DEAD' AND announced_at IS NOT NULL AND turn > " + revision)
                        == 1);
        DeadLetter again = awaitDeadLetter(dead);
        assertThat(again.attempts()).isEqualTo(3);
        assertThat(column(dead, "attempts")).isEqualTo("3");
        assertThat(column(dead, "place")).isEqualTo(place);

        app.switchOn("mended");
        Replay.OperatorRequest request = new Replay.OperatorRequest("r-1", "tester", false);
        assertThat(pipeline.deadLetters().replay(BILLING, selected, request).count(Replay.Outcome.REPLAYED))
                .isEqualTo(1);
        assertThat(pipeline.deadLetters().replay(BILLING, selected, request).rows())
                .isEmpty();

        awaitUntil("both events are handled", () -> countCompleted(List.of(dead, next)) == 2);
        assertThat(app.effectsOf("d")).containsExactly(1, 2);
        assertThat(column(dead, "attempts")).as("attempts are reset").isEqualTo("0");
        assertThat(pipeline.deadLetters().list(BILLING, selected)).isEmpty();
    }

    @Test
    void eventInTwoTopicsIsHandledOnce() throws SQLException {
        UUID moved = app.inTransaction(connection -> publish(connection, "shop.moved", "m", "{\"n\":7}"));
        UUID next = app.inTransaction(connection -> publish(connection, "shop.order", "m", "{\"n\":8}"));
        awaitUntil("the events are handled", () -> countCompleted(List.of(moved, next)) == 2);
        assertThat(app.effectsOf("m")).containsExactly(7, 8);
    }

    /** A paused event blocks its key across a restart, and no event uses an attempt. */
    @Test
    void pausedEventsRunInOrderAfterResume() throws SQLException {
        assertThat(pipeline.run("subscriptions pause " + BILLING + " shop.paid --why stocktaking"))
                .contains("paused");
        awaitUntil("the executor has loaded the pause", () -> {
            UUID some = app.inTransaction(connection -> publish(connection, "shop.paid", null, "{\"n\":0}"));
            awaitUntil(
                    "the event is handled or paused",
                    () -> countCompleted(List.of(some)) == 1 || countPaused("shop.paid") > 0);
            return countPaused("shop.paid") > 0;
        });
        List<UUID> ids = app.inTransaction(connection -> List.of(
                publish(connection, "shop.paid", "p", "{\"n\":1}"),
                publish(connection, "shop.order", "p", "{\"n\":2}"),
                publish(connection, "shop.paid", "p", "{\"n\":3}"),
                publish(connection, "shop.order", "q", "{\"n\":1}")));
        awaitUntil("another key is handled", () -> countCompleted(List.of(ids.get(3))) == 1);
        awaitUntil("the head is paused", () -> rowMatches(ids.get(0), "hold = 'shop.paid'"));
        awaitUntil("the follower is blocked", () -> rowMatches(ids.get(1), "turn = 1 AND hold IS NULL"));
        executor.close();
        executor = startExecutor();
        UUID last = app.inTransaction(connection -> publish(connection, "shop.order", "p", "{\"n\":4}"));
        awaitUntil("the new event is blocked", () -> rowMatches(last, "turn = 1"));
        assertThat(app.effectsOf("p")).isEmpty();
        assertThat(pipeline.run("subscriptions paused")).contains(BILLING, "shop.paid", "stocktaking");

        assertThat(pipeline.run("subscriptions resume " + BILLING + " shop.paid"))
                .contains("resumed");
        awaitUntil(
                "all events are handled",
                () -> countCompleted(ids) == ids.size() && countCompleted(List.of(last)) == 1);
        assertThat(app.effectsOf("p")).containsExactly(1, 2, 3, 4);
        assertThat(app.queryLong("SELECT sum(attempts) FROM tailrace.delivery WHERE ordering_key = 'p'"))
                .isZero();
        awaitUntil("no event is paused", () -> countPaused("shop.paid") == 0);
    }

    @Test
    void circuitBreakerPausesNameUntilProbeSucceeds() throws SQLException {
        int keys = 5;
        int rowsPerKey = 4;
        List<UUID> ids = app.inTransaction(connection -> {
            List<UUID> all = new ArrayList<>();
            for (int n = 1; n <= rowsPerKey; n++) {
                for (int key = 0; key < keys; key++) {
                    String payload = "{\"n\":%d,\"needs\":\"bank\"}".formatted(n);
                    all.add(publish(connection, "shop.charged", "broken-" + key, payload));
                }
            }
            return all;
        });
        awaitUntil(
                "the circuit breaker is open",
                () -> PauseAdmin.ofEvents(pipeline.config().source(), BILLING).list().stream()
                        .anyMatch(pause -> pause.name().equals("shop.charged")
                                && pause.kind() == PauseKind.BROKEN
                                && pause.note().orElse("").equals("bank is unavailable")));
        awaitUntil("the keys are paused", () -> countPaused("shop.charged") >= keys - 1);
        UUID other = app.inTransaction(connection -> publish(connection, "shop.order", "flows", "{\"n\":1}"));
        awaitUntil("another name is handled", () -> countCompleted(List.of(other)) == 1);
        assertThat(countCompleted(ids)).isZero();

        app.switchOn("bank");
        awaitUntil("all events are handled", () -> countCompleted(ids) == ids.size());
        for (int key = 0; key < keys; key++) {
            assertThat(app.effectsOf("broken-" + key)).as("key %d", key).containsExactly(1, 2, 3, 4);
        }
        assertThat(app.queryLong("SELECT sum(attempts) FROM tailrace.delivery WHERE event_name = 'shop.charged'"))
                .isZero();
        assertThat(PauseAdmin.ofEvents(pipeline.config().source(), BILLING).list())
                .isEmpty();
    }

    private static boolean rowMatches(UUID id, String condition) throws SQLException {
        return countRows("event_id = '" + id + "' AND " + condition) == 1;
    }

    private static long countPaused(String name) throws SQLException {
        return countRows("hold = '" + name + "'");
    }

    private static long countRows(String condition) throws SQLException {
        String query = "SELECT count(*) FROM tailrace.delivery WHERE " + condition;
        return SqlRunner.list(polling, query, row -> row.getLong(1)).get(0);
    }

    /** An executor leaves and rejoins while some events fail, so rebalances race with replies and claims. */
    @Test
    void handlesEventsOnceAndInOrderDespiteRebalances() throws SQLException {
        int keys = 10;
        int rowsPerKey = 25;
        List<UUID> ids = new ArrayList<>();
        CommandExecutor second = startExecutor();
        for (int n = 1; n <= rowsPerKey; n++) {
            int number = n;
            ids.addAll(app.inTransaction(connection -> {
                List<UUID> some = new ArrayList<>();
                for (int key = 0; key < keys; key++) {
                    int fail = (number + key) % 7 == 0 ? 1 : 0;
                    String payload = "{\"n\":%d,\"fail\":%d}".formatted(number, fail);
                    some.add(publish(connection, "shop.order", "many-" + key, payload));
                }
                return some;
            }));
            if (n == rowsPerKey / 3) {
                second.close();
            } else if (n == 2 * rowsPerKey / 3) {
                second = startExecutor();
            }
        }
        try (CommandExecutor last = second) {
            awaitUntil("all events are handled", () -> countCompleted(ids) == ids.size());
            awaitUntil("the last member is ready", () -> last.health().isReady());
        }
        List<Integer> inOrder = IntStream.rangeClosed(1, rowsPerKey).boxed().toList();
        for (int key = 0; key < keys; key++) {
            assertThat(app.effectsOf("many-" + key)).as("key %d", key).isEqualTo(inOrder);
        }
        assertThat(app.queryLong("SELECT sum(attempts) FROM tailrace.delivery WHERE ordering_key LIKE 'many-%'"))
                .as("only failures used attempts")
                .isEqualTo(IntStream.rangeClosed(1, rowsPerKey)
                        .flatMap(n -> IntStream.range(0, keys).filter(key -> (n + key) % 7 == 0))
                        .count());
    }

    /** A kill may come before the claim, in the handler, between stamp and reply, or between reply and offset commit. */
    @Test
    @Tag("long")
    @Order(Integer.MAX_VALUE) // The rows after a kill are stamped as crash suspects.
    void handlesEventsOnceAndInOrderDespiteExecutorKills(@TempDir Path directory) throws Exception {
        int keys = 6;
        int rowsPerKey = 20;
        List<UUID> ids = app.inTransaction(connection -> {
            List<UUID> all = new ArrayList<>();
            for (int n = 1; n <= rowsPerKey; n++) {
                for (int key = 0; key < keys; key++) {
                    String payload = "{\"n\":%d,\"fail\":%d,\"sleepMs\":20}".formatted(n, n % 6 == key ? 1 : 0);
                    all.add(publish(connection, "shop.order", "killed-" + key, payload));
                }
            }
            return all;
        });
        Path handlers = BillingHandler.writeServiceFile(directory);
        executor.close();
        try {
            for (int kill = 1; kill <= TestSize.of(1, 2); kill++) {
                ChildPart child = pipeline.startChild(PipelineStage.EXECUTOR, handlers);
                int some = kill * ids.size() / 4;
                awaitUntil(some + " are handled", () -> countCompleted(ids) >= some);
                child.kill();
            }
        } finally {
            executor = startExecutor();
        }
        awaitUntil("all events are handled", () -> countCompleted(ids) == ids.size());
        List<Integer> inOrder = IntStream.rangeClosed(1, rowsPerKey).boxed().toList();
        for (int key = 0; key < keys; key++) {
            assertThat(app.effectsOf("killed-" + key)).as("key %d", key).isEqualTo(inOrder);
        }
        assertThat(app.queryLong("SELECT sum(attempts) FROM tailrace.delivery WHERE ordering_key LIKE 'killed-%'"))
                .as("kills use no attempts, except for a crash suspect that is killed again")
                .isBetween((long) rowsPerKey, rowsPerKey + 1L);
    }

    @Test
    void ignoresUnsubscribedEvents() throws SQLException {
        UUID other = app.inTransaction(connection -> publish(connection, "shop.other", "o", "{\"n\":1}"));
        UUID subscribed = app.inTransaction(connection -> publish(connection, "shop.order", "o", "{\"n\":2}"));

        awaitUntil("the later event is handled", () -> countCompleted(List.of(subscribed)) == 1);
        assertThat(countCompleted(List.of(other))).isZero();
        assertThat(app.effectsOf("o")).containsExactly(2);
    }

    private static CommandExecutor startExecutor() {
        Handlers handlers = Handlers.builder().add(new BillingHandler()).build();
        CommandExecutor member = pipeline.newExecutor(handlers);
        member.start();
        return member;
    }

    private static DeadLetter awaitDeadLetter(UUID id) {
        DeadLetterFilter selected = DeadLetterFilter.ofRows(Set.of(id.toString()));
        List<DeadLetter> found = new ArrayList<>();
        awaitUntil("the dead letter exists", () -> {
            found.addAll(pipeline.deadLetters().list(BILLING, selected));
            return !found.isEmpty();
        });
        return found.get(0);
    }

    private static void awaitUntil(String description, Callable<Boolean> condition) {
        await(description).atMost(TIMEOUT).pollInterval(Duration.ofMillis(50)).until(condition);
    }

    private static long countCompleted(List<UUID> ids) throws SQLException {
        String all = ids.stream().map(id -> "'" + id + "'").collect(Collectors.joining(","));
        return countRows("subscription = '" + BILLING + "' AND status = 'COMPLETED' AND event_id IN (" + all + ")");
    }

    private static String column(UUID id, String column) throws SQLException {
        return app.queryString("SELECT " + column + " FROM tailrace.delivery WHERE event_id = '" + id + "'");
    }

    private static UUID publish(Connection connection, String name, @Nullable String key, String payload)
            throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES (?, ?, ?::json) RETURNING id")) {
            insert.setString(1, name);
            insert.setString(2, key);
            insert.setString(3, payload);
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                return row.getObject(1, UUID.class);
            }
        }
    }
}
