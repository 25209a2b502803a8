package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.movein.MovedTable.Column;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.kafka.support.serializer.JacksonJsonSerializer;

/**
 * Receives from senders that others wrote, and compares the effects with what a plain consumer reads from the same topics.
 * Each record must be handled in order, be a dead letter, or be a true repeat.
 *
 * <p>The comparison uses none of Tailrace's ids, names or keys. It knows a record by its value, and a true repeat from the
 * sender, which notes what it sends again. No setting says how to identify or order a record.
 */
@RealParts
@Tag("long")
class ForeignSendersTest {

    private static final String SUBSCRIPTION = "everything";
    private static final String TOMBSTONE = "tombstone";

    /** An event with this word fails once, so that its successors overtake it unless something keeps them in order. */
    private static final String FLAKY = "flaky";

    private static final int ORDERS = 10;
    private static final int INVOICES = 6;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Its type header has a dollar sign. */
    record Renamed(String customer, String name) {}

    private record Position(String topic, int partition, long offset) {}

    private final Set<Position> resent = new HashSet<>();

    @Test
    void eachRecordOfAPlainConsumerIsHandledInOrderOrIsADeadLetterOrARepeat(Stack stack, @TempDir Path directory)
            throws Exception {
        String orders = stack.neighbour().createTopic("events.sales", 2);
        String invoices = stack.createTopic("events.billing", 2);
        String lines = stack.createTopic("lines", 2);
        String answers = stack.createTopic("answers", 2);
        String customers = stack.createTopic("customers", 2);
        String clicks = stack.createTopic("clicks", 2);
        String stock = stack.createTopic("stock", 2);

        StreamsBuilder topology = new StreamsBuilder();
        topology.<String, String>stream(orders)
                .flatMapValues(order -> IntStream.rangeClosed(1, 3)
                        .mapToObj(line -> "{\"line\":%d,\"of\":%s}".formatted(line, order))
                        .toList())
                .to(lines);
        topology.<String, String>stream(invoices)
                .mapValues(invoice -> "{\"approved\":" + invoice + "}")
                .to(answers);

        try (TestPipeline shop = TestPipeline.migrated(stack.neighbour(), ForeignSendersTest::small);
                TestPipeline billing = TestPipeline.migrated(
                        stack,
                        settings -> small(settings)
                                .subscription(SUBSCRIPTION, "*")
                                .with("inbound.streams.topics", lines + "," + answers)
                                .with("inbound.crm.topics", customers)
                                .with("inbound.crm.event-name", "crm.{__TypeId__:deleted}")
                                .with("inbound.web.topics", clicks)
                                .with("inbound.web.event-name", "web.clicked")
                                .with("inbound.warehouse.topics", stock)
                                .with("inbound.warehouse.event-name", "stock.{eventType}"));
                KafkaStreams streams = new KafkaStreams(topology.build(), streamsConfig(stack, directory))) {
            stack.execute("CREATE TABLE public.handled (turn serial, value text)");
            streams.start();
            shop.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            billing.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            billing.launch(
                    PipelineStage.EXECUTOR,
                    billing.newExecutor(Handlers.builder().add(new Recorder()).build()));

            publish(stack.neighbour(), "sales.order-placed", ORDERS);
            publish(stack, "billing.invoice-written", INVOICES);
            sendWithSpring(stack, customers, clicks);
            sendWithDebezium(stack, stock);
            stack.reader().awaitCount(3 * ORDERS + INVOICES, TIMEOUT, lines, answers);

            List<ConsumerRecord<byte[], byte[]>> seen = stack.reader().read(lines, answers, customers, clicks, stock);
            awaitIdle(stack, seen.size());
            assertAccountedFor(seen, billing);
            assertThat(billing.run("verify --since 1h")).contains("Clean");
        }
    }

    private void assertAccountedFor(List<ConsumerRecord<byte[], byte[]>> seen, TestPipeline billing)
            throws SQLException {
        List<String> handled =
                new SqlRunner(billing.stack().jdbcUrl()).texts("SELECT value FROM public.handled ORDER BY turn");
        List<Position> dead = Stream.of(Topics.EVENTS, SUBSCRIPTION)
                .flatMap(channel -> billing.deadLetters().list(channel, DeadLetterFilter.ALL).stream())
                .map(letter -> Received.of(letter.headers()).orElseThrow())
                .map(mark -> new Position(mark.topic(), mark.partition(), mark.offset()))
                .toList();

        Map<String, List<String>> sequences = new TreeMap<>();
        for (ConsumerRecord<byte[], byte[]> record : seen) {
            Position position = new Position(record.topic(), record.partition(), record.offset());
            if (!resent.contains(position) && !dead.contains(position)) {
                String sequence =
                        "%s-%d, key %s".formatted(record.topic(), record.partition(), TopicReader.text(record.key()));
                sequences
                        .computeIfAbsent(sequence, _ -> new ArrayList<>())
                        .add(Objects.requireNonNullElse(TopicReader.text(record.value()), TOMBSTONE));
            }
        }
        assertSoftly(softly -> {
            sequences.forEach((sequence, values) -> softly.assertThat(
                            handled.stream().filter(values::contains).toList())
                    .as(sequence)
                    .isEqualTo(values));
            softly.assertThat(handled.size() - INVOICES + dead.size() + resent.size())
                    .as("handled, dead and resent records")
                    .isEqualTo(seen.size());
            softly.assertThat(dead)
                    .as("dead letters, of which a listener would have none")
                    .isEmpty();
        });
    }

    /** Does not wait for the expected effects, so that a lost record fails the comparison instead of a timeout. */
    private static void awaitIdle(Stack stack, int records) {
        String isIdle = """
                SELECT count(*) WHERE (SELECT sum(next_offset) FROM tailrace.inbound_position) = %d AND NOT EXISTS (
                    SELECT FROM tailrace.outbox WHERE event_name <> '%s'
                       AND id NOT IN (SELECT event_id FROM tailrace.delivery WHERE status <> 'PENDING'))""".formatted(records, Received.UNREADABLE_NAME);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> TestApplication.attach(stack).queryLong(isIdle) == 1);
    }

    private static PipelineSettings small(PipelineSettings settings) {
        return settings.with("topics.partitions", "2")
                .with("engine.heartbeat-interval", "200ms")
                .route("sales.*")
                .route("billing.*");
    }

    private static StreamsConfig streamsConfig(Stack stack, Path directory) {
        return new StreamsConfig(Map.of(
                StreamsConfig.APPLICATION_ID_CONFIG,
                stack.namespace() + ".foreign",
                StreamsConfig.BOOTSTRAP_SERVERS_CONFIG,
                stack.bootstrapServers(),
                StreamsConfig.STATE_DIR_CONFIG,
                directory.toString(),
                StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG,
                Serdes.StringSerde.class,
                StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG,
                Serdes.StringSerde.class,
                StreamsConfig.consumerPrefix("isolation.level"),
                "read_committed"));
    }

    private static void publish(Stack service, String name, int count) throws SQLException {
        service.execute("""
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
                SELECT '%s', 'key-' || mod(n, 2), to_json(n) FROM generate_series(1, %d) n""".formatted(name, count));
    }

    private static void sendWithSpring(Stack stack, String customers, String clicks) {
        try (KafkaProducer<String, Object> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", stack.bootstrapServers()),
                new StringSerializer(),
                new JacksonJsonSerializer<>())) {
            for (String name : List.of(FLAKY, "Ada", "Bea", "Ada", "Ada")) {
                AdminCalls.await(producer.send(new ProducerRecord<>(customers, "7", new Renamed("7", name))));
            }
            AdminCalls.await(producer.send(new ProducerRecord<>(customers, "7", null)));
            AdminCalls.await(producer.send(new ProducerRecord<>(customers, "7", new Renamed("7", "Cy"))));

            // Spring Cloud Stream orders like this: it chooses the partition, and sets no key.
            for (int n = 0; n < 20; n++) {
                Object click = Map.of(n < 2 ? FLAKY : "click", n);
                AdminCalls.await(producer.send(new ProducerRecord<>(clicks, n % 2, null, click)));
            }
        }
    }

    /** The connector goes back twice, as it does after a crash. The rows 1 and 5 differ only in their ids. */
    private void sendWithDebezium(Stack stack, String topic) throws Exception {
        String text = "org.apache.kafka.connect.storage.StringConverter";
        MovedTable table = new MovedTable(
                "warehouse.public.outbox",
                "warehouse",
                Map.of("table.fields.additional.placement", "type:header:eventType"),
                Map.of("key.converter", text, "value.converter", text),
                List.of(
                        new Column("id", "uuid", -1, "", false),
                        new Column("aggregatetype", "text", -1, "", false),
                        new Column("aggregateid", "text", -1, "", false),
                        new Column("type", "text", -1, "", false),
                        new Column("payload", "json", -1, "", false)));
        Set<Integer> sent = new HashSet<>();
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", stack.bootstrapServers()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            int run = 0;
            for (List<Integer> rows : List.of(List.of(1, 2, 3, 4), List.of(2, 3, 4, 5), List.of(1, 2, 3, 4, 5, 6))) {
                EventRouterConverter router = new EventRouterConverter("run-" + ++run, table);
                for (int row : rows) {
                    RecordMetadata written = AdminCalls.await(producer.send(route(router, row, topic)));
                    if (!sent.add(row)) {
                        resent.add(new Position(topic, written.partition(), written.offset()));
                    }
                }
            }
        }
    }

    /** The converter runs Debezium's {@code EventRouter}, and wraps the key and headers of its record. */
    @SuppressWarnings("NullAway") // It does not see a nullable type argument in another module.
    private static ProducerRecord<byte[], byte[]> route(EventRouterConverter router, int row, String topic)
            throws Exception {
        EventRouterConverter.Converted routed = router.convert(List.of(
                new UUID(7, row).toString(), "stock", "item-" + (row % 2), "Counted", "{\"stock\":" + (row % 4) + "}"));
        byte[] key = null;
        RecordHeaders headers = new RecordHeaders();
        for (Headers.Entry entry : routed.headers().entries()) {
            if (entry.key().equals(VerbatimHeaders.KEY)) {
                key = entry.array();
            } else if (entry.key().startsWith(VerbatimHeaders.HEADER_PREFIX)) {
                headers.add(entry.key().substring(VerbatimHeaders.HEADER_PREFIX.length()), entry.array());
            }
        }
        return new ProducerRecord<>(topic, null, key, routed.value(), headers);
    }

    /** Stores each payload in the event's transaction. */
    private static final class Recorder implements EventHandler {

        @Override
        public String subscription() {
            return SUBSCRIPTION;
        }

        @Override
        public Result handle(EventContext event) throws SQLException {
            String value = event.payload().map(Bytes::utf8).orElse(TOMBSTONE);
            try (PreparedStatement insert =
                    event.connection().prepareStatement("INSERT INTO public.handled (value) VALUES (?)")) {
                insert.setString(1, value);
                insert.execute();
            }
            return value.contains(FLAKY) && event.attempt() == 1 ? Result.failure("not yet") : Result.success();
        }
    }
}
