package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.operations.replay.StoppedKey;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests reloading routes, and skipping or replaying the dead letters of stopped keys, while a router process runs. */
@RealParts
@Tag("long")
class LiveRouterChangesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Fits the raw and dead-letter topics, but exceeds the initial size limit of the ledger topic. */
    private static final String LARGE = "x".repeat(9_000);

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;
    private static ChildPart router;
    private static String ledger;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        ledger = stack.createTopic("events.ledger", 2, Map.of("max.message.bytes", "4000"));
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("ledger.*", Map.of("on-dead-letter", "halt-key"))
                        .route("shop.*")
                        .secret("events", "vault.*", "card", "headers.api-key")
                        .with("router.retry.base", "50ms")
                        .with("router.retry.cap", "50ms")
                        .with("router.retry.max-attempts", "1"));
        router = pipeline.startChild(PipelineStage.ROUTER);
        pipeline.start(PipelineStage.ENGINE);
        router.awaitReady();
    }

    @AfterAll
    static void stop() {
        pipeline.close();
    }

    @Test
    void keyStopsAtDeadLetterUntilSkippedOrReplayed() throws Exception {
        UUID skipped = createStoppedKey("a");
        UUID replayed = createStoppedKey("b");
        try (TopicCollector collector = TopicCollector.of(stack, ledger)) {
            app.insertEvent("ledger.posted", "others", 1);
            awaitDelivered(collector, "others", "1");
            Map<String, StoppedKey> stoppedKeys = await("2 rows wait behind each dead letter")
                    .atMost(TIMEOUT)
                    .until(
                            LiveRouterChangesTest::stoppedKeys,
                            seen -> seen.equals(Map.of(
                                    skipped.toString(),
                                    new StoppedKey(2, true),
                                    replayed.toString(),
                                    new StoppedKey(2, true))));
            assertThat(stoppedKeys).hasSize(2);
            assertThat(new StatusCollector(pipeline.config(), Clock.systemUTC())
                            .collect()
                            .stoppedKeys()
                            .count())
                    .isEqualTo(2);
            assertThat(numbers(collector, "a")).containsExactly("1");
            assertThat(numbers(collector, "b")).containsExactly("1");

            assertThat(skip(skipped, true).rows())
                    .extracting(Replay.LetterResult::text)
                    .containsExactly("would-skip: unblocks 2 newer rows");
            assertThat(skipAuditEntries()).isEmpty();
            runCli("dlq", "skip", skipped.toString(), "--by", "anna", "--why", "booked by hand");
            awaitDelivered(collector, "a", "1", "3", "4");
            assertThat(skipAuditEntries())
                    .containsExactly(
                            "skipped: of=events row=%s reason=too-large by=anna why=booked by hand".formatted(skipped));
            assertThat(skip(skipped, false).count(Outcome.NOT_HALTED)).isEqualTo(1);
            assertThat(numbers(collector, "b"))
                    .as("the other key is still stopped")
                    .containsExactly("1");

            raiseLedgerSizeLimit();
            // The replay has one attempt. A new destination makes the router read the limits of all topics first.
            awaitRecord(pipeline.destination("shop"), app.insertEvent("shop.opened", "s", 1));
            assertThat(replay(replayed).rows())
                    .extracting(row -> row.newer().map(Replay.NewerCount::text))
                    .containsExactly(Optional.of("0"));
            awaitDelivered(collector, "b", "1", "2", "3", "4");
            assertThat(replay(skipped).rows())
                    .extracting(row -> row.newer().map(Replay.NewerCount::text))
                    .containsExactly(Optional.of("2"));
            awaitDelivered(collector, "a", "1", "3", "4", "2");
            assertThat(collector.records().stream().filter(TopicCollector.CollectedRecord::isLate))
                    .extracting(TopicCollector.CollectedRecord::id)
                    .containsExactly(skipped.toString());
            assertThat(stoppedKeys()).isEmpty();
        }
    }

    /** Also checks that a dead letter without an inline payload is replayed byte for byte after its row was purged. */
    @Test
    void reloadsRoutesAndIgnoresInvalidFile() throws Exception {
        String payload = "{ \"card\":\"47\\u00311\" ,\"total\":1.50e2}";
        UUID vaulted = insert("vault.opened", "v", payload, "{\"api-key\":\"s3cret\"}");
        assertThat(awaitDeadLetter(vaulted).payload()).isEqualTo(PayloadForm.OMITTED);
        stack.execute("DELETE FROM tailrace.outbox WHERE id = '" + vaulted + "'");

        Map<String, String> both =
                Map.of("topic", stack.namespace() + ".new", "legacy-topic", stack.namespace() + ".old");
        pipeline.rewriteConfigFile(settings -> settings.route("vault.*").route("moving.*", both));
        router.awaitLine(1, "Routes changed: rules=4");
        UUID first = app.insertEvent("moving.on", "m", 1);
        assertInBothByOneProducer(first);
        assertThat(replay(vaulted).count(Outcome.REPLAYED)).isEqualTo(1);
        ConsumerRecord<byte[], byte[]> delivered = awaitRecord(pipeline.destination("vault"), vaulted);
        assertThat(TopicReader.text(delivered.value())).isEqualTo(payload);
        assertThat(TopicReader.header(delivered, "api-key")).isEqualTo("s3cret");

        pipeline.rewriteConfigFile(settings ->
                settings.route("moving.*", Map.of("topic", pipeline.topics().commands())));
        // Restores only the test's in-memory configuration. The file stays invalid.
        pipeline.configure(settings -> settings.route("moving.*", both));
        router.awaitLine(1, "keeping the current routes");
        assertThat(router.awaitLine(1, "written by Tailrace")).contains("moving.*", "commands");
        router.hangUp();
        router.awaitLine(
                2,
                "keeping the current routes"); // SIGHUP read the unchanged file again. The previous routes must still
        // apply.
        UUID second = app.insertEvent("moving.on", "m", 2);
        awaitRecord(stack.namespace() + ".old", second);
        awaitRecord(stack.namespace() + ".new", second);

        pipeline.rewriteConfigFile(settings -> settings.route("moving.*", Map.of("topic", stack.namespace() + ".new")));
        router.hangUp();
        router.awaitLine(2, "Routes changed: rules=4");
        UUID third = app.insertEvent("moving.on", "m", 3);
        awaitRecord(stack.namespace() + ".new", third);
        assertThat(read(stack.namespace() + ".old"))
                .extracting(each -> TopicReader.header(each, "ce_id"))
                .containsExactly(first.toString(), second.toString());
    }

    /** Inserts one deliverable event, one oversized event and two followers. Returns the id of the oversized one. */
    private static UUID createStoppedKey(String key) throws SQLException {
        app.insertEvent("ledger.posted", key, 1);
        UUID large = insert("ledger.posted", key, "{\"n\":2,\"x\":\"" + LARGE + "\"}", null);
        app.insertEvents("ledger.posted", key, 3, 2);
        DeadLetter letter = awaitDeadLetter(large);
        assertThat(letter.headers().text("tailrace-destination")).contains(ledger);
        return large;
    }

    private static void raiseLedgerSizeLimit() throws ExecutionException, InterruptedException {
        try (Admin admin = stack.admin()) {
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, ledger),
                            List.of(new AlterConfigOp(
                                    new ConfigEntry("max.message.bytes", "100000"), AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
    }

    /**
     * Asserts that one transactional producer wrote the event to both topics. The topology tests check that it uses a
     * single transaction.
     */
    private static void assertInBothByOneProducer(UUID event) throws ExecutionException, InterruptedException {
        List<TopicPartition> partitions = Stream.of("new", "old")
                .map(name -> awaitRecord(stack.namespace() + "." + name, event))
                .map(record -> new TopicPartition(record.topic(), record.partition()))
                .toList();
        try (Admin admin = stack.admin()) {
            var producers = admin.describeProducers(partitions).all().get().values().stream()
                    .flatMap(state -> state.activeProducers().stream())
                    .map(producer -> producer.producerId() + "/" + producer.producerEpoch())
                    .toList();
            assertThat(producers).hasSize(2);
            assertThat(Set.copyOf(producers)).hasSize(1);
        }
    }

    private static UUID insert(String name, String key, String payload, @Nullable String headers) throws SQLException {
        try (Connection connection = stack.connect();
                PreparedStatement insert = connection.prepareStatement(
                        "INSERT INTO tailrace.outbox (event_name, ordering_key, payload, headers)"
                                + " VALUES (?, ?, ?::json, ?::json) RETURNING id")) {
            insert.setString(1, name);
            insert.setString(2, key);
            insert.setString(3, payload);
            insert.setString(4, headers);
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                return Objects.requireNonNull(row.getObject(1, UUID.class));
            }
        }
    }

    private static DeadLetter awaitDeadLetter(UUID row) {
        return await("dead letter of " + row)
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().find(Topics.EVENTS, row.toString()), Optional::isPresent)
                .orElseThrow();
    }

    private static Map<String, StoppedKey> stoppedKeys() {
        return pipeline.deadLetters()
                .findStoppedKeys(pipeline.deadLetters().list(Topics.EVENTS, DeadLetterFilter.ALL))
                .byRow();
    }

    private static Replay.ActionReport skip(UUID row, boolean dryRun) {
        return pipeline.deadLetters()
                .skip(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of(row.toString())), request(dryRun));
    }

    private static Replay.ActionReport replay(UUID row) {
        return pipeline.deadLetters()
                .replay(Topics.EVENTS, DeadLetterFilter.ofRows(Set.of(row.toString())), request(false));
    }

    private static Replay.OperatorRequest request(boolean dryRun) {
        return new Replay.OperatorRequest(UUID.randomUUID().toString(), "the test", dryRun);
    }

    private static void runCli(String... arguments) {
        try (ChildJvm verb = pipeline.cli(arguments)) {
            assertThat(verb.awaitExit(TIMEOUT)).as("%s", verb.output()).isZero();
        }
    }

    private static List<String> skipAuditEntries() {
        return stack.reader().read(pipeline.topics().operations()).stream()
                .map(entry -> String.valueOf(TopicReader.text(entry.value())))
                .filter(entry -> entry.startsWith("skipped"))
                .toList();
    }

    private static void awaitDelivered(TopicCollector collector, String key, String... numbers) {
        await(key).atMost(TIMEOUT).until(() -> numbers(collector, key).size() >= numbers.length);
        assertThat(numbers(collector, key)).as(key).containsExactly(numbers);
    }

    /** Returns the payload numbers of a key's events, in delivery order. */
    private static List<String> numbers(TopicCollector collector, String key) {
        return collector.of(key).stream()
                .map(each -> Objects.requireNonNull(each.value()).substring(5, 6))
                .toList();
    }

    private static ConsumerRecord<byte[], byte[]> awaitRecord(String topic, UUID row) {
        return await(row + " in " + topic)
                .atMost(TIMEOUT)
                .until(
                        () -> read(topic).stream()
                                .filter(each -> row.toString().equals(TopicReader.header(each, "ce_id")))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private static List<ConsumerRecord<byte[], byte[]>> read(String topic) {
        return stack.topics().contains(topic) ? stack.reader().read(topic) : List.of();
    }
}
