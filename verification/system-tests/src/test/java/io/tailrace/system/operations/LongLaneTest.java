package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.status.Amounts;
import io.tailrace.router.lane.LaneCodec;
import io.tailrace.router.lane.LaneRow;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code status} and its remedies in a JVM with 384 MiB of heap, while very many rows wait behind one dead letter in each
 * channel.
 */
@RealParts
@Tag("long")
class LongLaneTest {

    /** Two million take several minutes. */
    private static final int ROWS = Integer.getInteger("tailrace.waiting-rows", 200_000);

    private static final List<String> CHANNELS = List.of(Topics.EVENTS, Topics.COMMANDS, BILLING);
    private static final String REJECTED = "{\"rejectUnless\": \"never\"}";
    private static final int FIRST_OFFSET = 1_000_000;

    @Test
    void oneDiscardFreesAllEventsBehindADeadLetter(Stack stack) throws Exception {
        int count = 105_000;
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.route("shop.*"))) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute(
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('unrouted.order', 'k', '0')",
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload)"
                            + " SELECT 'shop.order', 'k', to_json(n) FROM generate_series(1, %d) n".formatted(count));
            await().atMost(Duration.ofMinutes(10))
                    .pollInterval(Duration.ofSeconds(20))
                    .untilAsserted(() ->
                            assertThat(run(pipeline, "status")).contains(Amounts.number(count) + " rows behind it"));
            assertThat(pipeline.deadLetters().rowIds(Topics.EVENTS)).hasSize(1);

            assertThat(run(pipeline, "dlq discard --key k")).contains("1 discarded");

            assertThat(stack.reader().awaitCount(count, Duration.ofMinutes(5), pipeline.destination("shop")).stream()
                            .map(record -> TopicReader.text(record.value()))
                            .toList())
                    .isEqualTo(IntStream.rangeClosed(1, count)
                            .mapToObj(Integer::toString)
                            .toList());
            assertThat(pipeline.deadLetters().rowIds(Topics.EVENTS)).isEmpty();
        }
    }

    /** The parts make the dead letters, and the test writes the waiting rows as the parts would. */
    @Test
    void verbsWorkInTheirHeapAndListAKeyThatStopsLater(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(
                stack,
                settings ->
                        settings.with("topics.partitions", "1").route("shop.*").subscription(BILLING, "shop.*"))) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.launch(
                    PipelineStage.EXECUTOR,
                    pipeline.newExecutor(Handlers.builder()
                            .add(new EffectHandler())
                            .add(new BillingHandler())
                            .build()));
            stopKeys(pipeline, app, "a", 1);
            writeLanes(pipeline.config(), true);
            stopKeys(pipeline, app, "z", 2);
            pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);
            insertWaitingRows(stack, pipeline.config());

            assertThat(run(pipeline, "status"))
                    .contains("a-events at unrouted.order (" + Amounts.number(ROWS) + " rows behind it)", "z-events")
                    .contains("a-commands at", "z-commands")
                    .doesNotContain("waited in the router")
                    .containsPattern("stopped keys +6\n");
            assertThat(run(pipeline, "commands names")).contains("shop.work");
            assertThat(run(pipeline, "keys")).contains("z-events", "z-commands", "z-billing");
            assertThat(run(pipeline, "trace " + new UUID(1, ROWS))).contains("Waits behind an earlier row");
            assertThat(run(pipeline, "dlq skip --key a-events --dry-run")).contains("unblocks " + ROWS + " newer rows");
            assertThat(run(pipeline, "dlq discard --channel billing --key z-billing"))
                    .contains("1 discarded");
            assertThat(run(pipeline, "dlq discard --name shop.order --key a-billing --dry-run"))
                    .contains("would-discard");
            assertThat(run(pipeline, "dlq replay --all"))
                    .contains("events: 2 replayed", "commands: 2 replayed", "billing: 1 replayed");

            writeLanes(pipeline.config(), false);
            assertThat(run(pipeline, "status")).contains("z-events").doesNotContain("waited in the router");
        }
    }

    private static void stopKeys(TestPipeline pipeline, TestApplication app, String prefix, int letters)
            throws SQLException {
        app.insertEvent("unrouted.order", prefix + "-events", 0);
        app.insertCommand(prefix + "-commands", REJECTED);
        pipeline.stack()
                .execute(
                        "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('shop.order', '%s', '%s')"
                                .formatted(prefix + "-billing", REJECTED));
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(() -> CHANNELS.stream()
                        .allMatch(channel ->
                                pipeline.deadLetters().rowIds(channel).size() == letters));
    }

    /** @param areWaiting false for the tombstones of a drain */
    private static void writeLanes(TailraceConfig config, boolean areWaiting) {
        Map<String, Object> settings = ClientSettings.producer(config.kafka());
        settings.putAll(Map.of("batch.size", 500_000, "linger.ms", 50, "compression.type", "lz4"));
        String changelog = StoredRowPrefix.changelog(config.namespace());
        try (var producer = KafkaClients.producer(settings)) {
            for (String channel : CHANNELS) {
                LaneKey lane = LaneKey.of(channel, config.ceSource(), "a-" + channel, "");
                for (int n = 1; n <= ROWS; n++) {
                    Place place = new Place(1, FIRST_OFFSET + n);
                    byte[] value = areWaiting ? row(lane, new UUID(CHANNELS.indexOf(channel) + 1, n), place) : null;
                    var _ = producer.send(new ProducerRecord<>(
                            changelog, 0, lane.rowKey(place).array(), value));
                }
            }
        }
    }

    private static byte[] row(LaneKey lane, UUID id, Place place) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id.toString())
                .put(HeaderName.CE_TYPE, "shop.order")
                .put(HeaderName.CE_SOURCE, lane.source())
                .put(HeaderName.CE_PARTITIONKEY, lane.key())
                .put(HeaderName.CE_TIME, "2027-01-01T00:00:00Z")
                .put(HeaderName.CE_TENANTID, "north")
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .put(HeaderName.KIND, "event")
                .put(HeaderName.SEQ, place.text())
                .build();
        RawRecord record = new RawRecord("raw", 0, place.offset(), Bytes.utf8(lane.key()), Bytes.utf8("{}"), headers);
        return LaneCodec.row(LaneRow.fresh(place, record)).array();
    }

    private static void insertWaitingRows(Stack stack, TailraceConfig config) throws SQLException {
        String places = "%d + n FROM generate_series(1, %d) n".formatted(new Place(1, FIRST_OFFSET).packed(), ROWS);
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, ordering_key, place) SELECT 'shop.work', 'a-commands', "
                        + places,
                """
                INSERT INTO tailrace.delivery (subscription, event_id, event_name, source, ordering_key, place)
                SELECT 'billing', ('00000000-0000-0003-0000-' || lpad(to_hex(n), 12, '0'))::uuid, 'shop.order', '%s',
                       'a-billing', %s""".formatted(config.ceSource(), places));
    }

    private static String run(TestPipeline pipeline, String arguments) {
        long start = System.nanoTime();
        try (ChildJvm verb = pipeline.cli(arguments.split(" "))) {
            int exitCode = verb.awaitExit(Duration.ofMinutes(10));
            String output = String.join("\n", verb.output()) + "\n";
            System.out.printf(
                    "$ tailrace %s (%d s)%n%s", arguments, (System.nanoTime() - start) / 1_000_000_000, output);
            assertThat(exitCode).as(output).isZero();
            return output;
        }
    }
}
