package io.tailrace.system.guarantees;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.RegistryServer;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSize;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.awaitility.core.ConditionEvaluationListener;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.EvaluatedCondition;
import org.awaitility.core.TimeoutEvent;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a shop's Avro events take effect once and in order in a billing service with a database of its own, while
 * both are killed, events become dead letters on either side, and the registry is down.
 *
 * <p>Each service is one child JVM with engine, router and executor. The test's thread commits all events, so their numbers
 * give the order.
 */
@RealParts
@Tag("long")
class BetweenServicesTest {

    private static final String SOLD = "sales.order-placed";
    private static final String REFUNDED = "sales.order-refunded";
    private static final String FIELDS = """
            {"name": "n", "type": "int"}, {"name": "rejectUnless", "type": ["null", "string"], "default": null}""";

    private static final int KEYS = 8;
    private static final int KILLS = TestSize.of(1, 9);

    /** The shop stays at most this many events ahead of the billing service. */
    private static final int BACKLOG = TestSize.of(160, 2_000);

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /** For conditions that read Kafka, because each look opens new clients. */
    private static final Duration KAFKA_POLL = Duration.ofSeconds(1);

    private RegistryServer registry;
    private Path contracts;
    private String topic;
    private Service shop;
    private Service billing;
    private Connection billingSession;
    private int committed;

    @BeforeEach
    void prepare(Stack stack, @TempDir Path directory) throws IOException, SQLException {
        registry = RegistryServer.shared();
        contracts = Files.createDirectory(directory.resolve("contracts"));
        writeContract(SOLD, "OrderPlaced", FIELDS);
        writeContract(REFUNDED, "OrderRefunded", FIELDS);
        topic = stack.createTopic("events.sales", 3);

        TestPipeline sending = TestPipeline.migrated(
                stack,
                settings -> common(settings)
                        .route("sales.*", Map.of("on-dead-letter", "halt-key"))
                        .with("contracts.directory", contracts.toString())
                        .with("contracts.registry.topics", topic));
        shop = new Service(stack, sending, () -> sending.startAllInChild(0));

        Path handlers = BillingHandler.writeServiceFile(directory.resolve("handlers"));
        TestPipeline receiving = TestPipeline.migrated(
                stack.neighbour(),
                settings -> common(settings)
                        .with("inbound.shop.topics", topic)
                        .subscription(BILLING, "sales.*")
                        .with("subscriptions.billing.on-dead-letter", "halt-key"));
        billing = new Service(stack.neighbour(), receiving, () -> receiving.startAllInChild(handlers));
        billingSession = billing.stack.connect();
    }

    private PipelineSettings common(PipelineSettings settings) {
        return settings.sessionTimeout(Duration.ofSeconds(6))
                .with("contracts.registry.url", registry.url().toString());
    }

    @AfterEach
    void stop() throws SQLException {
        registry.endOutage();
        shop.parts.close();
        billing.parts.close();
        billingSession.close();
    }

    @Test
    void avroEventsTakeEffectOnceAndInOrder() throws Exception {
        shop.parts.run("contracts publish");
        sellUntilNewEventsArrive();

        UUID violating = commit(SOLD, "violating", ", \"sleepMs\": 1");
        UUID rejected = commit(SOLD, "rejected", ", \"rejectUnless\": \"mended\"");
        commit(SOLD, "violating", "");
        commit(SOLD, "rejected", "");
        sendForeignRecord();
        assertThat(awaitLetter(shop, Topics.EVENTS).reason()).isEqualTo("contract-violated");
        assertThat(awaitLetter(billing, BILLING).reason()).isEqualTo("rejected");
        assertThat(awaitLetter(billing, Topics.EVENTS).reason()).isEqualTo("name-invalid");

        // The shop's next process reads the mended contract, so the schema's id changes amid the events.
        writeContract(SOLD, "OrderPlaced", FIELDS + ", {\"name\": \"sleepMs\", \"type\": \"int\", \"default\": 0}");
        shop.parts.run("contracts publish");
        killUnderLoad();

        assertThat(billing.app.effectsOf("violating")).isEmpty();
        assertThat(billing.app.effectsOf("rejected")).isEmpty();
        billing.app.switchOn("mended");
        shop.parts.run("dlq replay --channel events " + violating);
        billing.parts.run("dlq replay --channel billing " + rejected);
        awaitAllEffects();

        restartDuringOutage();
        awaitAllEffects();
        assertEachOnceAndInOrder();
    }

    /** Kills both services, then only the shop, then only the billing service, and so on. */
    private void killUnderLoad() throws SQLException {
        for (int kill = 0; kill < KILLS; kill++) {
            sellUntilNewEventsArrive();
            sell();
            if (kill % 3 != 2) {
                shop.restart();
            }
            if (kill % 3 != 1) {
                billing.restart();
            }
        }
        sellUntilNewEventsArrive();
    }

    /** The billing service meets the schema of refunds for the first time while the registry is down. */
    private void restartDuringOutage() throws SQLException {
        billing.process.kill();
        commit(REFUNDED, "key-0", "");
        awaitPublished("the refund");
        patiently("the stored ids of three schemas").pollInterval(KAFKA_POLL).until(() -> storedSchemas() >= 3);
        registry.beginOutage();
        sell();
        shop.restart();
        billing.restart();

        int before = committed;
        sell();
        patiently("an event of a known schema").until(() -> latestEffect() > before);
        awaitPublished("all events");
        patiently("the wait for the unknown schema")
                .until(() ->
                        pollBilling("SELECT count(*) FROM tailrace.inbound_position WHERE waiting ILIKE '%registry%'")
                                > 0);
        assertThat(billing.app.effectsOf("key-0")).allMatch(n -> n < before - KEYS);
        registry.endOutage();
    }

    private void assertEachOnceAndInOrder() throws SQLException {
        CommitHistory history = shop.app.history(TestApplication.EVENTS);
        history.compare(billing.app.effects(), TestApplication.Effect::commandId)
                .assertClean();
        assertThat(billing.app.numberedEffects(BILLING))
                .as("the payloads, after encoding and decoding")
                .containsExactlyInAnyOrderElementsOf(new SqlRunner(shop.stack.jdbcUrl())
                        .texts("SELECT ordering_key || '/' || (payload->>'n') FROM tailrace.outbox"));

        List<ConsumerRecord<byte[], byte[]>> records = published();
        history.compare(records, each -> String.valueOf(TopicReader.header(each, "ce_id")))
                .assertClean();
        assertThat(records).allMatch(each -> each.value()[0] == 0, "has the registry's framing");
        assertThat(records.stream()
                        .map(each -> ByteBuffer.wrap(each.value()).getInt(1))
                        .distinct())
                .as("the ids of the first contract, the mended one and the refund's")
                .hasSize(3);

        assertThat(billing.app.queryLong("SELECT count(*) FROM tailrace.outbox WHERE event_name = '%s'"
                        .formatted(Received.UNREADABLE_NAME)))
                .isOne();
        assertThat(letters(shop, Topics.EVENTS)).isEmpty();
        assertThat(letters(billing, BILLING)).isEmpty();
        assertThat(letters(billing, Topics.EVENTS)).hasSize(1);
        assertThat(shop.parts.run("verify --since 1h")).contains("Clean: no row is missing or doubled.");
        assertThat(billing.parts.run("verify --since 1h")).contains("Clean: no row is missing or doubled.");
    }

    /** Keeps committing until the handler has run for an event that is newer than this call. Others are then on their way. */
    private void sellUntilNewEventsArrive() {
        int before = committed;
        patiently("an event after number " + before).until(() -> {
            if (committed == before || committed - effectCount() < BACKLOG) {
                sell();
            }
            return latestEffect() > before;
        });
    }

    /** Commits one event for each key. */
    private void sell() throws SQLException {
        shop.app.inTransaction(connection -> {
            for (int key = 0; key < KEYS; key++) {
                TestApplication.insertEvent(connection, SOLD, "key-" + key, ++committed);
            }
            return committed;
        });
    }

    private UUID commit(String name, String key, String moreFields) throws SQLException {
        return UUID.fromString(shop.app.queryString("""
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
                VALUES ('%s', '%s', '{"n": %d%s}') RETURNING id""".formatted(name, key, ++committed, moreFields)));
    }

    /** Another program writes to the shop's topic, without any header. */
    private void sendForeignRecord() {
        byte[] key = "key-0".getBytes(StandardCharsets.UTF_8);
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(shop.parts.config().kafka()))) {
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, key, new byte[] {0, -1, 7})));
        }
    }

    private void writeContract(String event, String record, String fields) throws IOException {
        Files.writeString(
                contracts.resolve(event + ".v1.avsc"),
                "{\"type\": \"record\", \"name\": \"%s\", \"fields\": [%s]}".formatted(record, fields));
    }

    private List<ConsumerRecord<byte[], byte[]>> published() {
        return shop.stack.reader().read(topic).stream()
                .filter(each -> TopicReader.header(each, "ce_id") != null)
                .toList();
    }

    private void awaitPublished(String events) {
        patiently(events + " in the topic")
                .pollInterval(KAFKA_POLL)
                .until(() -> published().size() >= committed);
    }

    private long storedSchemas() {
        return shop.stack.reader().read(shop.parts.topics().operations()).stream()
                .map(each -> TopicReader.text(each.key()))
                .filter(key -> key.startsWith("schema/"))
                .distinct()
                .count();
    }

    private long effectCount() throws SQLException {
        return pollBilling("SELECT count(DISTINCT n) FROM app.effect");
    }

    private long latestEffect() throws SQLException {
        return pollBilling("SELECT coalesce(max(n), 0) FROM app.effect");
    }

    private long pollBilling(String query) throws SQLException {
        return SqlRunner.list(billingSession, query, row -> row.getLong(1)).get(0);
    }

    private void awaitAllEffects() {
        patiently("the effects of all " + committed + " events").until(() -> effectCount() >= committed);
    }

    private DeadLetter awaitLetter(Service service, String channel) {
        return patiently("a dead letter of " + channel)
                .pollInterval(KAFKA_POLL)
                .until(() -> letters(service, channel), found -> !found.isEmpty())
                .get(0);
    }

    private static List<DeadLetter> letters(Service service, String channel) {
        return service.parts.deadLetters().list(channel, DeadLetterFilter.ALL);
    }

    /** Polls in the test's thread. After a timeout, it prints what the services have logged. */
    private ConditionFactory patiently(String wanted) {
        return await(wanted)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(100))
                .atMost(TIMEOUT)
                .conditionEvaluationListener(new ConditionEvaluationListener<Object>() {
                    @Override
                    public void conditionEvaluated(EvaluatedCondition<Object> condition) {}

                    @Override
                    public void onTimeout(TimeoutEvent timeout) {
                        System.err.println("The shop:\n" + shop.process.console());
                        System.err.println("The billing service:\n" + billing.process.console());
                    }
                });
    }

    /** A service with its database, and the process that runs its parts. */
    private static final class Service {
        final Stack stack;
        final TestApplication app;
        final TestPipeline parts;
        private final Supplier<ChildPart> start;
        ChildPart process;

        Service(Stack stack, TestPipeline parts, Supplier<ChildPart> start) throws SQLException {
            this.stack = stack;
            this.app = TestApplication.create(stack);
            this.parts = parts;
            this.start = start;
            this.process = start.get();
        }

        /** Kills the process with SIGKILL, and starts the next without waiting for it. */
        void restart() {
            process.kill();
            process = start.get();
        }
    }
}
