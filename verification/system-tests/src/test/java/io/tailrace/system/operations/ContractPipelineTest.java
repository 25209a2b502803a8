package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.Polling.awaitCostly;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Formats;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.subscription.InboxEventLoader;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.SubscriptionRerun;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.RegistryServer;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests contracts and an encoded destination with all parts, a subscription and a real registry. */
@RealParts
@Tag("long")
class ContractPipelineTest {

    /** More than a key may queue, and more than a partition queues unpacked. */
    private static final int BACKLOG = 600;

    @Test
    void encodedEventsOutlastAnOutageAndASchemaChange(Stack stack, @TempDir Path contracts) throws Exception {
        RegistryServer registry = RegistryServer.shared();
        writeAvro(contracts, "{\"name\": \"n\", \"type\": \"int\"}");
        try (VerifiedPipeline shop = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .with("subscriptions.billing.from", "earliest")
                        .with("contracts.directory", contracts.toString())
                        .section(
                                "contracts.registry",
                                Map.of(
                                        "url", registry.url().toString(),
                                        "topics", List.of(stack.namespace() + ".events.*"))))) {
            shop.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            shop.app.insertEvents(SOLD, "k", 0, BACKLOG);
            shop.app.insertEvents(SOLD, null, 0, BACKLOG);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    shop.parts.health(PipelineStage.ROUTER).detail())
                            .contains("tailrace contracts publish"));
            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(shop.parts.run("status"))
                            .contains("wait for a schema in the subject " + shop.sales + "-OrderPlaced"));

            int first = publish(shop);
            shop.awaitRecords(shop.sales, 2 * BACKLOG);
            awaitCostly()
                    .alias("the id is stored")
                    .atMost(TIMEOUT)
                    .until(() -> stack.reader().read(shop.parts.topics().operations()).stream()
                            .anyMatch(record -> String.valueOf(TopicReader.text(record.key()))
                                    .startsWith("schema/")));
            registry.beginOutage();
            shop.parts.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);
            shop.app.insertEvent(SOLD, "k", BACKLOG);
            shop.startExecutor();
            awaitEffects(shop, BACKLOG + 1);

            registry.endOutage();
            writeAvro(
                    contracts,
                    "{\"name\": \"n\", \"type\": \"int\"}, {\"name\": \"note\", \"type\": \"string\", \"default\": \"\"}");
            int second = publish(shop);
            shop.parts.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);
            shop.app.insertEvent(SOLD, "k", BACKLOG + 1);
            awaitEffects(shop, BACKLOG + 2);

            var records = shop.awaitRecords(shop.sales, 2 * BACKLOG + 2);
            assertThat(records.stream()
                            .map(each -> ByteBuffer.wrap(each.value()).getInt(1))
                            .distinct())
                    .containsExactly(first, second);
            registry.beginOutage();
            shop.awaitClean(Topics.EVENTS, Map.of(Verdict.DELIVERED, 2L * BACKLOG + 2));

            // A second copy of the first event, as the new schema would encode it: the bytes differ.
            ByteBuffer.wrap(records.get(0).value()).putInt(1, second);
            shop.copy(records.subList(0, 1), shop.sales, true);
            shop.expectWrong("doubled events", List.of(UUID.fromString(TopicReader.header(records.get(0), "ce_id"))));
        } finally {
            registry.endOutage();
        }
    }

    @Test
    void violatingPayloadReachesNoHandlerUntilItsContractIsMended(Stack stack, @TempDir Path contracts)
            throws Exception {
        writeJsonSchema(contracts, 10);
        try (VerifiedPipeline shop = new VerifiedPipeline(
                stack,
                settings ->
                        settings.subscription(BILLING, "sales.*").with("contracts.directory", contracts.toString()))) {
            shop.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            shop.startExecutor();
            UUID bad = shop.app.insertEvent(SOLD, null, 11);
            assertThat(dispatchFast(shop, bad)).isEqualTo(FastPath.Outcome.NOT_TAKEN);
            awaitDeadLetter(shop, "");
            assertThat(shop.parts.run("trace " + bad)).contains("contracts publish if the topic is encoded");

            // The letter has no payload, because the contract has a secret. The mended row must not be checked instead.
            stack.execute("UPDATE tailrace.outbox SET payload = '{\"n\": 1}'");
            shop.parts.run("dlq replay --channel events " + bad);
            awaitDeadLetter(shop, "1");
            assertThat(shop.app.effects()).isEmpty();

            // Until a router reads the replay, the event has no dead letter.
            shop.parts.stop(PipelineStage.ROUTER);
            shop.parts.run("dlq replay --channel events " + bad);
            assertReconcileFinds(shop, 0, 0);

            writeJsonSchema(contracts, 20);
            shop.parts.start(PipelineStage.ROUTER);
            await().atMost(TIMEOUT).until(() -> !shop.app.effects().isEmpty());
            assertThat(shop.app.effects()).extracting(effect -> effect.n()).containsExactly(11);

            shop.stopExecutor();
            shop.parts.stop(PipelineStage.ROUTER);
            writeJsonSchema(contracts, 10);
            assertRerunTakesOnlyTheHandledRecord(shop, bad);
            assertReconcileTrustsTheRouterUntilItsLettersAreLost(shop);

            writeJsonSchema(contracts, 20);
            assertThat(dispatchFast(shop, shop.app.insertEvent(SOLD, null, 12))).isEqualTo(FastPath.Outcome.HANDLED);
        }
    }

    @Test
    void handlerGetsTheInsertedPayloadOfAnEncodedEventWithoutTheRawTopic(Stack stack, @TempDir Path contracts)
            throws Exception {
        RegistryServer registry = RegistryServer.shared();
        writeJsonSchema(contracts, 10);
        try (VerifiedPipeline shop = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .with("subscriptions.billing.from", "earliest")
                        .with("contracts.directory", contracts.toString())
                        .section(
                                "contracts.registry",
                                Map.of(
                                        "url", registry.url().toString(),
                                        "topics", List.of(stack.namespace() + ".events.*"))))) {
            publish(shop);
            shop.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            shop.startExecutor();
            shop.stopExecutor();
            shop.app.insertEvent(SOLD, "k", 7);
            shop.awaitRecords(shop.sales, 1);
            shop.deleteRecords(shop.parts.topics().rawEvents());
            shop.startExecutor();

            await().atMost(TIMEOUT).until(() -> !shop.app.effects().isEmpty());
            assertThat(shop.app.effectsOf("k")).containsExactly(7);
        }
    }

    @Test
    void finerTimesArriveByAReplayOnceRoundingIsSet(Stack stack, @TempDir Path contracts) throws Exception {
        writeAvro(contracts, """
                {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
                {"name": "cardNumber", "type": "string", "default": "", "x-secret": true}""");
        Map<String, Object> registry = Map.of(
                "url", RegistryServer.shared().url().toString(), "topics", List.of(stack.namespace() + ".events.*"));
        try (VerifiedPipeline shop = new VerifiedPipeline(
                stack,
                settings -> settings.with("contracts.directory", contracts.toString())
                        .section("contracts.registry", registry))) {
            publish(shop);
            shop.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            // As Java, Python, and PostgreSQL's JSON and text write one time.
            stack.execute("""
                    INSERT INTO tailrace.outbox (event_name, payload)
                    SELECT '%s', json_build_object('at', spelling)
                    FROM CAST('2026-01-31T12:00:00.123456Z' AS timestamptz) t, unnest(ARRAY[
                        to_json(text '2026-01-31T12:00:00.123456789Z'), to_json(text '2026-01-31T12:00:00.123456+00:00'),
                        to_json(t), to_json(t::text)]) spelling""".formatted(SOLD));
            awaitCostly()
                    .atMost(TIMEOUT)
                    .until(() -> shop.parts
                                    .deadLetters()
                                    .list(Topics.EVENTS, DeadLetterFilter.ALL)
                                    .size()
                            == 4);
            assertThat(shop.parts.run("dlq list --channel events -o json")).contains("set contracts.rounding to true");

            shop.parts.stop(PipelineStage.ROUTER);
            shop.parts.configure(settings -> settings.with("contracts.rounding", "true"));
            assertThat(shop.parts.run("contracts check --since 1h " + contracts))
                    .contains(SOLD);
            shop.parts.start(PipelineStage.ROUTER);
            shop.parts.run("dlq replay --channel events --reason contract-violated");

            Registry client = client(shop.parts.config().contracts());
            for (var record : shop.awaitRecords(shop.sales, 4)) {
                assertThat(client.decode(Bytes.of(record.value()), "").json())
                        .isEqualTo(Bytes.utf8("{\"at\":\"2026-01-31T12:00:00.123Z\",\"cardNumber\":\"\"}"));
            }
        }
    }

    @Test
    void traceShowsNoSecretThatWasSentUnderAnotherName(Stack stack, @TempDir Path contracts) throws Exception {
        writeAvro(contracts, "{\"name\": \"cardNumber\", \"type\": \"string\", \"x-secret\": true}");
        try (VerifiedPipeline shop =
                new VerifiedPipeline(stack, settings -> settings.with("contracts.directory", contracts.toString()))) {
            UUID id = shop.app.insertEvent(SOLD, null, 1);
            stack.execute(
                    "UPDATE tailrace.outbox SET payload = '{\"card_number\": \"hunter2\", \"pan\": \"hunter2\"}'");

            assertThat(shop.parts.run("trace --payload " + id))
                    .contains("card_number", "pan")
                    .doesNotContain("hunter2");
        }
    }

    @Test
    void upkeepTakesNoOutboxRowThatViolatesItsContract(Stack stack, @TempDir Path contracts) throws Exception {
        writeAvro(contracts, "{\"name\": \"n\", \"type\": \"int\"}");
        try (VerifiedPipeline shop = new VerifiedPipeline(
                        stack, settings -> settings.with("contracts.directory", contracts.toString()));
                InboxEventLoader loader = new InboxEventLoader(shop.parts.config());
                Connection connection = stack.connect()) {
            // No engine runs, so the raw topic lacks the event.
            UUID id = shop.app.insertEvent(SOLD, "k", 7);
            List<InboxRow> lost = List.of(new InboxRow(id, SOLD, "k", 0, 0, new Place(0, 0), 1, false));
            assertThat(loader.load(connection, lost).get(0)).isPresent();

            stack.execute("UPDATE tailrace.outbox SET payload = '{\"n\": true}'");
            assertThat(loader.load(connection, lost).get(0)).isEmpty();

            Received mark = new Received(id, "shop", "sales", 0, 0, "shop", "1", Optional.empty(), Optional.empty());
            stack.execute(
                    "UPDATE tailrace.outbox SET headers = '{\"%s\": \"%s\"}'".formatted(Received.HEADER, mark.text()));
            assertThat(loader.load(connection, lost).get(0))
                    .as("a received event is not checked")
                    .isPresent();
        }
    }

    /** The handled record and a second one with its id both violate the contract, and no router reads the second. */
    private static void assertRerunTakesOnlyTheHandledRecord(VerifiedPipeline shop, UUID id) throws Exception {
        Instant between =
                Instant.ofEpochMilli(shop.app.queryLong("SELECT floor(extract(epoch FROM now()) * 1000)::bigint"));
        shop.stack.execute("INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('%s', '%s', '{\"n\": 99}')"
                .formatted(id, SOLD));
        shop.awaitRecords(shop.parts.topics().rawEvents(), 2);

        SubscriptionRerun rerun = new SubscriptionRerun(shop.parts.config(), BILLING);
        assertThat(rerun.run(new TimeWindow(between, Instant.MAX), 1, true))
                .isEqualTo(Map.of(SubscriptionRerun.Outcome.NOT_IN_INBOX, 1L));
        assertThat(rerun.run(new TimeWindow(Instant.MIN, between), 1, true))
                .isEqualTo(Map.of(SubscriptionRerun.Outcome.RERUN, 1L));
    }

    /** The published event is older than the contract that it violates. */
    private static void assertReconcileTrustsTheRouterUntilItsLettersAreLost(VerifiedPipeline shop) throws Exception {
        shop.stack.execute("DELETE FROM tailrace.delivery");
        assertReconcileFinds(shop, 1, 0);

        String letters = shop.parts.topics().deadLetters(Topics.EVENTS);
        shop.admin.deleteTopics(List.of(letters)).all().get();
        await().atMost(TIMEOUT).until(() -> !shop.stack.topics().contains(letters));
        shop.parts.start(PipelineStage.ROUTER);
        awaitCostly().atMost(TIMEOUT).untilAsserted(() -> assertReconcileFinds(shop, 0, 1));
    }

    private static void assertReconcileFinds(VerifiedPipeline shop, int unhandled, int unreadable) {
        Optional<Instant> since = Optional.of(Instant.now().minusSeconds(3600));
        assertThat(new Reconciliation(shop.parts.config(), Clock.systemUTC()).run(since, true))
                .contains(new Reconciliation.Counts(BILLING, 0, 0, unhandled, 0, unreadable, 0));
    }

    private static void writeAvro(Path directory, String fields) throws IOException {
        Files.writeString(
                directory.resolve(SOLD + ".v1.avsc"),
                "{\"type\": \"record\", \"name\": \"OrderPlaced\", \"fields\": [" + fields + "]}");
    }

    private static void writeJsonSchema(Path directory, int maximum) throws IOException {
        Files.writeString(directory.resolve(SOLD + ".v1.schema.json"), """
                {"type": "object", "properties": {
                    "n": {"type": "integer", "maximum": %d}, "card": {"type": "string", "x-secret": true}}}""".formatted(maximum));
    }

    private static Registry client(ContractsConfig config) {
        return Formats.require("the test")
                .registry(config.registry().orElseThrow(), SchemaStore.NONE, Clock.systemUTC());
    }

    private static int publish(VerifiedPipeline shop) throws Exception {
        ContractsConfig config = shop.parts.config().contracts();
        Registry client = client(config);
        Contract contract = config.contracts().all().get(0);
        return await().atMost(TIMEOUT)
                .ignoreException(RegistryUnavailableException.class)
                .until(() -> client.publish(config.subject(shop.sales, contract), contract), _ -> true);
    }

    private static FastPath.Outcome dispatchFast(VerifiedPipeline shop, UUID id) {
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(shop.stack.jdbcUrl());
        Handlers handlers = Handlers.builder().add(new BillingHandler()).build();
        try (FastPath fast =
                new FastPath(shop.parts.config(), BILLING, handlers, new SimpleMeterRegistry(), Clock.systemUTC())) {
            return fast.dispatch(database, List.of(id)).get(0).outcome();
        }
    }

    private static void awaitEffects(VerifiedPipeline shop, int count) throws Exception {
        await().atMost(TIMEOUT).until(() -> shop.app.queryLong("SELECT count(*) FROM app.effect") >= BACKLOG + count);
        assertThat(shop.app.effectsOf("k"))
                .isEqualTo(IntStream.range(0, count).boxed().toList());
    }

    private static void awaitDeadLetter(VerifiedPipeline shop, String replays) {
        awaitCostly().atMost(TIMEOUT).untilAsserted(() -> {
            List<DeadLetter> letters = shop.parts.deadLetters().list(Topics.EVENTS, DeadLetterFilter.ALL);
            assertThat(letters).extracting(DeadLetter::reason).containsExactly("contract-violated");
            assertThat(letters.get(0).headers().text(HeaderName.REPLAY_COUNT).orElse(""))
                    .isEqualTo(replays);
        });
    }
}
