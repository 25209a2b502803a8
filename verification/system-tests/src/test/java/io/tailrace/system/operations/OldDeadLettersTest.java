package io.tailrace.system.operations;

import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that dead letters, and the rows that wait behind them, come through whole a year later. */
@RealParts
@Tag("ci")
@SuppressWarnings("NullAway.Init") // by start()
class OldDeadLettersTest {

    private static final String BILLING = "billing";
    private static final String CHARGE = "billing.charge";
    private static final String SECRET = "4711-secret";
    private static final Duration YEAR = Duration.ofDays(366);

    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<String> commands = new CopyOnWriteArrayList<>();
    private final AtomicBoolean snoozesOnce = new AtomicBoolean();
    private volatile boolean isFixed;
    private VerifiedPipeline shop;
    private @Nullable CommandExecutor executor;

    private final class Billing implements EventHandler {
        @Override
        public String subscription() {
            return BILLING;
        }

        @Override
        public Result handle(EventContext event) {
            if (snoozesOnce.getAndSet(false)) {
                return Result.snooze(Instant.now().plusSeconds(2));
            }
            return run(events, event.payload().map(Bytes::utf8).orElse("none"), event.headers());
        }
    }

    private final class Charge implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of(CHARGE);
        }

        @Override
        public Result handle(CommandContext command) {
            return run(commands, command.payload().orElseThrow().utf8(), command.headers());
        }
    }

    private Result run(List<String> handled, String payload, Map<String, String> headers) {
        if (!isFixed) {
            return Result.rejected("a bug");
        }
        handled.add(payload + " " + headers.get("token"));
        return Result.success();
    }

    @BeforeEach
    void start(Stack stack) throws SQLException {
        shop = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .secret("events", "*", "card", "pin", "headers.token")
                        .secret("commands", "*", "card", "pin", "headers.token"));
        shop.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        startExecutor();
    }

    @AfterEach
    void stop() {
        stopExecutor();
        shop.close();
    }

    @Test
    void yearOldLettersOfAllChannelsAreReplayedWholeFromTheirRows() throws Exception {
        insertEvent("void.thing", null, 1, false);
        insertEvent(SOLD, null, 2, false);
        insertEvent(SOLD, null, 3, true);
        insertCommand(null, 4);
        String large = "[" + " ".repeat(1_500_000) + "]";
        shop.stack.execute("INSERT INTO tailrace.internal_command (command_name, payload) VALUES ('%s', '%s')"
                .formatted(CHARGE, large));
        awaitLetters(1, 2, 2);
        stopExecutor();

        passAYear();

        assertThat(letterCounts()).containsExactly(1, 2, 2);
        shop.parts.stop(PipelineStage.ROUTER);
        shop.parts.run("dlq replay --all --channel events");
        shop.parts.run("dlq replay --all --channel billing");
        // Until a router reads the replays, their events have no dead letters.
        runUpkeep(shop.parts.config());
        shop.parts.start(PipelineStage.ROUTER);
        startExecutor();
        awaitLetters(1, 2, 2);
        assertThat(shop.stack.reader().read(shop.parts.topics().deadLetters(BILLING)))
                .noneMatch(letter -> (TopicReader.headers(letter) + " "
                                + (letter.value() == null ? "" : TopicReader.text(letter.value())))
                        .contains(SECRET));

        isFixed = true;
        shop.parts.stop(PipelineStage.ROUTER).configure(settings -> settings.route("void.*"));
        shop.parts.start(PipelineStage.ROUTER);
        replayAll();

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(events).containsExactlyInAnyOrder(whole(2), whole(3));
            assertThat(commands).containsExactlyInAnyOrder(whole(4), large + " null");
        });
        assertThat(shop.awaitRecords(shop.parts.destination("void"), 1))
                .extracting(record -> TopicReader.text(record.value()) + " " + TopicReader.header(record, "token"))
                .containsExactly(whole(1));
    }

    @Test
    void rowsThatWaitedAYearBehindStoppedKeysComeThroughWhole() throws Exception {
        limitSalesTo(4_000);
        insertEvent(SOLD, "in-billing", 1, false);
        insertEvent(SOLD, "in-billing", 2, false);
        shop.stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key, payload)"
                + " VALUES ('%s', 'in-router', ('{' || repeat(' ', 9000) || '}')::json)".formatted(SOLD));
        insertEvent(SOLD, "in-router", 3, false);
        insertCommand("k", 4);
        insertCommand("k", 5);
        awaitLetters(1, 1, 1);
        await().atMost(TIMEOUT).until(() -> shop.app.queryLong("SELECT count(*) FROM tailrace.delivery") == 2);
        stopExecutor();

        passAYear();

        assertThat(shop.app.queryLong("SELECT count(*) FROM tailrace.outbox")).isEqualTo(4);
        shop.parts.run("dlq discard --channel events --key in-router --why unwanted");
        shop.awaitRecords(shop.sales, 1);
        // The event has left the router, and the subscription has yet to read it.
        runUpkeep(shop.parts.config());
        startExecutor();
        awaitLetters(0, 2, 1);

        isFixed = true;
        replayAll();

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(events)
                    .containsExactlyInAnyOrder(whole(1), whole(2), whole(3))
                    .containsSubsequence(whole(1), whole(2));
            assertThat(commands).containsExactly(whole(4), whole(5));
        });
    }

    @Test
    void verifyAndTraceTellAnExpiredLetterFromADiscardedOne() throws Exception {
        List<UUID> expired = List.of(
                insertEvent("void.thing", null, 1, false), insertEvent(SOLD, null, 2, false), insertCommand(null, 3));
        UUID discarded = insertEvent("void.thing", null, 4, false);
        awaitLetters(2, 1, 1);
        stopExecutor();
        shop.parts.run("dlq discard " + discarded);

        runUpkeep(shop.parts.config(settings -> settings.with("retention.dead", "30d")));

        awaitLetters(0, 0, 0);
        assertThat(shop.parts.run("verify --since 1h").replaceAll("[ \t]+", " "))
                .containsIgnoringCase("delivered waiting dead discarded expired missing")
                .contains("events 1 0 0 1 1 0", "commands 0 0 0 0 1 0", "billing 0 0 0 0 1 0");
        assertThat(shop.parts.run("trace " + discarded)).doesNotContain("expired");
        assertTracedAsExpired(expired);

        passAYear();

        assertTracedAsExpired(expired);
    }

    @Test
    void unreadEventKeepsItsRowAfterTheSubscriptionsOffsetsHaveExpired() throws Exception {
        stopExecutor();
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> AdminCalls.await(shop.admin
                        .deleteConsumerGroups(List.of(shop.executorGroup(BILLING)))
                        .all()));
        insertEvent(SOLD, null, 1, false);
        shop.awaitRecords(shop.sales, 1);

        passAYear();

        assertThat(shop.app.queryLong("SELECT count(*) FROM tailrace.outbox")).isOne();
    }

    /** An open transaction holds up the read of the backlog until Kafka aborts it. */
    @Test
    void unreadEventKeepsItsRowIfTheBacklogOfAStoppedExecutorIsSlowToRead() throws Exception {
        stopExecutor();
        Map<String, Object> settings =
                ClientSettings.producer(shop.parts.config().kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, shop.stack.namespace() + ".slow");
        settings.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, 45_000);
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            AdminCalls.await(producer.send(new ProducerRecord<>(shop.sales, new byte[0])));
            insertEvent(SOLD, null, 1, false);
            shop.awaitRecords(shop.parts.topics().auditFeed(), 1);

            passAYear();
        }

        assertThat(shop.app.queryLong("SELECT count(*) FROM tailrace.outbox")).isOne();
    }

    @Test
    void replayWithoutPayloadKeepsItsSecretHeaderInLaterRuns() throws Exception {
        shop.stack.execute("INSERT INTO tailrace.outbox (event_name, headers) VALUES ('%s', '{\"token\": \"%s\"}')"
                .formatted(SOLD, SECRET));
        awaitLetters(0, 1, 0);
        isFixed = true;
        snoozesOnce.set(true);

        replayAll();

        await().atMost(TIMEOUT).until(() -> !events.isEmpty());
        assertThat(events).containsExactly("none " + SECRET);
    }

    private void assertTracedAsExpired(List<UUID> ids) {
        for (UUID id : ids) {
            assertThat(shop.parts.run("trace " + id))
                    .contains("dead letter has expired")
                    .doesNotContain("discarded");
        }
    }

    /** Ages the rows, empties the topics that have a retention time, and lets upkeep delete what it may. */
    private void passAYear() throws SQLException {
        shop.stack.execute("UPDATE tailrace.outbox SET occurred_at = occurred_at - interval '366 days'", """
                UPDATE tailrace.delivery
                SET failed_at = failed_at - interval '366 days', completed_at = completed_at - interval '366 days'""", """
                UPDATE tailrace.internal_command
                SET failed_at = failed_at - interval '366 days', completed_at = completed_at - interval '366 days'""");
        runUpkeep(shop.parts.config());
        Topics topics = shop.parts.topics();
        List.of(topics.rawEvents(), topics.rawCommands(), topics.commands(), topics.auditFeed(), shop.sales)
                .forEach(shop::deleteRecords);
    }

    /** Runs one pass, a year from now. */
    private void runUpkeep(TailraceConfig config) throws SQLException {
        Duration never = Duration.ofDays(1);
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Upkeep upkeep = new Upkeep(
                config,
                new Rhythm(never, never, never, Duration.ZERO, never),
                meters,
                Clock.offset(Clock.systemUTC(), YEAR))) {
            upkeep.start();
            await().atMost(TIMEOUT)
                    .until(() -> meters.find("tailrace.upkeep.pass").tag("task", "retention").timers().stream()
                                    .mapToLong(Timer::count)
                                    .sum()
                            > 0);
            assertThat(meters.get("tailrace.upkeep.purge.blocked").gauge().value())
                    .isZero();
        }
    }

    /** One secret has a value, and the application has left the other null. */
    private static String payload(int n) {
        return "{\"n\": %d, \"card\": \"%s\", \"pin\": null}".formatted(n, SECRET);
    }

    private static String whole(int n) {
        return payload(n) + " " + SECRET;
    }

    private UUID insertEvent(String name, @Nullable String key, int n, boolean isReceived) throws SQLException {
        UUID id = UUID.randomUUID();
        Received mark = new Received(id, "crm", "leads", 0, n, "crm/db", "" + n, Optional.empty(), Optional.empty());
        String more = isReceived ? ", \"%s\": \"%s\"".formatted(Received.HEADER, mark.text()) : "";
        return insert("outbox (event_name", id, name, key, n, more);
    }

    private UUID insertCommand(@Nullable String key, int n) throws SQLException {
        return insert("internal_command (command_name", UUID.randomUUID(), CHARGE, key, n, "");
    }

    private UUID insert(String target, UUID id, String name, @Nullable String key, int n, String moreHeaders)
            throws SQLException {
        shop.stack.execute("""
                INSERT INTO tailrace.%s, id, ordering_key, tenant_id, payload, headers)
                VALUES ('%s', '%s', nullif('%s', 'null'), 'north', '%s', '{"token": "%s"%s}')""".formatted(target, name, id, key, payload(n), SECRET, moreHeaders));
        return id;
    }

    private void limitSalesTo(int bytes) {
        AlterConfigOp limit = new AlterConfigOp(
                new ConfigEntry("max.message.bytes", Integer.toString(bytes)), AlterConfigOp.OpType.SET);
        AdminCalls.await(shop.admin
                .incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, shop.sales), List.of(limit)))
                .all());
    }

    private void replayAll() {
        List.of(Topics.EVENTS, BILLING, Topics.COMMANDS).stream()
                .filter(channel -> !shop.parts.deadLetters().rowIds(channel).isEmpty())
                .forEach(channel -> shop.parts.run("dlq replay --all --channel " + channel));
    }

    private List<Integer> letterCounts() {
        return List.of(Topics.EVENTS, BILLING, Topics.COMMANDS).stream()
                .map(channel -> shop.parts.deadLetters().rowIds(channel).size())
                .toList();
    }

    private void awaitLetters(int ofEvents, int ofBilling, int ofCommands) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(letterCounts()).containsExactly(ofEvents, ofBilling, ofCommands));
    }

    private void startExecutor() {
        CommandExecutor started = shop.parts.newExecutor(
                Handlers.builder().add(new Billing()).add(new Charge()).build());
        executor = started;
        started.start();
        await().atMost(TIMEOUT).until(() -> started.health().isReady());
    }

    private void stopExecutor() {
        if (executor != null) {
            executor.close();
            executor = null;
        }
    }
}
