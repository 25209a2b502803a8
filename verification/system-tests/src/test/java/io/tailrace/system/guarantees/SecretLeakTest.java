package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests that a configured secret does not leak into tables, logs, CLI output, metrics, audit records or dead letters.
 * Only unfinished rows and the topics that carry payloads may contain it. The test searches all other tables and
 * topics.
 */
@RealParts
@Tag("ci")
class SecretLeakTest {

    private static final String SECRET = "4711-0042-secret";

    /** The secret with a JSON escape, which a plain text replacement would miss. */
    private static final String ESCAPED_SECRET = "4711-0042\\u002dsecret";

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @SuppressWarnings("NullAway.Init") // set in start()
    private Stack stack;

    @SuppressWarnings("NullAway.Init") // set in start()
    private TestApplication app;

    @SuppressWarnings("NullAway.Init") // set in start()
    private TestPipeline pipeline;

    private final Map<PipelineStage, ChildPart> parts = new HashMap<>();
    private final List<String> outputs = new ArrayList<>();

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("shop.*")
                        .secret("events", "*", "customer.card", "headers.api-key")
                        .secret("commands", "shop.work", "card", "rejectUnless", "unless")
                        .with("router.retry.base", "50ms")
                        .with("router.retry.cap", "50ms")
                        .with("router.retry.max-attempts", "1")
                        .with("executor.retry.base", "50ms")
                        .with("executor.retry.cap", "50ms")
                        .with("executor.retry.max-attempts", "2"));
        for (PipelineStage stage : PipelineStage.values()) {
            parts.put(stage, pipeline.startChild(stage));
        }
        for (ChildPart part : parts.values()) {
            part.awaitReady();
        }
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    void secretAppearsOnlyInUnfinishedRowsAndPayloadTopics() throws SQLException {
        UUID delivered = insertEvent("shop.thing");
        UUID dead = insertEvent("void.thing");
        UUID discarded = insertEvent("void.other");
        UUID expired = insertEvent("void.old");
        UUID run = app.insertCommand("k", "{\"n\":1,\"card\":\"" + ESCAPED_SECRET + "\"}");
        UUID rejected = app.insertCommand("r", "{\"n\":1,\"rejectUnless\":\"" + ESCAPED_SECRET + "\"}");
        // A dead letter that stops a key never expires, so these have no key, like the events.
        UUID purged = app.insertCommand(null, "{\"n\":1,\"rejectUnless\":\"" + ESCAPED_SECRET + "\"}");
        UUID cancelled = scheduleAndCancelCommand();
        UUID failing = app.insertCommand(null, "{\"n\":1,\"unless\":\"" + ESCAPED_SECRET + "\"}");

        assertDelivered(delivered);
        for (UUID letter : List.of(dead, discarded, expired)) {
            awaitDeadLetter(Topics.EVENTS, letter);
        }
        for (UUID letter : List.of(rejected, purged, failing)) {
            awaitDeadLetter(Topics.COMMANDS, letter);
            assertThat(app.commandColumn(letter, "last_error")).contains("switch [redacted] is off");
        }
        await("scrubbed")
                .atMost(TIMEOUT)
                .until(() -> rowsWithSecret().equals(Set.of(dead, discarded, expired, rejected, purged, failing)));
        assertThat(app.commandColumn(run, "payload::text")).isEqualTo("{\"n\":1,\"card\":null}");
        assertThat(app.commandColumn(cancelled, "payload::text"))
                .as("a cancelled command is scrubbed before its run_at")
                .isEqualTo("{\"n\":1,\"card\":null}");
        runCli("dlq", "show", dead.toString(), "--payload");
        runCli("dlq", "show", rejected.toString(), "--payload", "-o", "json");
        runCli("commands", "show", failing.toString(), "--payload");
        assertNoLeak();

        runCli("dlq", "discard", discarded.toString());
        stack.execute("UPDATE tailrace.internal_command SET status = 'CANCELLED' WHERE id = '" + rejected + "'");
        runCli("dlq", "discard", rejected.toString());
        await("scrubbed").atMost(TIMEOUT).until(() -> rowsWithSecret().equals(Set.of(dead, expired, purged, failing)));

        pipeline.rewriteConfigFile(settings -> settings.route("void.*"));
        Objects.requireNonNull(parts.get(PipelineStage.ROUTER)).awaitLine(1, "Routes changed: rules=2");
        runCli("dlq", "replay", "--id", dead.toString());
        assertDelivered(dead);
        await("scrubbed").atMost(TIMEOUT).until(() -> rowsWithSecret().equals(Set.of(expired, purged, failing)));
        assertNoLeak();
        assertPurgeAndExpiryRemoveSecret(purged, expired, failing);
    }

    /** Purges one row and expires the dead letters of the other two. */
    private void assertPurgeAndExpiryRemoveSecret(UUID purged, UUID expired, UUID failing) throws SQLException {
        // A direct update, so that no control message triggers the scrubbing.
        stack.execute(
                "UPDATE tailrace.internal_command SET status = 'CANCELLED', completed_at = now() - interval '2 hours',"
                        + " run_at = now() - interval '2 hours' WHERE id = '" + purged + "'");
        runCli("commands", "purge", "--older-than", "1h");
        assertThat(rowsWithSecret()).isEqualTo(Set.of(expired, failing));

        expireAllDeadLetters();
        for (UUID letter : List.of(expired, failing)) {
            String channel = letter.equals(failing) ? Topics.COMMANDS : Topics.EVENTS;
            assertThat(pipeline.deadLetters().find(channel, letter.toString())).isEmpty();
        }
        await("scrubbed").atMost(TIMEOUT).until(() -> rowsWithSecret().isEmpty());
        assertNoLeak();
    }

    /** Runs upkeep with a minimal retention, then restarts the executor. */
    private void expireAllDeadLetters() {
        ChildPart executor = Objects.requireNonNull(parts.get(PipelineStage.EXECUTOR));
        outputs.add(executor.console());
        executor.kill();
        Logger log = (Logger) LoggerFactory.getLogger(Upkeep.class.getPackageName());
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        Duration never = Duration.ofDays(1);
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Upkeep upkeep = new Upkeep(
                pipeline.config().with(new RetentionConfig(Duration.ZERO, Duration.ofMillis(1), never)),
                new Rhythm(never, Duration.ofSeconds(1), never, Duration.ZERO, Duration.ofSeconds(1)),
                meters,
                Clock.systemUTC())) {
            upkeep.start();
            await("the dead letters have expired")
                    .atMost(TIMEOUT)
                    .until(() -> List.of(Topics.EVENTS, Topics.COMMANDS).stream()
                            .allMatch(channel -> meters.get("tailrace.upkeep.expired.letters")
                                            .tag("x", channel)
                                            .counter()
                                            .count()
                                    > 0));
        } finally {
            log.detachAppender(lines);
        }
        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.contains("were deleted"));
        lines.list.forEach(line -> outputs.add(line.getFormattedMessage() + line.getThrowableProxy()));
        ChildPart next = pipeline.startChild(PipelineStage.EXECUTOR);
        parts.put(PipelineStage.EXECUTOR, next);
        next.awaitReady();
    }

    private UUID scheduleAndCancelCommand() throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute(
                "INSERT INTO tailrace.internal_command (id, command_name, payload, run_at) VALUES ('" + id
                        + "', 'shop.work', '{\"n\":1,\"card\":\"" + SECRET + "\"}', now() + interval '1 year')",
                "SELECT tailrace.cancel_command('" + id + "')");
        return id;
    }

    private UUID insertEvent(String name) throws SQLException {
        return app.inTransaction(connection -> {
            try (PreparedStatement insert = connection.prepareStatement(
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload, headers) VALUES (?, NULL, ?::json, ?::json)"
                            + " RETURNING id")) {
                insert.setString(1, name);
                insert.setString(2, payload("\"" + ESCAPED_SECRET + "\""));
                insert.setString(3, "{\"api-key\":\"" + SECRET + "\",\"region\":\"eu\"}");
                try (ResultSet row = insert.executeQuery()) {
                    row.next();
                    return row.getObject(1, UUID.class);
                }
            }
        });
    }

    private static String payload(String card) {
        return "{ \"total\" :1e2, \"customer\": {\"card\":" + card + "} }";
    }

    /** Asserts that the event is complete at its destination and redacted in the audit feed. */
    private void assertDelivered(UUID id) {
        String consumerSpec = pipeline.topics().auditFeed();
        ConsumerRecord<byte[], byte[]> copy = stack
                .reader()
                .await("copy of " + id, read -> read.stream().anyMatch(each -> hasId(id, each)), TIMEOUT, consumerSpec)
                .stream()
                .filter(each -> hasId(id, each))
                .findFirst()
                .orElseThrow();
        String destination = Objects.requireNonNull(TopicReader.header(copy, "tailrace-destination"));
        ConsumerRecord<byte[], byte[]> routed = stack.reader().read(destination).stream()
                .filter(each -> hasId(id, each))
                .findFirst()
                .orElseThrow();
        assertThat(TopicReader.text(routed.value())).isEqualTo(payload("\"" + ESCAPED_SECRET + "\""));
        assertThat(TopicReader.header(routed, "api-key")).isEqualTo(SECRET);
        assertThat(TopicReader.text(copy.value())).isEqualTo(payload("null"));
        assertThat(TopicReader.headers(copy)).containsEntry("region", "eu").containsEntry("api-key", null);
    }

    private static boolean hasId(UUID id, ConsumerRecord<byte[], byte[]> record) {
        return id.toString().equals(TopicReader.header(record, "ce_id"));
    }

    private void awaitDeadLetter(String channel, UUID row) {
        DeadLetter letter = await("dead letter of " + row)
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().find(channel, row.toString()), Optional::isPresent)
                .orElseThrow();
        assertThat(letter.payload()).isEqualTo(PayloadForm.OMITTED);
    }

    /**
     * Runs a verb and keeps its output for the leak check. On a busy machine the verb may time out before it has
     * changed anything, and is then retried.
     */
    private void runCli(String... arguments) {
        await(String.join(" ", arguments)).atMost(TIMEOUT.multipliedBy(4)).until(() -> {
            try (ChildJvm verb = pipeline.cli(arguments)) {
                int exit = verb.awaitExit(TIMEOUT);
                String output = String.join("\n", verb.output());
                outputs.add(output);
                if (exit != 0 && output.contains("does not answer")) {
                    return false;
                }
                assertThat(exit).as(output).isZero();
                return true;
            }
        });
    }

    private Set<UUID> rowsWithSecret() throws SQLException {
        Set<UUID> rows = new HashSet<>();
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement()) {
            for (String table : List.of("tailrace.outbox", "tailrace.internal_command")) {
                try (ResultSet found = statement.executeQuery("SELECT id, t::text FROM " + table + " t")) {
                    while (found.next()) {
                        if (containsSecret(found.getString(2))) {
                            rows.add(found.getObject(1, UUID.class));
                        }
                    }
                }
            }
        }
        return rows;
    }

    private void assertNoLeak() throws SQLException {
        Topics topics = pipeline.topics();
        Set<String> payloadTopics = new HashSet<>(Set.of(
                topics.rawEvents(),
                topics.rawCommands(),
                topics.commands(),
                topics.retry(Topics.EVENTS),
                topics.retry(Topics.COMMANDS),
                topics.redelivery(Topics.COMMANDS),
                pipeline.destination("shop"),
                pipeline.destination("void")));
        List<String> others = stack.topics().stream()
                .filter(topic -> topic.startsWith(stack.namespace() + "."))
                .filter(topic -> !payloadTopics.contains(topic) && !topic.contains(".router-"))
                .toList();
        assertThat(others)
                .contains(
                        topics.auditFeed(),
                        topics.operations(),
                        topics.deadLetters(Topics.EVENTS),
                        topics.deadLetters(Topics.COMMANDS));
        for (ConsumerRecord<byte[], byte[]> record : stack.reader().read(others.toArray(String[]::new))) {
            assertThat(containsSecret(textOf(record)))
                    .as("%s: %s", record.topic(), TopicReader.headers(record))
                    .isFalse();
        }
        for (String table : otherTables()) {
            assertThat(containsSecret(table)).as(table).isFalse();
        }
        for (ChildPart part : parts.values()) {
            outputs.add(part.console());
            outputs.add(part.httpGet("/metrics"));
            outputs.add(part.httpGet("/health/ready"));
        }
        outputs.forEach(
                console -> assertThat(containsSecret(console)).as(console).isFalse());
    }

    /** Returns the contents of all tables except the outbox and the command table. */
    private List<String> otherTables() throws SQLException {
        List<String> contents = new ArrayList<>();
        try (Connection connection = stack.connect();
                Statement names = connection.createStatement();
                Statement rows = connection.createStatement();
                ResultSet table = names.executeQuery("SELECT schemaname, tablename FROM pg_tables"
                        + " WHERE schemaname NOT IN ('pg_catalog', 'information_schema')"
                        + " AND tablename NOT IN ('outbox', 'internal_command')")) {
            while (table.next()) {
                String name = "\"%s\".\"%s\"".formatted(table.getString(1), table.getString(2));
                try (ResultSet all = rows.executeQuery("SELECT string_agg(t::text, E'\\n') FROM " + name + " t")) {
                    all.next();
                    contents.add(name + "\n" + all.getString(1));
                }
            }
        }
        assertThat(contents).isNotEmpty();
        return contents;
    }

    private static String textOf(ConsumerRecord<byte[], byte[]> record) {
        return TopicReader.headers(record).entrySet().stream()
                .map(header -> header.getKey() + "=" + header.getValue())
                .collect(Collectors.joining(
                        "\n", TopicReader.text(record.key()) + "\n" + TopicReader.text(record.value()) + "\n", ""));
    }

    /** Matches the prefix that the plain and the escaped secret share. */
    private static boolean containsSecret(@Nullable String text) {
        return text != null && text.contains("4711-0042");
    }
}
