package io.tailrace.system.operations;

import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSize;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that every dead letter records its reason and origin and can be replayed. A replay supports dry runs, resumes
 * after a kill and delivers once.
 */
@RealParts
class DeadLetterPipelineTest {

    private static final int BULK_ROWS = TestSize.of(1_100, 2_500);
    private static final int KEYS = 25;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(
                stack,
                settings -> settings.route("shop.*")
                        // So that one key can have many dead letters.
                        .with("router.routes.on-dead-letter", "continue")
                        .with("topics.max-message-bytes", "64KiB")
                        .with("router.retry.base", "50ms")
                        .with("router.retry.cap", "50ms")
                        .with("router.retry.max-attempts", "2")
                        .with("executor.on-missing-handler", "dead")
                        .with("executor.retry.base", "50ms")
                        .with("executor.retry.cap", "50ms")
                        .with("executor.retry.max-attempts", "2"));
    }

    @AfterAll
    static void stop() {
        pipeline.close();
    }

    @Test
    void everyDeadLetterHasReasonAndDiagnosticHeaders() throws SQLException {
        Map<UUID, String> expected = new HashMap<>();
        expected.put(app.insertEvent("void.thing", "a", 1), "no-route");
        expected.put(app.insertEvent("not a name", "b", 2), "name-invalid");
        expected.put(app.inTransaction(c -> insertEvent(c, "shop.placed.v2", 3, "{}", "{}")), "version-mismatch");
        expected.put(app.inTransaction(c -> insertEvent(c, "shop.placed", null, "{}", "[1]")), "malformed");
        expected.put(
                app.inTransaction(c -> insertEvent(c, "shop.placed", null, "\"" + "x".repeat(200_000) + "\"", "{}")),
                "too-large");
        Map<UUID, String> commands = new HashMap<>();
        commands.put(app.insertCommand("c", "{\"n\":1,\"unless\":\"never\"}"), "retries-exhausted");
        commands.put(app.insertCommand("d", "{\"n\":1,\"rejectUnless\":\"never\"}"), "rejected");
        commands.put(app.insertCommand("e", "\"no job\""), "payload-unreadable");
        commands.put(
                app.inTransaction(c -> TestApplication.insertCommand(c, "shop.nobody-does-this", "f", "{}")),
                "handler-missing");
        commands.put(app.inTransaction(c -> TestApplication.insertCommand(c, "not a name", "g", "{}")), "name-invalid");

        Map<UUID, DeadLetter> letters = new HashMap<>(awaitDeadLetters("events", expected.keySet()));
        letters.putAll(awaitDeadLetters("commands", commands.keySet()));
        expected.putAll(commands);

        letters.forEach((id, letter) -> assertDiagnostics(letter, String.valueOf(expected.get(id))));
        for (UUID id : commands.keySet()) {
            assertThat(app.commandColumn(id, "status"))
                    .as("status of the command row")
                    .isEqualTo("DEAD");
            assertThat(app.commandColumn(id, "reason")).isEqualTo(commands.get(id));
        }
    }

    /** The failure callback has no handler here, so its own dead letter shows that it has passed the pipeline. */
    @Test
    void everyWayToDieInsertsOneCommandForTheDeath() throws SQLException {
        String large = "\"" + "x".repeat(200_000) + "\"";
        Map<UUID, String> reasons = Map.of(
                insertWithOnDead(EffectHandler.NAME, "{\"n\":1,\"unless\":\"never\"}", ""), "retries-exhausted",
                insertWithOnDead(EffectHandler.NAME, "{\"n\":1,\"rejectUnless\":\"never\"}", ""), "rejected",
                insertWithOnDead(EffectHandler.NAME, "\"no job\"", ""), "payload-unreadable",
                insertWithOnDead(EffectHandler.NAME, "{}", ", \"list\": [\"\\ud800\"]"), "malformed",
                insertWithOnDead(EffectHandler.NAME, large, ""), "too-large",
                insertWithOnDead("audit.write", "{}", ""), "handler-missing",
                insertWithOnDead("email:send", "{}", ""), "name-invalid");
        awaitDeadLetters("commands", reasons.keySet());

        String query = "SELECT string_agg(%s, ' ') FROM tailrace.internal_command WHERE causation_id = '%s'";
        Set<UUID> inserted = new HashSet<>();
        for (Map.Entry<UUID, String> job : reasons.entrySet()) {
            assertThat(app.queryString(query.formatted("payload ->> 'reason'", job.getKey())))
                    .isEqualTo(job.getValue());
            inserted.add(UUID.fromString(app.queryString(query.formatted("id::text", job.getKey()))));
        }
        awaitDeadLetters("commands", inserted);
        assertThat(app.queryLong("SELECT count(*) FROM tailrace.internal_command WHERE command_name = 'shop.failed'"))
                .isEqualTo(reasons.size());
    }

    private static UUID insertWithOnDead(String name, String payload, String otherHeaders) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, payload, headers)
                VALUES ('%s', '%s', '%s', '{"tailrace.on-dead": "shop.failed"%s}')""".formatted(id, name, payload, otherHeaders));
        return id;
    }

    private static void assertDiagnostics(DeadLetter letter, String reason) {
        assertThat(letter.reason()).as("%s", letter).isEqualTo(reason);
        assertThat(letter.errorMessage()).as("%s: error message", letter).isNotBlank();
        assertThat(letter.failedAt()).as("%s: time of last failure", letter).isPresent();
        assertThat(letter.firstFailedAt())
                .as("%s: time of first failure", letter)
                .isPresent();
        assertThat(letter.source()).as("%s: source", letter).isNotBlank();
        assertThat(letter.headers().text("tailrace-seq"))
                .as("%s: sequence number", letter)
                .isPresent();
        // Only two of the events are decoded far enough to find their route.
        boolean hasDestination = letter.channel().equals("commands")
                || Set.of("too-large", "malformed").contains(reason);
        assertThat(letter.headers().text("tailrace-destination").isPresent())
                .as("%s: destination", letter)
                .isEqualTo(hasDestination);
        for (String header : List.of("stage", "origin-topic", "origin-partition", "origin-offset", "payload")) {
            assertThat(letter.headers().text("tailrace-" + header))
                    .as("%s: %s", letter, header)
                    .isPresent();
        }
    }

    @Test
    @Tag("smoke")
    void headersOfOtherClientsSurviveDeadLetterAndReplay() throws SQLException {
        Map<String, String> headers = Stream.of(
                        "__TypeId__",
                        "__KeyTypeId__",
                        "__value_schema_id",
                        "spring_json_header_types",
                        "kafka_replyTopic",
                        "contentType",
                        "ce_subject",
                        "ce_dataschema",
                        "ce_myextension",
                        "tracestate",
                        "baggage")
                .collect(Collectors.toMap(name -> name, name -> "of " + name));
        TailraceClient client = TailraceClient.builder().build();
        UUID routed = app.inTransaction(
                c -> client.outbox().publish(c, Event.of("shop.placed").headers(headers)));
        UUID event = app.inTransaction(
                c -> client.outbox().publish(c, Event.of("void.thing").headers(headers)));
        UUID command = app.inTransaction(
                c -> client.commands().schedule(c, Command.of("shop.unhandled").headers(headers)));
        UUID withoutHeaders = app.inTransaction(c -> insertEvent(c, "shop.placed", null, "{}", "null"));

        try (TopicCollector collector = TopicCollector.of(stack, pipeline.destination("shop"))) {
            collector.awaitRows(List.of(routed, withoutHeaders));
            assertThat(collector
                            .awaitRecord("the event", seen -> seen.id().equals(routed.toString()))
                            .headers())
                    .containsAllEntriesOf(headers);
        }
        Map.of("events", event, "commands", command).forEach((channel, id) -> {
            DeadLetter first = Objects.requireNonNull(
                    awaitDeadLetters(channel, List.of(id)).get(id));
            replay(channel, DeadLetterFilter.ofRows(Set.of(id.toString())), "the test");
            DeadLetter second = await("a second dead letter")
                    .atMost(TIMEOUT)
                    .until(
                            () -> pipeline.deadLetters()
                                    .find(channel, id.toString())
                                    .orElse(first),
                            letter -> !letter.failedAt().equals(first.failedAt()));
            headers.forEach(
                    (name, value) -> assertThat(second.headers().text(name)).contains(value));
        });
    }

    @Test
    void dryRunWritesNothing() throws SQLException, ExecutionException, InterruptedException {
        awaitDeadLetters("events", app.insertEvents("void.thing", "dry", 0, 5));
        UUID command = app.insertCommand("dry", "{\"n\":1,\"rejectUnless\":\"never\"}");
        awaitDeadLetters("commands", List.of(command));
        await("announced")
                .atMost(TIMEOUT)
                .until(() -> !app.commandColumn(command, "announced_at").equals("null"));
        Map<TopicPartition, Long> ends = endOffsets();
        String row = app.commandColumn(command, "to_json(internal_command)::text");

        try (ChildJvm dryRun = pipeline.cli("dlq", "replay", "--key", "dry", "--dry-run", "-o", "json")) {
            assertThat(dryRun.awaitExit(TIMEOUT)).isZero();
            assertThat(dryRun.output())
                    .as("the output lists each row")
                    .anyMatch(line -> line.contains(command.toString()));
        }

        assertThat(endOffsets()).isEqualTo(ends);
        assertThat(app.commandColumn(command, "to_json(internal_command)::text"))
                .isEqualTo(row);
    }

    @Test
    @Tag("long")
    void killedReplayResumesAndDeliversOnce() throws SQLException {
        createReplayableDeadLetters("killed");
        try (ChildJvm first = pipeline.cli("dlq", "replay", "--of", "events", "--name", "killed.*")) {
            stack.reader()
                    .uncommitted()
                    .await(
                            "the first replays, committed or not",
                            read -> read.stream()
                                    .anyMatch(each -> "replay".equals(TopicReader.header(each, "tailrace-kind"))
                                            && "killed.thing".equals(TopicReader.header(each, "ce_type"))),
                            TIMEOUT,
                            pipeline.topics().retry("events"));
            first.kill();
        }
        try (ChildJvm again = pipeline.cli("dlq", "replay", "--of", "events", "--name", "killed.*")) {
            assertThat(again.awaitExit(TIMEOUT)).as("%s", again.output()).isZero();
        }
        assertEachDeliveredOnceInOrder("killed");
    }

    @Test
    @Tag("ci")
    void concurrentReplaysDeliverOnce() throws Exception {
        createReplayableDeadLetters("twice");
        UUID command = app.insertCommand("twice", "{\"n\":1,\"rejectUnless\":\"twice\"}");
        awaitDeadLetters("commands", List.of(command));
        app.switchOn("twice");

        List<CompletableFuture<long[]>> operators = Stream.of("one", "other")
                .map(name -> CompletableFuture.supplyAsync(() -> new long[] {
                    replay("events", selectContext("twice"), name),
                    replay("commands", DeadLetterFilter.ofRows(Set.of(command.toString())), name)
                }))
                .toList();
        long[] one = operators.get(0).get();
        long[] other = operators.get(1).get();

        // One replay may fence the other midway and then finish the remaining rows.
        assertThat(one[0] + other[0]).isEqualTo(BULK_ROWS);
        assertThat(one[1] + other[1]).isEqualTo(1);
        assertEachDeliveredOnceInOrder("twice");
        await().atMost(TIMEOUT).until(() -> app.commandColumn(command, "status").equals("COMPLETED"));
        assertThat(app.effectsOf("twice")).containsExactly(1);
    }

    @Test
    @Tag("smoke")
    void dlqReplayRunsDeadCommands() throws SQLException {
        String payload = "{\"n\":1,\"unless\":\"mended\"}";
        List<UUID> dead = List.of(app.insertCommand("same-verb", payload), app.insertCommand(null, payload));
        awaitDeadLetters("commands", dead);
        assertThat(app.commandColumn(dead.get(0), "attempts")).isEqualTo("2");
        app.switchOn("mended");

        String ids = dead.get(0) + "," + dead.get(1);
        try (ChildJvm replay = pipeline.cli("dlq", "replay", "--of", "commands", "--id", ids)) {
            assertThat(replay.awaitExit(TIMEOUT)).as("%s", replay.output()).isZero();
        }

        for (UUID command : dead) {
            await().atMost(TIMEOUT)
                    .until(() -> app.commandColumn(command, "status").equals("COMPLETED"));
            await("the dead letter is removed")
                    .atMost(TIMEOUT)
                    .until(() -> pipeline.deadLetters()
                            .find("commands", command.toString())
                            .isEmpty());
        }
        assertThat(app.effects().stream().map(TestApplication.Effect::commandId))
                .filteredOn(id -> dead.contains(UUID.fromString(id)))
                .hasSize(2);
    }

    @Test
    void failedReplayKeepsFailureHistory() throws SQLException {
        UUID event = app.insertEvent("void.thing", "anew", 1);
        DeadLetter first = Objects.requireNonNull(
                awaitDeadLetters("events", List.of(event)).get(event));

        assertThat(replay("events", DeadLetterFilter.ofRows(Set.of(event.toString())), "the test"))
                .isEqualTo(1);
        DeadLetter second = await("a second dead letter")
                .atMost(TIMEOUT)
                .until(
                        () -> pipeline.deadLetters().find("events", event.toString()),
                        letter -> letter.filter(each -> each.replayCount() == 1).isPresent())
                .orElseThrow();

        assertThat(second.firstFailedAt()).isEqualTo(first.firstFailedAt());
        assertThat(second.place()).isEqualTo(first.place());
        assertThat(second.attempts()).as("attempts are reset and used up again").isEqualTo(first.attempts());
        assertThat(second.headers().text("tailrace-replay-by")).contains("the test");
        assertThat(pipeline.run("trace " + event)).contains("a replay has failed too");
    }

    /** Creates dead letters from events without a route, then restarts the router with that route. */
    private static void createReplayableDeadLetters(String context) throws SQLException {
        List<UUID> dead = app.inTransaction(connection -> {
            List<UUID> ids = new ArrayList<>();
            for (int n = 0; n < BULK_ROWS; n++) {
                ids.add(TestApplication.insertEvent(connection, context + ".thing", context + n % KEYS, n));
            }
            return ids;
        });
        awaitDeadLetters("events", dead);
        pipeline.stop(PipelineStage.ROUTER)
                .configure(settings -> settings.route(context + ".*"))
                .start(PipelineStage.ROUTER);
    }

    private static void assertEachDeliveredOnceInOrder(String context) throws SQLException {
        try (TopicCollector routed = TopicCollector.of(stack, pipeline.destination(context))) {
            routed.awaitCount(BULK_ROWS);
            // Any duplicate would arrive before these marker events.
            List<UUID> last = new ArrayList<>();
            for (int key = 0; key < KEYS; key++) {
                last.add(app.insertEvent(context + ".last", context + key, BULK_ROWS + key));
            }
            routed.awaitRows(last);
            app.history(TestApplication.EVENTS, "event_name LIKE '" + context + ".%'")
                    .compare(routed.records(), TopicCollector.CollectedRecord::id)
                    .assertClean();
        }
        assertThat(pipeline.deadLetters().list("events", selectContext(context)).size())
                .isZero();
    }

    private static DeadLetterFilter selectContext(String context) {
        return new DeadLetterFilter(
                Set.of(), Optional.empty(), Optional.of(context + ".*"), Optional.empty(), Integer.MAX_VALUE);
    }

    private static long replay(String channel, DeadLetterFilter selection, String by) {
        return pipeline.deadLetters()
                .replay(
                        channel,
                        selection,
                        new Replay.OperatorRequest(UUID.randomUUID().toString(), by, false))
                .count(Replay.Outcome.REPLAYED);
    }

    private static Map<UUID, DeadLetter> awaitDeadLetters(String channel, Collection<UUID> rows) {
        DeadLetterFilter selection =
                DeadLetterFilter.ofRows(rows.stream().map(UUID::toString).collect(Collectors.toSet()));
        return awaitCostly()
                .alias(rows.size() + " dead letters of " + channel)
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().list(channel, selection), letters -> letters.size() == rows.size())
                .stream()
                .collect(Collectors.toMap(letter -> UUID.fromString(letter.rowId()), letter -> letter));
    }

    /** Returns the end offsets of all topics except the positions topic, which grows with each heartbeat. */
    private static Map<TopicPartition, Long> endOffsets() throws ExecutionException, InterruptedException {
        try (Admin admin = stack.admin()) {
            Map<TopicPartition, OffsetSpec> all = new HashMap<>();
            Set<String> topics = stack.topics();
            // Engine and router record their progress by themselves, the router also after it has only passed markers.
            topics.remove(pipeline.topics().positions());
            topics.remove(pipeline.topics().history());
            topics.removeIf(topic -> topic.endsWith(".router-offsets"));
            for (var topic : admin.describeTopics(topics).allTopicNames().get().values()) {
                topic.partitions()
                        .forEach(p -> all.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest()));
            }
            Map<TopicPartition, Long> ends = new HashMap<>();
            admin.listOffsets(all).all().get().forEach((partition, info) -> ends.put(partition, info.offset()));
            return ends;
        }
    }

    private static UUID insertEvent(
            Connection connection, String name, @Nullable Integer version, String payload, String headers)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("INSERT INTO " + TestApplication.EVENTS
                + " (event_name, event_version, payload, headers) VALUES (?, ?, ?::json, ?::json) RETURNING id")) {
            statement.setString(1, name);
            statement.setObject(2, version, Types.INTEGER);
            statement.setString(3, payload);
            statement.setString(4, headers);
            try (var rows = statement.executeQuery()) {
                rows.next();
                return Optional.ofNullable(rows.getObject(1, UUID.class)).orElseThrow();
            }
        }
    }
}
