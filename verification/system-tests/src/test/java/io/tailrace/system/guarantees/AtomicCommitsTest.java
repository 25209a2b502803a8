package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.handler.Handlers;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that each commit of docs/concepts/guarantees.md is one transaction. A kill at a random moment rarely falls
 * between two halves, so this test aborts Kafka's transactions at chosen records, and compares the ids of PostgreSQL's.
 * {@link EffectsOnceTest} does the latter for commands.
 */
@RealParts
@Tag("smoke")
class AtomicCommitsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final String RECORD_TRANSACTIONS = """
            CREATE TABLE app.write (seq serial, target text, xid bigint DEFAULT pg_current_xact_id()::text::bigint & 4294967295);
            CREATE FUNCTION app.record() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO app.write (target) VALUES (TG_TABLE_NAME); RETURN NULL; END';
            CREATE TRIGGER record AFTER INSERT ON tailrace.outbox
                FOR EACH ROW WHEN (NEW.event_name = 'crm.changed') EXECUTE FUNCTION app.record();
            CREATE TRIGGER record AFTER INSERT OR UPDATE ON tailrace.inbound_position
                FOR EACH ROW WHEN (NEW.next_offset = 1) EXECUTE FUNCTION app.record();
            CREATE TRIGGER record AFTER INSERT OR UPDATE ON tailrace.delivery
                FOR EACH ROW WHEN (NEW.status = 'COMPLETED') EXECUTE FUNCTION app.record()""";

    private final List<UUID> inserted = new ArrayList<>();
    private Stack stack;
    private String foreignTopic;
    private TestApplication app;
    private TestPipeline pipeline;
    private TopicCollector routed;

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        foreignTopic = stack.createTopic("crm", 1);
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("shop.*")
                        .with("topics.partitions", "1")
                        .subscription(BillingHandler.BILLING, "crm.*")
                        .with("inbound.crm.topics", foreignTopic)
                        .with("inbound.crm.event-name", "crm.changed")
                        .kafkaProperty("interceptor.classes", TransactionCutter.class.getName()));
        routed = TopicCollector.of(stack, pipeline.destination("shop"));
        stack.execute(RECORD_TRANSACTIONS);
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        Handlers handlers = Handlers.builder().add(new BillingHandler()).build();
        pipeline.launch(PipelineStage.EXECUTOR, pipeline.newExecutor(handlers));
    }

    @AfterEach
    void stop() {
        routed.close();
        pipeline.close();
    }

    @Test
    void noCommitCanBeCutInTwo() throws Exception {
        String raw = pipeline.topics().rawEvents();
        String destination = pipeline.destination("shop");
        try (Admin admin = stack.admin()) {
            // The first cut loses the rows if the position commits first, and the second doubles them if the records
            // do.
            cutEngine(TransactionCutter.cutAt(admin, raw));
            cutEngine(TransactionCutter.cutAt(admin, raw, pipeline.topics().positions()));
            insertUntilCut(TransactionCutter.cutAt(admin, destination, destination));
        }
        assertEachEventOnce();

        sendForeignRecord();
        assertReceivedAndHandledAtomically();
    }

    private void cutEngine(CompletableFuture<Void> cut) throws SQLException {
        insertUntilCut(cut);
        pipeline.stop(PipelineStage.ENGINE).start(PipelineStage.ENGINE);
        routed.awaitRows(inserted);
    }

    private void insertUntilCut(CompletableFuture<Void> cut) throws SQLException {
        inserted.addAll(app.inTransaction(connection -> List.of(
                TestApplication.insertEvent(connection, "shop.placed", "key", inserted.size()),
                TestApplication.insertEvent(connection, "shop.placed", "key", inserted.size() + 1))));
        assertThat(cut).succeedsWithin(TIMEOUT);
    }

    private void assertEachEventOnce() throws SQLException {
        // Any duplicate arrives before this event.
        inserted.add(app.insertEvent("shop.last", "key", inserted.size()));
        routed.awaitRows(inserted);
        assertThat(routed.records()).map(record -> UUID.fromString(record.id())).isEqualTo(inserted);
    }

    private void assertReceivedAndHandledAtomically() throws SQLException {
        await().atMost(TIMEOUT).until(() -> app.queryLong("SELECT count(DISTINCT target) FROM app.write") == 3);
        assertThat(firstWriteTo("inbound_position")).isEqualTo(firstWriteTo("outbox"));
        assertThat(firstWriteTo("delivery")).isEqualTo(app.queryLong("SELECT xid FROM app.effect"));
    }

    private long firstWriteTo(String table) throws SQLException {
        return app.queryLong("SELECT xid FROM app.write WHERE target = '%s' ORDER BY seq LIMIT 1".formatted(table));
    }

    private void sendForeignRecord() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", stack.bootstrapServers()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(foreignTopic, "{}".getBytes(StandardCharsets.UTF_8)))
                    .get();
        }
    }
}
