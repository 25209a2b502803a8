package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.operations.replay.StoppedKey;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code on-dead-letter: halt-key} for commands and subscriptions: later rows of the key wait until an operator
 * replays, skips or discards the dead letter.
 */
@RealParts
class StoppedKeysPipelineTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> KEYS = List.of("replayed", "skipped", "discarded");

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;
    private static CommandExecutor executor;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.with("executor.on-missing-handler", "dead")
                        .with("executor.retry-by-name.note.on-dead-letter", "continue")
                        .route("shop.*")
                        .subscription(BillingHandler.BILLING, "shop.order")
                        .with("subscriptions.billing.retry.max-attempts", "1"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        Handlers handlers = Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .build();
        executor = pipeline.newExecutor(handlers);
        executor.start();
    }

    @AfterAll
    static void stop() {
        executor.close();
        pipeline.close();
    }

    @Test
    @Tag("smoke")
    void deadCommandStopsKeyUntilOperatorActs() throws SQLException {
        List<UUID> dead = new ArrayList<>();
        for (String key : KEYS) {
            // "note" has no handler, but its dead letter is configured not to stop the key.
            app.inTransaction(connection -> TestApplication.insertCommand(connection, "note", key, "{\"n\":0}"));
            app.insertCommand(key, "{\"n\":1}");
            dead.add(app.insertCommand(key, "{\"n\":2,\"rejectUnless\":\"commands\"}"));
        }
        awaitDeadLetters(Topics.COMMANDS, dead);
        List<UUID> followers = new ArrayList<>();
        for (String key : KEYS) {
            followers.add(app.insertCommand(key, "{\"n\":3}"));
            followers.add(app.insertCommand(key, "{\"n\":4}"));
        }
        awaitStoppedKeys(Topics.COMMANDS, dead);
        app.insertCommand("another", "{\"n\":1}");
        awaitEffects("another", 1);

        app.switchOn("commands");
        assertThat(pipeline.deadLetters()
                        .replay(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(text(dead.get(0)))), request())
                        .count(Outcome.REPLAYED))
                .isEqualTo(1);
        assertThat(pipeline.deadLetters()
                        .skip(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(text(dead.get(1)))), request())
                        .rows())
                .extracting(Replay.LetterResult::text)
                .containsExactly("skipped: unblocks 2 newer rows");
        pipeline.deadLetters().discard(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(text(dead.get(2)))), request());

        awaitEffects("replayed", 1, 2, 3, 4);
        awaitEffects("skipped", 1, 3, 4);
        awaitEffects("discarded", 1, 3, 4);
        assertThat(app.commandColumn(dead.get(1), "status")).isEqualTo("DEAD");
        assertThat(app.commandColumn(dead.get(2), "status")).isEqualTo("CANCELLED");
        assertThat(deadLetterIds(Topics.COMMANDS, dead)).containsExactly(text(dead.get(1)));
        assertThat(dispatchCounts(pipeline.topics().redelivery(Topics.COMMANDS), followers))
                .as("each follower is dispatched exactly once")
                .isEqualTo(followers.stream().collect(Collectors.toMap(UUID::toString, _ -> 1L)));
        assertThat(pipeline.deadLetters()
                        .skip(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(text(dead.get(1)))), request())
                        .count(Outcome.NOT_HALTED))
                .isEqualTo(1);

        pipeline.deadLetters().replay(Topics.COMMANDS, DeadLetterFilter.ofRows(Set.of(text(dead.get(1)))), request());
        awaitEffects("skipped", 1, 3, 4, 2);
    }

    @Test
    @Tag("smoke")
    void deadEventStopsKeyUntilOperatorActs() throws SQLException {
        String billing = BillingHandler.BILLING;
        List<UUID> dead = new ArrayList<>();
        for (String key : KEYS) {
            event(key, "{\"n\":1}");
            dead.add(event(key, "{\"n\":2,\"unless\":\"events\"}"));
        }
        awaitDeadLetters(billing, dead);
        List<UUID> followers = new ArrayList<>();
        for (String key : KEYS) {
            followers.add(event(key, "{\"n\":3}"));
            followers.add(event(key, "{\"n\":4}"));
        }
        awaitStoppedKeys(billing, dead);
        assertThat(new StatusCollector(pipeline.config(), Clock.systemUTC())
                        .collect()
                        .stoppedKeys()
                        .count())
                .isGreaterThanOrEqualTo(KEYS.size());

        app.switchOn("events");
        assertThat(pipeline.deadLetters()
                        .replay(billing, DeadLetterFilter.ofRows(Set.of(text(dead.get(0)))), request())
                        .count(Outcome.REPLAYED))
                .isEqualTo(1);
        assertThat(pipeline.deadLetters()
                        .skip(billing, DeadLetterFilter.ofRows(Set.of(text(dead.get(1)))), request())
                        .rows())
                .extracting(Replay.LetterResult::text)
                .containsExactly("skipped: unblocks 2 newer rows");
        pipeline.deadLetters().discard(billing, DeadLetterFilter.ofRows(Set.of(text(dead.get(2)))), request());

        awaitEffects("events-replayed", 1, 2, 3, 4);
        awaitEffects("events-skipped", 1, 3, 4);
        awaitEffects("events-discarded", 1, 3, 4);
        assertThat(deadLetterIds(billing, dead)).containsExactly(text(dead.get(1)));
        assertThat(dispatchCounts(pipeline.topics().redelivery(billing), followers))
                .isEqualTo(followers.stream().collect(Collectors.toMap(UUID::toString, _ -> 1L)));

        pipeline.deadLetters().replay(billing, DeadLetterFilter.ofRows(Set.of(text(dead.get(1)))), request());
        awaitEffects("events-skipped", 1, 3, 4, 2);
    }

    @Test
    void operatorFindsAndReplaysOneTenant() throws Exception {
        String rejected = "{\"n\":1,\"rejectUnless\":\"tenants\"}";
        for (String table : List.of("c", "e")) {
            insert(table, "own", "north", rejected, "{}");
            insert(table, "shared", "south", rejected, "{}");
            insert(table, "shared", "north", "{\"n\":2}", "{}");
            insert(table, "alone", "east", rejected, "{}");
        }
        // The router refuses this event, because a header must not be an array.
        insert("e", "routed", "east", "{}", "{\"total\": [1]}");
        insert("e", "routed", "west", "{}", "{}");

        awaitKeys(
                "--tenant north",
                "commands c-own north",
                "commands c-shared south",
                "billing e-own north",
                "billing e-shared south");
        awaitKeys("--tenant east", "commands c-alone east", "billing e-alone east", "events e-routed east");
        awaitKeys("--tenant north --key c-shared", "commands c-shared south");
        awaitKeys("--tenant north --key e-shared", "billing e-shared south");
        awaitKeys("--tenant north --key e-alone");
        awaitKeys("--key e-alone", "billing e-alone east");
        await().atMost(TIMEOUT).until(() -> list("keys --tenant west", "of"), channels -> channels.contains("events"));
        await().atMost(TIMEOUT)
                .until(() -> list("dlq list --text tenants", "key").size() == 6);
        assertThat(list("dlq list --tenant north", "key", "tenant")).containsExactly("c-own north", "e-own north");
        assertThat(list("commands list --tenant north", "key", "tenant"))
                .containsExactly("c-shared north", "c-own north");
        assertThat(pipeline.run("dlq groups --text tenants --channel commands")).contains("east 1, north 1, south 1");
        assertThat(pipeline.runFailing("trace north --since 2h"))
                .contains("rows --tenant=north --since=2h`", "dlq list --tenant=north`");

        app.switchOn("tenants");
        assertThat(pipeline.run("dlq replay --tenant north --steps")).contains("commands, tenant north");
        awaitEffects("c-own", 1);
        awaitEffects("e-own", 1);
        assertThat(list("dlq list --tenant south", "key")).containsExactly("c-shared", "e-shared");
        assertThat(list("dlq skip --tenant east", "key")).containsExactly("e-routed", "c-alone", "e-alone");
        assertThat(list("dlq discard --tenant east", "key")).containsExactly("e-routed", "c-alone", "e-alone");
        assertThat(list("dlq replay --tenant south", "key", "tenant"))
                .containsExactly("c-shared south", "e-shared south");
        awaitEffects("c-shared", 1, 2);
        awaitEffects("e-shared", 1, 2);
        assertThat(app.effectsOf("c-alone")).isEmpty();
        awaitKeys("--tenant north");
    }

    /** @param table {@code c} for a command or {@code e} for an event, which also begins the key */
    private static void insert(String table, String key, String tenant, String payload, String headers)
            throws SQLException {
        boolean isCommand = table.equals("c");
        stack.execute(
                "INSERT INTO tailrace.%s, ordering_key, tenant_id, payload, headers) VALUES ('%s', '%s', '%s', '%s', '%s')"
                        .formatted(
                                isCommand ? "internal_command (command_name" : "outbox (event_name",
                                isCommand ? EffectHandler.NAME : "shop.order",
                                table + "-" + key,
                                tenant,
                                payload,
                                headers));
    }

    private static void awaitKeys(String options, String... expected) {
        await("keys " + options)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(list("keys " + options, "of", "key", "tenant"))
                        .containsExactlyInAnyOrder(expected));
    }

    /** Returns these fields of each item that a verb prints. */
    private static List<String> list(String verb, String... fields) throws IOException {
        List<String> items = new ArrayList<>();
        for (JsonNode item : new ObjectMapper().readTree(pipeline.run(verb + " -o json"))) {
            items.add(Stream.of(fields).map(field -> item.path(field).asText()).collect(Collectors.joining(" ")));
        }
        return items;
    }

    private static void awaitDeadLetters(String channel, List<UUID> dead) {
        await("dead letters")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> deadLetterIds(channel, dead).size() == dead.size());
    }

    private static List<String> deadLetterIds(String channel, List<UUID> ids) {
        return pipeline
                .deadLetters()
                .list(
                        channel,
                        DeadLetterFilter.ofRows(ids.stream().map(UUID::toString).collect(Collectors.toSet())))
                .stream()
                .map(DeadLetter::rowId)
                .toList();
    }

    /** Waits until each key is stopped with two rows behind its dead letter. */
    private static void awaitStoppedKeys(String channel, List<UUID> dead) {
        Map<String, StoppedKey> expected =
                dead.stream().collect(Collectors.toMap(UUID::toString, _ -> new StoppedKey(2, true)));
        await("the keys are stopped")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .until(
                        () -> pipeline.deadLetters()
                                .findStoppedKeys(pipeline.deadLetters()
                                        .list(channel, DeadLetterFilter.ofRows(expected.keySet())))
                                .byRow(),
                        expected::equals);
    }

    private static void awaitEffects(String key, Integer... numbers) {
        await("effects of " + key)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> app.effectsOf(key), List.of(numbers)::equals);
    }

    private static Map<String, Long> dispatchCounts(String topic, List<UUID> ids) {
        Set<String> expected = ids.stream().map(UUID::toString).collect(Collectors.toSet());
        return stack.reader().read(topic).stream()
                .map(record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .filter(expected::contains)
                .collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    }

    private static UUID event(String key, String payload) throws SQLException {
        return app.inTransaction(connection -> publish(connection, "events-" + key, payload));
    }

    private static UUID publish(Connection connection, String key, String payload) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('shop.order', ?, ?::json) RETURNING id")) {
            insert.setString(1, key);
            insert.setString(2, payload);
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                return row.getObject(1, UUID.class);
            }
        }
    }

    private static Replay.OperatorRequest request() {
        return new Replay.OperatorRequest(UUID.randomUUID().toString(), "tester", false);
    }

    private static String text(UUID id) {
        return id.toString();
    }
}
