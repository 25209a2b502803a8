package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.client.Command;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.trace.RowTracer;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that the command which {@code status} prints frees a stopped key, for each reason of a dead letter. Each key has a
 * row 1 that dies, and the healthy rows 2 and 3 behind it.
 *
 * <p>Dead letters stop their keys by default. Only the waits are shortened, for retries and for a missing handler, and
 * there is no default route, so that an event can lack one.
 */
@RealParts
@Tag("ci")
class PrintedRemediesTest {

    private static final String EVENTS = "events";
    private static final String COMMANDS = "commands";
    private static final List<String> SUBSCRIPTIONS = List.of("archive", "billing", "stock");
    private static final List<String> TENANTS = List.of("north", "south");
    private static final String HEALTHY = "shop.order";
    private static final Pattern PRINTED = Pattern.compile("(?m)^ *\\$ tailrace (dlq (?:replay|discard) .*)$");

    /** @param fault {@code throw} or {@code reject}, which the handlers do until the key is mended */
    record Step(
            int n,
            @Nullable String fault,
            @Nullable String pad,
            @Nullable String card) {}

    /** @param channels those in which the key stops */
    private record Stop(String key, UUID id, boolean isCommand, List<String> channels) {}

    private static final Map<String, List<Integer>> HANDLED = new ConcurrentHashMap<>();
    private static final Set<String> MENDED = ConcurrentHashMap.newKeySet();

    private static Stack stack;
    private static TestPipeline pipeline;
    private static RowTracer tracer;
    private static Path directory;

    private final List<Stop> stops = new ArrayList<>();

    @BeforeAll
    static void start(Stack given, @TempDir Path temporary) throws Exception {
        stack = given;
        directory = temporary;
        Files.createDirectory(directory.resolve("contracts"));
        writeContract("string");
        pipeline = TestPipeline.migrated(stack, settings -> {
            SUBSCRIPTIONS.forEach(name -> settings.subscription(
                            name, "shop.*", "small.*", "late.*", "overflow.*", "timer.*", "mixed.*")
                    .with("subscriptions." + name + ".on-missing-handler", "dead"));
            return settings.with("topics.partitions", "1")
                    .with("contracts.directory", directory.resolve("contracts").toString())
                    .with("executor.on-missing-handler", "dead")
                    .retry("router", "10ms", "20ms")
                    .retry("executor", "10ms", "20ms")
                    .route("shop.*")
                    .route("small.*");
        });
        stack.execute("SELECT tailrace.declare_secret('event', 'shop.secret', 'card', false)");
        stack.createTopic("events.small", 1, Map.of("max.message.bytes", "10000"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        startExecutor();
        tracer = new RowTracer(pipeline.config(), pipeline.deadLetters());
    }

    @AfterAll
    static void stop() {
        pipeline.close();
    }

    /** A failed test must not leave its keys to the next one. */
    @AfterEach
    void discardTheRest() {
        stops.forEach(stop -> MENDED.add(stop.key()));
        if (!stoppedKeys().isEmpty()) {
            pipeline.run("dlq discard --since 1d");
            soon().until(() -> stoppedKeys().isEmpty());
        }
    }

    /** What an operator does before the printed command. */
    private interface Mend {
        void apply() throws Exception;
    }

    @ParameterizedTest
    @EnumSource
    void printedCommandFreesTheKeysOfEachReason(Reason reason) throws Exception {
        // The switch has no default, so a new reason does not compile without its case.
        Mend mend = switch (reason) {
            case MALFORMED -> invalid(reason, HEALTHY, "headers", "'{\"total\": [1]}'");
            case NAME_INVALID -> invalid(reason, "not a name", "headers", "NULL");
            case VERSION_MISMATCH -> {
                // A command has no column for its version.
                stopKeys(reason, List.of(EVENTS), HEALTHY + ".v2", step(1), "event_version", "3");
                yield () -> {};
            }
            case TOO_LARGE -> tooLarge();
            case NO_ROUTE -> {
                stopKeys(reason, List.of(EVENTS), "late.order", step(1));
                yield () -> {
                    pipeline.configure(settings -> settings.route("late.*"));
                    restartRouter();
                };
            }
            case CONTRACT_VIOLATED -> {
                stopKeys(reason, List.of(EVENTS), "shop.checked", step(1));
                yield () -> {
                    writeContract("integer");
                    restartRouter();
                };
            }
            case RETRIES_EXHAUSTED -> inHandlers(reason, HEALTHY, failing("throw"));
            case REJECTED -> inHandlers(reason, HEALTHY, failing("reject"));
            case PAYLOAD_UNREADABLE -> inHandlers(reason, HEALTHY, "{\"n\": \"one\"}");
            case HANDLER_MISSING -> {
                inHandlers(reason, "shop.new", step(1));
                yield () -> {
                    pipeline.stop(PipelineStage.EXECUTOR);
                    startExecutor("shop.new");
                };
            }
            case ROW_GONE -> rowGone();
            case ANSWER_REFUSED -> {
                stack.execute(
                        "ALTER TABLE tailrace.internal_command ADD CONSTRAINT no_answer CHECK (command_name <> 'shop.answer')");
                stopKeys(reason, List.of(COMMANDS), "shop.call", step(1));
                yield () -> {
                    // The replay repeats the call.
                    stops.forEach(stop -> HANDLED.remove(COMMANDS + "/" + stop.key()));
                    stack.execute("ALTER TABLE tailrace.internal_command DROP CONSTRAINT no_answer");
                };
            }
            // Only earlier releases and a bug in the router give these reasons.
            case LANE_OVERFLOW, TIMER_ERROR -> stored(reason);
        };
        awaitStopped(reason);

        mend.apply();
        followStatus(reason == Reason.PAYLOAD_UNREADABLE ? " --payload-file " + correctedFile() : "");

        for (Stop stop : stops) {
            awaitHandled(List.of(stop), reason.isInvalidRow() && !stop.isCommand() ? List.of(2, 3) : List.of(1, 2, 3));
        }
    }

    @Test
    void discardOfAnInvalidRowSparesTheOtherLettersOfItsChannel() throws Exception {
        Stop invalid = stop("mixed-invalid", "north", List.of(EVENTS), "not a name", step(1));
        Stop unrouted = stop("mixed-unrouted", "south", List.of(EVENTS), "mixed.order", step(1));
        awaitStopped();

        String status = status();
        assertThat(printed(status))
                .containsExactlyInAnyOrder(
                        "dlq discard --channel=events --reason=name-invalid " + invalid.id(),
                        "dlq replay --channel=events " + unrouted.id());
        assertThat(status.replaceAll("\\s+", " "))
                .contains("For name-invalid: The row is invalid", "For no-route: No route matches");

        pipeline.configure(settings -> settings.route("mixed.*"));
        restartRouter();
        followStatus("");
        awaitHandled(List.of(invalid), List.of(2, 3));
        awaitHandled(List.of(unrouted), List.of(1, 2, 3));
    }

    @Test
    void oneBadPayloadIsOneKeyAndIsCorrectedInTheNamedSubscriptions() throws Exception {
        Stop stop = stop("bad-payload", "north", SUBSCRIPTIONS, HEALTHY, "{\"n\": \"one\"}");
        awaitStopped();

        assertThat(status())
                .startsWith("CRITICAL: Key bad-payload is stopped")
                .contains("shop.order in archive", "shop.order in billing", "shop.order in stock", "--payload-file")
                .doesNotContain("io.tailrace.executor")
                .containsPattern("stopped keys +1\n");
        assertThat(pipeline.run("trace " + stop.id())).contains("--payload-file", "--channel=archive,billing,stock");

        String correct = "dlq replay %s --payload-file %s".formatted(stop.id(), correctedFile());
        pipeline.run(correct + " --channel stock");
        soon().untilAsserted(() -> assertThat(HANDLED.get("stock/bad-payload")).containsExactly(1, 2, 3));
        assertThat(pipeline.run(correct, 3)).contains("--channel=archive,billing");
        pipeline.run(correct + " --channel=archive,billing");
        awaitHandled(stops, List.of(1, 2, 3));
    }

    @Test
    void deduplicatedCommandRunsBeforeTheNextRequestOfItsKey() throws Exception {
        for (String tenant : TENANTS) {
            String key = "asked-again-" + tenant;
            stops.add(new Stop(key, schedule("sync", key, tenant, failing("reject")), true, List.of(COMMANDS)));
        }
        awaitStopped(0);
        for (String tenant : TENANTS) {
            schedule("sync", "asked-again-" + tenant, tenant, step(2));
            MENDED.add("asked-again-" + tenant);
        }
        awaitStopped(1);

        followStatus("");

        awaitHandled(stops, List.of(1, 2));
    }

    @Test
    void duplicateInAnotherKeyIsAnsweredWithACommandThatFreesTheKey() throws Exception {
        String key = "superseded";
        stops.add(new Stop(key, schedule("export", key, "north", failing("reject")), true, List.of(COMMANDS)));
        insert(true, key, "north", HEALTHY, step(2));
        awaitStopped(1);
        stack.execute("""
                SELECT tailrace.schedule_command('%s', 'export', 'replace', now() + interval '1 day', 'another-key',
                                                 tenant_id => 'north')""".formatted(HEALTHY));
        MENDED.add(key);

        String refusal = pipeline.runFailing(printed(status()).getFirst());
        Matcher advice = Pattern.compile("tailrace (dlq discard [\\w=, -]*?[0-9a-f-]{36})")
                .matcher(refusal);
        assertThat(refusal).contains("duplicate");
        assertThat(advice.find()).as(refusal).isTrue();
        pipeline.run(advice.group(1));

        awaitHandled(stops, List.of(2));
    }

    private Mend invalid(Reason reason, String name, String... column) throws SQLException {
        stopKeys(reason, List.of(EVENTS), name, step(1), column);
        stopKeys(reason, List.of(COMMANDS), name, step(1), column);
        return () -> {
            // The printed command must not lose a command that is still invalid, nor one that is corrected.
            String replay = printed(status()).stream()
                    .filter(command -> command.contains("--channel=commands"))
                    .findAny()
                    .orElseThrow();
            assertThat(pipeline.runFailing(replay)).contains("insert a corrected row");
            stack.execute(
                    "UPDATE tailrace.internal_command SET command_name = '%s', headers = NULL WHERE status = 'DEAD'"
                            .formatted(HEALTHY));
        };
    }

    private Mend inHandlers(Reason reason, String name, String payload) throws SQLException {
        stopKeys(reason, SUBSCRIPTIONS, name, payload);
        stopKeys(reason, List.of(COMMANDS), name, payload);
        return () -> stops.forEach(stop -> MENDED.add(stop.key()));
    }

    /** A command needs no mend, because its replay takes the payload from the table. */
    private Mend tooLarge() throws SQLException {
        String padded = "{\"n\": 1, \"pad\": \"%s\"}";
        stopKeys(Reason.TOO_LARGE, List.of(EVENTS), "small.order", padded.formatted("x".repeat(20_000)));
        stopKeys(Reason.TOO_LARGE, List.of(COMMANDS), HEALTHY, padded.formatted("x".repeat(1_200_000)));
        return () -> {
            try (Admin admin = stack.admin()) {
                var topic = new ConfigResource(ConfigResource.Type.TOPIC, pipeline.destination("small"));
                var limit = new AlterConfigOp(new ConfigEntry("max.message.bytes", "100000"), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(Map.of(topic, List.of(limit)))
                        .all()
                        .get();
            }
            restartRouter();
        };
    }

    /**
     * A dead letter omits a payload with a secret, so its replay needs the raw topic or the outbox. A command whose row is
     * gone stops no key, because only its row could do that.
     */
    private Mend rowGone() throws Exception {
        stopKeys(
                Reason.ROW_GONE, SUBSCRIPTIONS, "shop.secret", "{\"n\": 1, \"fault\": \"reject\", \"card\": \"4711\"}");
        awaitStopped();
        String raw = pipeline.topics().rawEvents();
        long last = stack.reader().read(raw).stream()
                .filter(record -> "shop.secret".equals(TopicReader.header(record, "ce_type")))
                .mapToLong(ConsumerRecord::offset)
                .max()
                .orElseThrow();
        try (Admin admin = stack.admin()) {
            admin.deleteRecords(Map.of(new TopicPartition(raw, 0), RecordsToDelete.beforeOffset(last + 1)))
                    .all()
                    .get();
        }
        for (Stop stop : stops) {
            MENDED.add(stop.key());
            UUID hidden = new UUID(0, stop.id().getLeastSignificantBits());
            stack.execute("UPDATE tailrace.outbox SET id = '%s' WHERE id = '%s'".formatted(hidden, stop.id()));
        }
        pipeline.run("dlq replay --name shop.secret");
        return () -> {
            for (Stop stop : stops) {
                stack.execute(
                        "UPDATE tailrace.outbox SET id = '%s' WHERE ordering_key = '%s' AND event_name = 'shop.secret'"
                                .formatted(stop.id(), stop.key()));
            }
        };
    }

    /** Lets rows die for another reason, and then replaces the reason wherever it is stored. */
    private Mend stored(Reason reason) throws Exception {
        String context = reason == Reason.LANE_OVERFLOW ? "overflow" : "timer";
        stopKeys(reason, List.of(EVENTS), context + ".order", step(1));
        Mend handlers = inHandlers(reason, HEALTHY, failing("reject"));
        awaitStopped();
        for (String table : List.of("internal_command", "delivery")) {
            stack.execute("UPDATE tailrace.%s SET reason = '%s' WHERE status = 'DEAD'".formatted(table, reason));
        }
        try (var producer =
                KafkaClients.producer(ClientSettings.producer(pipeline.config().kafka()))) {
            for (String channel : pipeline.config().channels()) {
                for (DeadLetter letter : pipeline.deadLetters().list(channel, DeadLetterFilter.ALL)) {
                    producer.send(new ProducerRecord<>(
                                    pipeline.topics().deadLetters(channel),
                                    letter.partition(),
                                    Bytes.utf8(letter.key()).array(),
                                    letter.value().array(),
                                    KafkaHeaders.toKafka(letter.headers().with(HeaderName.REASON, reason.text()))))
                            .get();
                }
            }
            String changelog = StoredRowPrefix.changelog(pipeline.config().namespace());
            for (var record : stack.reader().read(changelog)) {
                StoredRow row =
                        record.value() == null ? null : StoredRow.read(new ByteReader(Bytes.of(record.value())));
                if (row != null
                        && row.prefix().state() == io.tailrace.kafka.store.RowState.STOPPED
                        && row.record().text(HeaderName.CE_TYPE).equals(context + ".order")) {
                    Headers headers = row.record().headers().with(HeaderName.REASON, reason.text());
                    producer.send(new ProducerRecord<>(
                                    changelog,
                                    0,
                                    record.key(),
                                    with(row, row.record().with(headers))))
                            .get();
                }
            }
        }
        return () -> {
            handlers.apply();
            pipeline.configure(settings -> settings.route(context + ".*"));
            restartRouter();
        };
    }

    private static byte[] with(StoredRow row, RawRecord record) {
        return new StoredRow(row.prefix(), row.revision(), row.notBefore(), row.attempts(), 0, null, record, 0)
                .toBytes()
                .array();
    }

    /** Stops a key of each tenant. */
    private void stopKeys(Reason reason, List<String> channels, String name, String payload, String... column)
            throws SQLException {
        for (String tenant : TENANTS) {
            stop(String.join("-", reason.text(), channels.getFirst(), tenant), tenant, channels, name, payload, column);
        }
    }

    private Stop stop(String key, String tenant, List<String> channels, String name, String payload, String... column)
            throws SQLException {
        boolean isCommand = channels.contains(COMMANDS);
        Stop stop = new Stop(key, insert(isCommand, key, tenant, name, payload, column), isCommand, channels);
        insert(isCommand, key, tenant, HEALTHY, step(2));
        insert(isCommand, key, tenant, HEALTHY, step(3));
        stops.add(stop);
        return stop;
    }

    /** @param column none, or the name of a further column and its value in SQL */
    private static UUID insert(
            boolean isCommand, String key, String tenant, String name, String payload, String... column)
            throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute(
                "INSERT INTO tailrace.%s, id, ordering_key, tenant_id, payload%s) VALUES ('%s', '%s', '%s', '%s', '%s'%s)"
                        .formatted(
                                isCommand ? "internal_command (command_name" : "outbox (event_name",
                                column.length == 0 ? "" : ", " + column[0],
                                name,
                                id,
                                key,
                                tenant,
                                payload,
                                column.length == 0 ? "" : ", " + column[1]));
        return id;
    }

    private static UUID schedule(String dedupKey, String key, String tenant, String payload) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("""
                SELECT tailrace.schedule_command('%s', '%s', 'replace', ordering_key => '%s', tenant_id => '%s',
                                                 payload => '%s', id => '%s')""".formatted(HEALTHY, dedupKey, key, tenant, payload, id));
        return id;
    }

    /** Runs the printed commands until no key is stopped. Each must free a key. */
    private void followStatus(String addition) {
        while (!stoppedKeys().isEmpty()) {
            String status = status();
            assertThat(printed(status)).as(status).isNotEmpty();
            assertThat(status).contains(addition.isEmpty() ? "" : "--payload-file");
            for (String command : printed(status)) {
                List<String> ids = idsIn(pipeline.run(command + addition));
                assertThat(ids).as(command).isNotEmpty();
                soon().alias(command)
                        .until(() -> stoppedKeys().stream()
                                .noneMatch(key -> ids.contains(key.head().id())));
            }
        }
    }

    private List<String> idsIn(String output) {
        return stops.stream()
                .map(stop -> stop.id().toString())
                .filter(output::contains)
                .toList();
    }

    private static String status() {
        return pipeline.run("status");
    }

    private static List<String> printed(String status) {
        return PRINTED.matcher(status).results().map(found -> found.group(1)).toList();
    }

    private static List<WaitingKey> stoppedKeys() {
        List<WaitingKey> keys =
                new ArrayList<>(tracer.eventKeys(Optional.empty()).keys());
        keys.addAll(
                tracer.tableKeys(pipeline.config().source(), Optional.empty()).keys());
        keys.removeIf(key -> key.head().progress().state() != RowState.STOPPED);
        return keys;
    }

    private void awaitStopped(Reason reason) {
        soon().untilAsserted(() -> assertThat(stoppedKeys())
                .isNotEmpty()
                .allMatch(key -> key.head().progress().detail().equals(reason.text())));
        awaitStopped();
    }

    private void awaitStopped() {
        awaitStopped(2);
    }

    /** Waits until each key is stopped with that many rows behind it, and its dead letter can be read. */
    private void awaitStopped(int behind) {
        List<String> expected = stops.stream()
                .flatMap(stop -> stop.channels().stream().map(channel -> channel + "/" + stop.key() + "/" + behind))
                .toList();
        soon().untilAsserted(() -> assertThat(stoppedKeys())
                .map(key -> key.channel() + "/" + key.key().orElse("") + "/" + key.behind())
                .containsExactlyInAnyOrderElementsOf(expected));
        for (WaitingKey key : stoppedKeys()) {
            soon().until(() -> pipeline.deadLetters()
                    .find(key.channel(), key.head().id())
                    .filter(letter ->
                            letter.reason().equals(key.head().progress().detail()))
                    .isPresent());
        }
    }

    private static void awaitHandled(List<Stop> keys, List<Integer> numbers) {
        for (Stop stop : keys) {
            for (String channel : stop.isCommand() ? List.of(COMMANDS) : SUBSCRIPTIONS) {
                String lane = channel + "/" + stop.key();
                soon().untilAsserted(
                                () -> assertThat(HANDLED.get(lane)).as(lane).isEqualTo(numbers));
            }
        }
    }

    private static ConditionFactory soon() {
        return await().atMost(Duration.ofSeconds(90)).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(250));
    }

    private static void startExecutor(String... moreNames) {
        List<String> names = new ArrayList<>(List.of(
                HEALTHY,
                "shop.checked",
                "shop.secret",
                "small.order",
                "late.order",
                "overflow.order",
                "timer.order",
                "mixed.order"));
        names.addAll(List.of(moreNames));
        Handlers.Builder handlers = Handlers.builder();
        handlers.add(ExternalHandler.of("shop.call", Step.class, (step, run) -> {
            run.schedule(Command.of("shop.answer"), Instant.MAX);
            return handle(COMMANDS, run.orderingKey(), step);
        }));
        for (String name : names) {
            handlers.add(CommandHandler.of(name, Step.class, (step, run) -> handle(COMMANDS, run.orderingKey(), step)));
            SUBSCRIPTIONS.forEach(channel -> handlers.add(EventHandler.of(
                    channel, name, Step.class, (step, run) -> handle(channel, run.orderingKey(), step))));
        }
        pipeline.launch(PipelineStage.EXECUTOR, pipeline.newExecutor(handlers.build()));
        soon().until(() -> pipeline.health(PipelineStage.EXECUTOR).isReady());
    }

    private static Result handle(String channel, Optional<String> key, Step step) {
        if (step.fault() != null && !MENDED.contains(key.orElseThrow())) {
            if (step.fault().equals("throw")) {
                throw new IllegalStateException("the handler has a bug");
            }
            return Result.rejected("the period is closed");
        }
        HANDLED.computeIfAbsent(channel + "/" + key.orElseThrow(), _ -> new CopyOnWriteArrayList<>())
                .add(step.n());
        return Result.success();
    }

    private static void restartRouter() {
        pipeline.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);
    }

    private static void writeContract(String type) throws IOException {
        Files.writeString(
                directory.resolve("contracts/shop.checked.v1.schema.json"),
                "{\"type\": \"object\", \"properties\": {\"n\": {\"type\": \"%s\"}}}".formatted(type));
    }

    private static Path correctedFile() throws IOException {
        return Files.writeString(directory.resolve("corrected.json"), step(1));
    }

    private static String step(int n) {
        return "{\"n\": " + n + "}";
    }

    private static String failing(String fault) {
        return "{\"n\": 1, \"fault\": \"" + fault + "\"}";
    }
}
