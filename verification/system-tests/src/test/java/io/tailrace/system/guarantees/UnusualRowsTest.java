package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that rows with unusual names, payloads and sizes are delivered or become dead letters with a reason. The table
 * names contain special characters.
 */
@RealParts
@Tag("long")
class UnusualRowsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final TableNames UNUSUAL_TABLES =
            new TableNames("Größe \"q\" 1%_", "Out.Box, it's [é]", "Befehl 😀 (a|b)?");

    private static final Pattern SUGGESTED_SETTING = Pattern.compile("--entity-name (\\S+) --add-config (\\S+)=(\\S+)");

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(
                stack,
                settings -> settings.with("source.tables.schema", UNUSUAL_TABLES.schema())
                        .with("source.tables.outbox", UNUSUAL_TABLES.outbox())
                        .with("source.tables.internal-command", UNUSUAL_TABLES.internalCommand())
                        .with("router.routes.default", "context")
                        .with("topics.max-message-bytes", "64KiB"));
    }

    @AfterAll
    static void stop() {
        pipeline.close();
    }

    @Test
    void validNamesAreRoutedAndInvalidOnesBecomeDeadLetters() throws SQLException {
        Map<String, UUID> invalid = new LinkedHashMap<>();
        for (String name : List.of(
                "",
                "one",
                "a b.c",
                "a/b.c",
                "$1.x",
                "😀.x",
                "ä.x",
                "..",
                "a..b",
                ".a",
                "a.",
                "a\nb.c",
                "n.".repeat(150),
                "dlq.cleared",
                "retry.requested",
                "redelivery.x",
                "raw.x",
                "audit.x",
                "tailrace.x")) {
            invalid.put(name, insertEvent(name, null, "{}"));
        }
        Map<String, String> valid = Map.of("Upper.Case", "Upper", "a.b", "a", "a_b.c", "a_b", "a-b.c.v2", "a-b");
        Map<UUID, String> topics = new HashMap<>();
        for (Map.Entry<String, String> name : valid.entrySet()) {
            topics.put(insertEvent(name.getKey(), "k", "{}"), pipeline.destination(name.getValue()));
        }
        for (Map.Entry<String, UUID> row : invalid.entrySet()) {
            DeadLetter letter = awaitDeadLetter(Topics.EVENTS, row.getValue());
            assertThat(letter.reason()).as("'%s'", row.getKey()).isEqualTo("name-invalid");
            assertThat(letter.name()).isEqualTo(row.getKey());
            assertThat(letter.errorMessage()).isNotBlank();
        }
        topics.forEach(
                (row, topic) -> assertThat(awaitDelivery(topic, row).value()).isNotNull());
    }

    @Test
    void payloadsArriveUnchanged() throws SQLException {
        List<@Nullable String> payloads = new ArrayList<>();
        payloads.add(null);
        payloads.addAll(List.of(
                "null",
                "{}",
                "[]",
                "\"\"",
                "{\"a\":null}",
                "12345678901234567890",
                "1e400",
                "{\"k\":1,\"k\" :2}",
                "\"😀 \\ud800 \\u0000\"",
                "[".repeat(1000) + "]".repeat(1000)));
        Map<UUID, @Nullable String> written = new LinkedHashMap<>();
        for (String payload : payloads) {
            written.put(insertEvent("kind.of-payload", "k", payload), payload);
        }
        written.forEach((row, payload) -> {
            ConsumerRecord<byte[], byte[]> record = awaitDelivery(pipeline.destination("kind"), row);
            assertThat(TopicReader.text(record.value())).isEqualTo(payload);
            assertThat(TopicReader.headers(record)).doesNotContainKey("tailrace-payload");
        });
    }

    @Test
    void oversizedRowsCanBeReplayedAfterLimitIsRaised() throws Exception {
        String large = "{ \"pad\" : \"" + "x".repeat(200_000) + "\"}";
        awaitDelivery(pipeline.destination("big"), insertEvent("big.small", "k", "{}"));
        UUID event = insertEvent("big.event", "k", large);
        UUID after = insertEvent("big.after", "k", "{}");
        UUID command = insertCommand("k", "{\"n\":7" + " ".repeat(200_000) + "}");
        DeadLetter letter = awaitDeadLetter(Topics.EVENTS, event);
        assertThat(letter.reason()).isEqualTo("too-large");
        assertThat(letter.payload()).isEqualTo(PayloadForm.OMITTED);
        assertThat(awaitDeadLetter(Topics.COMMANDS, command).reason()).isEqualTo("too-large");

        // A command needs no higher limit, because the executor reads the payload from the table.
        try (ChildJvm replay = pipeline.cli("dlq", "replay", "--of", "commands", "--id", command.toString())) {
            assertThat(replay.awaitExit(TIMEOUT)).as("%s", replay.output()).isZero();
        }
        await("the command has run")
                .atMost(TIMEOUT)
                .until(() -> app.effectsOf("k").equals(List.of(7)));

        try (ChildJvm early = pipeline.cli("dlq", "replay", "--of", "events", "--id", event.toString())) {
            assertThat(early.awaitExit(TIMEOUT)).isEqualTo(1);
            assertThat(early.output())
                    .anyMatch(line -> line.contains("still-too-large") && line.contains("topics.max-message-bytes"));
        }
        for (PipelineStage stage : PipelineStage.values()) {
            pipeline.stop(stage);
        }
        pipeline.configure(settings -> settings.with("topics.max-message-bytes", "1MiB"));
        startAfterApplyingAdvice(PipelineStage.ENGINE);
        startAfterApplyingAdvice(PipelineStage.ROUTER);
        pipeline.start(PipelineStage.EXECUTOR);

        assertThat(replayEvent(event)).isEqualTo(Replay.Outcome.REPLAYED);
        DeadLetter again = await("the destination still rejects the event")
                .atMost(TIMEOUT)
                .until(
                        () -> pipeline.deadLetters().find(Topics.EVENTS, event.toString()),
                        found -> found.filter(each -> each.replayCount() == 1).isPresent())
                .orElseThrow();
        assertThat(again.reason()).isEqualTo("too-large");
        assertThat(again.payload()).isEqualTo(PayloadForm.INLINE);
        assertThat(again.errorMessage()).contains(pipeline.destination("big") + " accepts at most 65536 bytes");
        setTopicConfig(pipeline.destination("big"), "max.message.bytes", Integer.toString(1 << 20));
        await("the router has noticed the new limit")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> {
                    int before = replayCount(event);
                    if (replayEvent(event) == Replay.Outcome.REPLAYED) {
                        await("the event is delivered or dead again")
                                .atMost(TIMEOUT)
                                .until(() -> !records(pipeline.destination("big"), event)
                                                .isEmpty()
                                        || replayCount(event) > before);
                    }
                    assertThat(records(pipeline.destination("big"), event)).isNotEmpty();
                });
        assertThat(records(pipeline.destination("big"), event)).singleElement().satisfies(record -> {
            assertThat(TopicReader.text(record.value())).isEqualTo(large);
            assertThat(TopicReader.header(record, "content-type")).isEqualTo("application/json");
        });
        assertThat(pipeline.deadLetters().find(Topics.EVENTS, event.toString())).isEmpty();
        awaitDelivery(pipeline.destination("big"), after);
        assertThat(app.effectsOf("k")).containsExactly(7);
    }

    @Test
    void cliWorksWithUnusualTableNames() {
        for (String verb : List.of("db check", "status", "commands count")) {
            pipeline.run(verb);
        }
    }

    /** Expects a refused start, applies the topic settings that the error suggests, and starts the part again. */
    private static void startAfterApplyingAdvice(PipelineStage stage) throws Exception {
        StartRefused refused = catchThrowableOfType(StartRefused.class, () -> pipeline.start(stage));
        assertThat(refused)
                .as("%s refuses to start while topic size limits are too low", stage)
                .isNotNull();
        Matcher advice = SUGGESTED_SETTING.matcher(String.valueOf(refused.getMessage()));
        while (advice.find()) {
            setTopicConfig(advice.group(1), advice.group(2), advice.group(3));
        }
        pipeline.stop(stage).start(stage);
    }

    private static void setTopicConfig(String topic, String setting, String value) throws Exception {
        try (Admin admin = stack.admin()) {
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, topic),
                            List.of(new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
    }

    /** Zero if the event has no dead letter. */
    private static int replayCount(UUID event) {
        return pipeline.deadLetters()
                .find(Topics.EVENTS, event.toString())
                .map(DeadLetter::replayCount)
                .orElse(0);
    }

    private static Replay.@Nullable Outcome replayEvent(UUID event) {
        return pipeline
                .deadLetters()
                .replay(
                        Topics.EVENTS,
                        DeadLetterFilter.ofRows(Set.of(event.toString())),
                        new Replay.OperatorRequest(UUID.randomUUID().toString(), "the test", false))
                .rows()
                .stream()
                .map(Replay.LetterResult::outcome)
                .findFirst()
                .orElse(null);
    }

    private static ConsumerRecord<byte[], byte[]> awaitDelivery(String topic, UUID row) {
        await(topic + " exists").atMost(TIMEOUT).until(() -> stack.topics().contains(topic));
        return await("row " + row + " in " + topic)
                .atMost(TIMEOUT)
                .until(() -> records(topic, row), records -> !records.isEmpty())
                .get(0);
    }

    private static List<ConsumerRecord<byte[], byte[]>> records(String topic, UUID row) {
        return stack.reader().read(topic).stream()
                .filter(record -> row.toString().equals(TopicReader.header(record, "ce_id")))
                .toList();
    }

    private static DeadLetter awaitDeadLetter(String channel, UUID row) {
        return await("the dead letter of " + row)
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().find(channel, row.toString()), Optional::isPresent)
                .orElseThrow();
    }

    private static UUID insertEvent(String name, @Nullable String key, @Nullable String payload) throws SQLException {
        return insert(UNUSUAL_TABLES.qualified(UNUSUAL_TABLES.outbox()) + " (event_name,", name, key, payload);
    }

    private static UUID insertCommand(String key, String payload) throws SQLException {
        return insert(
                UNUSUAL_TABLES.qualified(UNUSUAL_TABLES.internalCommand()) + " (command_name,",
                EffectHandler.NAME,
                key,
                payload);
    }

    private static UUID insert(String into, String name, @Nullable String key, @Nullable String payload)
            throws SQLException {
        return app.inTransaction(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(
                    "INSERT INTO " + into + " ordering_key, payload) VALUES (?, ?, ?::json) RETURNING id")) {
                statement.setString(1, name);
                statement.setString(2, key);
                statement.setString(3, payload);
                return id(statement);
            }
        });
    }

    private static UUID id(PreparedStatement statement) throws SQLException {
        try (ResultSet rows = statement.executeQuery()) {
            rows.next();
            return rows.getObject(1, UUID.class);
        }
    }
}
