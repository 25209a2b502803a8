package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.inbound.InboundSeek;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.RegistryServer;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Follows what Tailrace advises about received topics, and compares the handler's effects with what was sent. */
@RealParts
@Tag("long")
class InboundAdviceTest {

    private static final String ADVISED_ID = "[Ss]et inbound\\.shop\\.event-id to (\\w+)";

    private final Instant sent = Instant.now().minus(Duration.ofHours(1)).truncatedTo(ChronoUnit.MILLIS);

    @Test
    void theAdviceOnSharedIdsLosesNothingAndBringsDroppedRecordsBack(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 1);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace.executor.inbound");
        logger.addAppender(log);
        try (VerifiedPipeline pipeline = receiving(stack, topic)) {
            send(pipeline, topic, _ -> "snapshot", 1, 2);
            awaitEffects(pipeline, topic, 1, 2);
            restartWithId(pipeline, find(ADVISED_ID, pipeline.parts.run("status")));
            send(pipeline, topic, _ -> "snapshot", 3, 4);
            awaitEffects(pipeline, topic, 1, 2, 3, 4);
            assertThat(pipeline.parts.run("status")).doesNotContainPattern(ADVISED_ID);

            restartWithId(pipeline, "{id}");
            send(pipeline, topic, n -> n < 8 ? "bulk" : "single", 5, 6, 7, 8);
            awaitEffects(pipeline, topic, 1, 2, 3, 4, 5, 8);
            String status = pipeline.parts.run("status");
            assertThat(status).contains("WARNING", "were dropped");
            await().atMost(TIMEOUT)
                    .until(() -> log.list.stream()
                            .anyMatch(line -> line.getFormattedMessage().contains("was dropped")));

            restartWithId(pipeline, find(ADVISED_ID, status));
            assertThat(pipeline.parts.run("status"))
                    .as("the records are still missing")
                    .contains("were dropped");
            pipeline.parts.run(find("tailrace (subscriptions seek .*)", status));
            send(pipeline, topic, _ -> "bulk", 9);
            awaitEffects(pipeline, topic, 1, 2, 3, 4, 5, 8, 6, 7, 9);
            assertThat(pipeline.parts.run("status")).doesNotContainPattern(ADVISED_ID);
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void aRefilledTopicRepeatsEventsOnlyIfTheOperatorAcceptsIt(Stack stack) throws SQLException {
        String plain = stack.createTopic("plain", 1);
        String identified = stack.createTopic("identified", 1);
        try (VerifiedPipeline pipeline = receiving(stack, plain + "," + identified)) {
            send(pipeline, plain, _ -> "", 1, 2);
            send(pipeline, identified, Integer::toString, 1, 2);
            awaitEffects(pipeline, plain, 1, 2);
            awaitEffects(pipeline, identified, 1, 2);

            pipeline.stopExecutor();
            AdminCalls.await(
                    pipeline.admin.deleteTopics(List.of(plain, identified)).all());
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(stack.topics()).doesNotContain(plain, identified));
            send(pipeline, stack.createTopic("plain", 1), _ -> "", 1, 2, 3);
            send(pipeline, stack.createTopic("identified", 1), Integer::toString, 1, 2, 3);
            pipeline.startExecutor();
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.queryLong("SELECT count(refusal) FROM tailrace.inbound_position") == 2);
            String status = pipeline.parts.run("status");

            stack.execute("UPDATE tailrace.inbound_position SET created_at = now() - interval '2 hours'");
            assertThatSkipStaysValidWhileInboxForgets(pipeline, identified);
            pipeline.parts.configure(settings -> settings.with("inbound.shop.event-id", "position"));
            assertThat(pipeline.parts.run(advisedSeek(status, identified), 3)).contains("up to 2 records");
            pipeline.parts.configure(settings -> settings.with("inbound.shop.event-id", "{id}"));
            pipeline.parts.run(advisedSeek(status, identified));
            awaitEffects(pipeline, identified, 1, 2, 3);

            // The second record's timestamp is now ahead of the database's clock.
            stack.execute("UPDATE tailrace.inbound_position SET updated_at = '%s' WHERE topic = '%s'"
                    .formatted(sent.plusMillis(1), plain));
            String refusal = pipeline.parts.run(advisedSeek(status, plain), 3);
            assertThat(refusal).contains("up to 2 records");
            assertThat(pipeline.parts.run(
                            find("clock was ahead.*tailrace (subscriptions seek .*)", refusal) + " --dry-run -o json"))
                    .contains("\"repeated\" : 1", "\"skipped\" : 1");
            assertThat(pipeline.parts.run("subscriptions seek shop --topic %s --to 2h".formatted(plain), 3))
                    .contains("repeat this command with --accept-repeats")
                    .doesNotContain("earliest");
            assertThat(pipeline.parts.run(
                            find("tailrace (subscriptions seek .* --accept-repeats)", refusal) + " -o json"))
                    .contains("\"repeated\" : 2", "\"skipped\" : 0");
            awaitEffects(pipeline, plain, 1, 2, 1, 2, 3);
        }
    }

    /** Read with the second schema, the unread record of the first would take effect with the number 7. */
    @Test
    void theAdviceOnAReusedSchemaIdMisreadsNoRecord(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 1);
        RegistryServer registry = RegistryServer.shared();
        String url = registry.url().toString();
        byte id = registerAsFirst(registry, "n", "fail");
        try (VerifiedPipeline pipeline = receiving(
                stack,
                topic,
                settings -> settings.with("contracts.registry.url", url).with("inbound.shop.encoding", "registry"))) {
            sendAvro(pipeline, topic, 1, id, 1, 0);
            awaitEffects(pipeline, topic, 1);
            pipeline.stopExecutor();
            sendAvro(pipeline, topic, 2, id, 0, 7);
            assertThat(registerAsFirst(registry, "fail", "n")).isEqualTo(id);
            sendAvro(pipeline, topic, 3, id, 0, 3);
            pipeline.startExecutor();
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(pipeline.app.queryString("SELECT waiting FROM tailrace.inbound_position"))
                                    .contains("a seek past them", "another name of its host"));

            pipeline.parts.run("subscriptions seek shop --to " + sent.plusMillis(3));
            pipeline.stopExecutor();
            pipeline.parts.configure(
                    settings -> settings.with("contracts.registry.url", url.replace("127.0.0.1", "localhost")));
            pipeline.startExecutor();

            awaitEffects(pipeline, topic, 1, 3);
        }
    }

    /** Empties the registry, and returns the id that it then gives to a record of two numbers. */
    private static byte registerAsFirst(RegistryServer registry, String first, String second) {
        registry.restartEmpty();
        String schema = """
                {"type": "record", "name": "Job", "fields": [{"name": "%s", "type": "int"}, {"name": "%s", "type": "int"}]}""".formatted(first, second);
        String body = "{\"schema\": \"%s\"}".formatted(schema.replace("\"", "\\\""));
        return Byte.parseByte(find("(\\d+)", registry.call("POST", "/subjects/reused/versions", body)));
    }

    /** Avro writes a small number as one byte of twice its value. */
    private void sendAvro(VerifiedPipeline pipeline, String topic, int n, byte id, int first, int second) {
        byte[] value = {0, 0, 0, 0, id, (byte) (2 * first), (byte) (2 * second)};
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(pipeline.parts.config().kafka()))) {
            AdminCalls.await(producer.send(
                    new ProducerRecord<>(topic, 0, sent.toEpochMilli() + n, topic.getBytes(UTF_8), value)));
        }
    }

    /** The inbox has forgotten the first record at the refusal, and the second one a minute later. */
    private void assertThatSkipStaysValidWhileInboxForgets(VerifiedPipeline pipeline, String topic) {
        TailraceConfig config = pipeline.parts.config();
        Duration memory = Duration.between(config.retention().oldestDeduplicated(sent), sent);
        Clock clock = Clock.fixed(sent.plusMillis(2).plus(memory), ZoneOffset.UTC);
        Throwable refusal = catchThrowable(
                () -> new InboundSeek(config, "shop", clock).run(InboundSeek.EARLIEST, Optional.of(topic), true));
        Instant printed = Instant.parse(find("skip them: .* --to '?([^' ]+Z)", String.valueOf(refusal)));

        InboundSeek later = new InboundSeek(config, "shop", Clock.offset(clock, Duration.ofMinutes(1)));
        assertThat(later.run(printed, Optional.of(topic), true))
                .extracting(InboundSeek.Move::to)
                .containsExactly(2L);
    }

    private static VerifiedPipeline receiving(Stack stack, String topics) throws SQLException {
        return receiving(stack, topics, settings -> settings);
    }

    private static VerifiedPipeline receiving(Stack stack, String topics, UnaryOperator<PipelineSettings> change)
            throws SQLException {
        VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> change.apply(settings)
                        .subscription(BILLING, SOLD)
                        .with("inbound.shop.topics", topics)
                        .with("inbound.shop.event-name", SOLD));
        pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        pipeline.startExecutor();
        return pipeline;
    }

    private static void restartWithId(VerifiedPipeline pipeline, String eventId) {
        pipeline.stopExecutor();
        pipeline.parts.configure(settings -> settings.with("inbound.shop.event-id", eventId));
        pipeline.startExecutor();
    }

    /** A record's key is its topic, and its timestamp depends only on its number, so that a copy keeps it. */
    private void send(VerifiedPipeline pipeline, String topic, IntFunction<String> id, int... numbers) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(pipeline.parts.config().kafka()))) {
            for (int n : numbers) {
                var record = new ProducerRecord<>(
                        topic,
                        0,
                        sent.toEpochMilli() + n,
                        topic.getBytes(UTF_8),
                        ("{\"n\":" + n + "}").getBytes(UTF_8));
                if (!id.apply(n).isEmpty()) {
                    record.headers().add("id", id.apply(n).getBytes(UTF_8));
                }
                AdminCalls.await(producer.send(record));
            }
        }
    }

    private static void awaitEffects(VerifiedPipeline pipeline, String key, Integer... expected) throws SQLException {
        await().atMost(TIMEOUT).until(() -> pipeline.app.effectsOf(key).size() >= expected.length);
        assertThat(pipeline.app.effectsOf(key)).containsExactly(expected);
    }

    private static String advisedSeek(String status, String topic) {
        return find("tailrace (subscriptions seek .*" + Pattern.quote(topic) + ".*) --dry-run", status);
    }

    private static String find(String pattern, String output) {
        Matcher found = Pattern.compile(pattern).matcher(output);
        assertThat(found.find()).as("%s in %s", pattern, output).isTrue();
        return found.group(1);
    }
}
