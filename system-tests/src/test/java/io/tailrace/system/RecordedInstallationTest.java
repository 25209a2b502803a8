package io.tailrace.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.operations.command.Commands;
import io.tailrace.operations.command.Pauses;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.operations.deadletter.Selection;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that this build finishes the rows stored by an earlier release, once each and in key order. The archive has
 * rows in every state. It was created by running {@link #record} on release 0.1.0 (commit e631bd6).
 */
@RealParts
class RecordedInstallationTest {

    /** System property with the file name of the archive to create. */
    private static final String RECORD = "installation.record";

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String MENDED = "mended";
    private static final String PAUSED = "shop.paused";
    private static final String MISSING = "shop.missing";
    /** Advisory lock that blocks the handler, so that the executor is killed during a run. */
    private static final int LOCK = 7;

    @TempDir
    Path directory;

    /** @param migrated false when the parts are upgraded before the schema */
    @ParameterizedTest
    @CsvSource({"installation-0.1.0.zip.gz, true", "installation-0.1.0.zip.gz, false"})
    void everyRowArrivesOnce(String recorded, boolean migrated, Stack stack) throws Exception {
        try (InputStream file =
                        Objects.requireNonNull(RecordedInstallationTest.class.getResourceAsStream("/" + recorded));
                Installation installation = Installation.open(file, stack, directory)) {
            // One router task restores its state from the changelogs; the others use their local stores.
            Pipeline.delete(directory.resolve("state/shop.router/0_1"));
            App app = App.attach(stack);
            movePosition(app, installation.bootstrapServers());
            try (Pipeline pipeline = migrated
                    ? Pipeline.on(stack, installation.settings())
                    : Pipeline.unmigrated(stack, installation.settings())) {
                pipeline.start(Stage.ROUTER, Stage.ENGINE);
                try (CommandExecutor executor = executor(pipeline, PAUSED, MISSING)) {
                    executor.start();
                    app.command("done", "{\"n\":3}");
                    app.event("shop.order", "event-done", 3);
                    mend(app, pipeline);
                    awaitAllDone(app);
                }
                assertOnceAndInOrder(app, installation.bootstrapServers(), pipeline.destination("shop"));
                assertThat(app.number("SELECT sum(attempts) FROM " + App.COMMANDS
                                + " WHERE ordering_key IN ('done', 'due', 'raw', 'later')"))
                        .as("attempts of commands that never fail")
                        .isZero();
            }
        }
    }

    /** Points the recorded position at the WAL of the test's database. All other fields stay as recorded. */
    private static void movePosition(App app, String bootstrapServers) throws Exception {
        var last = TopicReader.on(bootstrapServers).read(Installation.NAME + ".positions").stream()
                .reduce((before, after) -> after)
                .orElseThrow();
        ObjectNode position = (ObjectNode) new ObjectMapper().readTree(last.value());
        position.put("systemId", app.text("SELECT system_identifier FROM pg_control_system()"))
                .put("publicationId", app.text("SELECT oid FROM pg_publication"))
                .put("lsnCommit", app.text("SELECT pg_current_wal_flush_lsn()"))
                .put("txId", 0)
                .put("lsn", "0/0")
                .put("index", 0);
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", bootstrapServers),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(
                            last.topic(), last.key(), position.toString().getBytes(StandardCharsets.UTF_8)))
                    .get();
        }
    }

    /** Performs the operator actions that let all waiting and dead rows finish. */
    private static void mend(App app, Pipeline pipeline) throws Exception {
        app.switchOn(MENDED);
        assertThat(new Pauses(pipeline.config().source()).resume(PAUSED)).isTrue();
        UUID later = UUID.fromString(app.text("SELECT id FROM " + App.COMMANDS + " WHERE ordering_key = 'later'"));
        assertThat(new Commands(pipeline.config().source()).runNow(later)).isEqualTo(Commands.Answer.OK);
        for (String x : List.of(Topics.COMMANDS, BillingHandler.BILLING)) {
            assertThat(pipeline.deadLetters()
                            .replay(
                                    x,
                                    Selection.ALL,
                                    new Replay.Order(UUID.randomUUID().toString(), "tester", false))
                            .count(Replay.Outcome.REPLAYED))
                    .as("dead letters of %s", x)
                    .isEqualTo(1);
        }
    }

    static void awaitAllDone(App app) {
        await("commands and deliveries done")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> {
                    assertThat(app.text("SELECT string_agg(command_name || ' ' || ordering_key, ', ') FROM "
                                    + App.COMMANDS + " WHERE status <> 'COMPLETED'"))
                            .isEqualTo("null");
                    assertThat(app.number("SELECT count(*) FROM tailrace.delivery WHERE status = 'COMPLETED'"))
                            .isEqualTo(app.number(
                                    "SELECT count(*) FROM " + App.EVENTS + " WHERE event_name = 'shop.order'"));
                });
    }

    static void assertOnceAndInOrder(App app, String bootstrapServers, String destination) throws Exception {
        String rows = "(SELECT id FROM " + App.COMMANDS + " UNION ALL SELECT id FROM " + App.EVENTS
                + " WHERE event_name = 'shop.order')";
        assertThat(app.effects())
                .extracting(App.Effect::commandId)
                .doesNotHaveDuplicates()
                .hasSize((int) app.number("SELECT count(*) FROM " + rows + " row"));
        for (String key :
                app.text("SELECT string_agg(DISTINCT key, ' ') FROM app.effect").split(" ", -1)) {
            assertThat(app.effectsOf(key)).as(key).isSorted();
        }
        assertThat(TopicReader.on(bootstrapServers).read(destination))
                .extracting(record -> TopicReader.header(record, "ce_id"))
                .doesNotHaveDuplicates()
                .hasSize((int) app.number("SELECT count(*) FROM " + App.EVENTS + " WHERE event_name = 'shop.order'"));
    }

    /** Records the archive for the current build. */
    @Test
    @EnabledIfSystemProperty(named = RECORD, matches = ".+")
    void record(Stack stack) throws Exception {
        App app = App.on(stack);
        try (Installation installation = Installation.make(stack, directory.resolve("data"));
                Pipeline pipeline = Pipeline.on(stack, installation.settings())) {
            pipeline.start(Stage.ROUTER, Stage.ENGINE);
            try (CommandExecutor executor = executor(pipeline, PAUSED)) {
                new Pauses(pipeline.config().source()).pause(PAUSED, "tester", "stocktaking");
                executor.start();
                waitInEveryWay(app);
            }
            killWithinARun(stack, app, pipeline, BillingHandler.provided(directory.resolve("classes")));
            // A due command that no executor has read.
            app.command("due", "{\"n\":1}");
            awaitRecords(installation, "commands", "due");
            pipeline.stop(Stage.ROUTER);
            // Rows that are captured but not routed.
            app.command("raw", "{\"n\":1}");
            app.event("shop.order", "event-raw", 1);
            awaitRecords(installation, "raw.commands", "raw");
            awaitRecords(installation, "raw.events", "event-raw");
            pipeline.stop(Stage.ENGINE);
            installation.save(pipeline.config(), Path.of("src/test/resources", System.getProperty(RECORD)));
        }
    }

    private static void waitInEveryWay(App app) throws Exception {
        for (int n = 1; n <= 2; n++) {
            app.command("done", "{\"n\":" + n + "}");
            app.event("shop.order", "event-done", n);
            // The first command fails and blocks the second.
            app.command("waits", "{\"n\":" + n + ",\"unless\":\"" + MENDED + "\"}");
            app.command("stops", "{\"n\":" + n + ",\"rejectUnless\":\"" + MENDED + "\"}");
            for (String held : List.of(PAUSED, MISSING)) {
                String payload = "{\"n\":" + n + "}";
                app.transact(connection -> App.command(connection, held, held, payload));
            }
            for (String way : List.of("needs", "unless")) {
                String payload = "{\"n\":" + n + ",\"" + way + "\":\"" + MENDED + "\"}";
                app.transact(connection -> {
                    try (Statement insert = connection.createStatement()) {
                        return insert.execute("INSERT INTO " + App.EVENTS
                                + " (event_name, ordering_key, payload) VALUES ('shop.order', 'event-" + way + "', '"
                                + payload
                                + "')");
                    }
                });
            }
        }
        app.transact(connection -> {
            try (Statement insert = connection.createStatement()) {
                return insert.execute(
                        "INSERT INTO " + App.COMMANDS
                                + " (command_name, ordering_key, payload, run_at) VALUES ('shop.work', 'later', '{\"n\":1}', '2999-01-01')");
            }
        });
        app.event("nowhere.to-go", null, 1);
        await("rows in every state").atMost(PATIENCE).untilAsserted(() -> {
            assertThat(app.effects()).hasSize(4);
            assertThat(app.text(
                            "SELECT string_agg(ordering_key || ' ' || status || ' ' || coalesce(hold, ''), ', ' ORDER BY ordering_key)"
                                    + " FROM " + App.COMMANDS + " WHERE turn > 0 AND status <> 'COMPLETED'"))
                    .contains(
                            "shop.missing PENDING shop.missing",
                            "shop.paused PENDING shop.paused",
                            "stops DEAD",
                            "waits PENDING");
            assertThat(app.text("SELECT string_agg(ordering_key || ' ' || status, ', ') FROM tailrace.delivery"))
                    .contains("event-needs PENDING", "event-unless DEAD");
        });
    }

    private static void killWithinARun(Stack stack, App app, Pipeline pipeline, Path handlers) throws Exception {
        try (Connection holder = stack.connect();
                Statement lock = holder.createStatement()) {
            lock.execute("SELECT pg_advisory_lock(" + LOCK + ")");
            Child executor = pipeline.startChild(Stage.EXECUTOR, handlers);
            executor.awaitReady();
            app.command("runs", "{\"n\":1,\"lock\":" + LOCK + "}");
            await("the handler is running")
                    .atMost(PATIENCE)
                    .until(() -> app.number("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                            > 0);
            executor.kill();
        }
    }

    private static void awaitRecords(Installation installation, String topic, String key) {
        TopicReader.on(installation.bootstrapServers())
                .await(
                        "a record of " + key,
                        records -> records.stream().anyMatch(record -> key.equals(TopicReader.text(record.key()))),
                        PATIENCE,
                        Installation.NAME + "." + topic);
    }

    private static CommandExecutor executor(Pipeline pipeline, String... others) {
        Handlers handlers = Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .add(new Others(Set.of(others)))
                .build();
        return new CommandExecutor(pipeline.config(), handlers, new SimpleMeterRegistry(), Clock.systemUTC());
    }

    /** Runs {@link EffectHandler} under other command names. */
    record Others(Set<String> names) implements CommandHandler {
        @Override
        public Result handle(CommandContext command) throws Exception {
            return new EffectHandler().handle(command);
        }
    }
}
