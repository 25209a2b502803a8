package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.KafkaTools;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

/** Tests where the receiving of a topic begins, and that no later seek goes back past that place unasked. */
@RealParts
class InboundBeginningTest {

    private static final String SEEK = "subscriptions seek shop --to ";
    private static final String OFFSETS =
            "SELECT string_agg(next_offset::text, ' ' ORDER BY partition) FROM tailrace.inbound_position";
    private static final Duration OLD = Duration.ofDays(60);
    private static final Map<String, String> KEPT = Map.of("retention.ms", "-1");

    /** The records have no ids, so nothing but the offsets can prevent a second effect. */
    @Test
    @Tag("long")
    void takesOverFromASpringListenerWithoutGapOrRepeat(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 3);
        try (VerifiedPipeline pipeline =
                receiving(stack, settings -> settings.with("subscriptions.billing.from", "latest"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            List<String> heard = new CopyOnWriteArrayList<>();
            ContainerProperties properties = new ContainerProperties(topic);
            properties.setPollTimeout(200);
            properties.setMessageListener((MessageListener<String, String>)
                    (ConsumerRecord<String, String> record) -> heard.add(record.value()));
            var listener = new KafkaMessageListenerContainer<>(
                    new DefaultKafkaConsumerFactory<String, String>(member(stack)), properties);
            listener.start();
            try {
                send(pipeline, topic, 1, Duration.ofMinutes(50), 11);
                send(pipeline, topic, 0, Duration.ofMinutes(10), 1, 2, 3);
                await().atMost(TIMEOUT).until(() -> heard.size() == 4);
                assertThat(pipeline.parts.run(SEEK + "group:" + group(stack), 3))
                        .contains("still reads");
            } finally {
                listener.stop();
            }
            // No time separates the handled records from the others.
            send(pipeline, topic, 1, Duration.ofMinutes(40), 12, 13);
            send(pipeline, topic, 0, Duration.ZERO, 4);

            pipeline.parts.run(SEEK + "group:" + group(stack));
            pipeline.startExecutor();
            awaitEffects(pipeline, 0, 4);
            awaitEffects(pipeline, 1, 12, 13);

            assertThat(pipeline.parts.run(SEEK + "2h")).contains("limited: 4 offsets that this service never received");
            send(pipeline, topic, 0, Duration.ZERO, 5);
            send(pipeline, topic, 1, Duration.ZERO, 14);
            awaitEffects(pipeline, 0, 4, 5);
            awaitEffects(pipeline, 1, 12, 13, 14);

            pipeline.parts.run(SEEK + "2h --accept-repeats");
            awaitEffects(pipeline, 0, 4, 5, 1, 2, 3);
        }
    }

    @Test
    @Tag("long")
    void onlyASubscriptionFromLatestSkipsTheHistory(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 1, KEPT);
        String later = stack.namespace() + ".later";
        try (VerifiedPipeline pipeline = receiving(
                stack,
                settings -> settings.with("subscriptions.billing.from", "latest")
                        .subscription("archive", SOLD)
                        .with("inbound.shop.topics", topic + "," + later))) {
            Handlers handlers = Handlers.builder()
                    .add(new BillingHandler())
                    .add(EventHandler.of("archive", SOLD, Object.class, (_, _) -> Result.success()))
                    .build();
            send(pipeline, topic, 0, OLD, 1, 2);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            // The receiver cannot look at the topic before the third record is there.
            stack.execute("ALTER TABLE tailrace.inbound_position RENAME TO absent");
            pipeline.parts.launch(PipelineStage.EXECUTOR, pipeline.parts.newExecutor(handlers));
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.parts.health(PipelineStage.EXECUTOR).isReady());
            send(pipeline, topic, 0, Duration.ZERO, 3);
            stack.execute("ALTER TABLE tailrace.absent RENAME TO inbound_position");
            awaitEffects(pipeline, 0, 3);
            send(pipeline, topic, 0, OLD, 4);
            awaitEffects(pipeline, 0, 3, 4);

            pipeline.parts.stop(PipelineStage.EXECUTOR);
            stack.createTopic("later", 2, KEPT);
            send(pipeline, later, 1, OLD, 11);
            stack.execute("DELETE FROM tailrace.outbox");
            assertThat(pipeline.parts.run(SEEK + "earliest --topic " + topic)).doesNotContain("limited:");
            pipeline.parts.run("reconcile --since 1h");
            send(pipeline, topic, 0, Duration.ZERO, 5);
            pipeline.parts.launch(PipelineStage.EXECUTOR, pipeline.parts.newExecutor(handlers));

            awaitEffects(pipeline, 1, 11);
            awaitEffects(pipeline, 0, 3, 4, 5);
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.queryLong(
                                    "SELECT count(*) FROM tailrace.delivery WHERE subscription = 'archive'")
                            == 6);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(pipeline.parts.run("verify --since 1h"))
                            .contains("Clean", "older than the subscription"));

            AdminCalls.await(pipeline.admin
                    .alterConsumerGroupOffsets(
                            group(stack), Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
                    .all());
            assertThat(pipeline.parts.run(SEEK + "group:" + group(stack) + " --topic " + topic))
                    .contains("overlap:");
            awaitEffects(pipeline, 0, 3, 4, 5, 2);
        }
    }

    @Test
    @Tag("long")
    void aSeekBackGivesALaterSubscriptionNoPurgedEvent(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 1, KEPT);
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack, settings -> settings.with("inbound.shop.topics", topic).with("inbound.shop.event-name", SOLD))) {
            pipeline.parts.createTopics(
                    pipeline.admin,
                    stack.bootstrapServers(),
                    pipeline.parts.topics().subscriptionStream());
            // A seek before the first start leaves no history.
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE).run(SEEK + "earliest");
            pipeline.startExecutor();
            send(pipeline, topic, 0, OLD, 1);
            send(pipeline, topic, 0, Duration.ZERO, 2);
            pipeline.awaitRecords(pipeline.parts.topics().subscriptionStream(), 2);
            pipeline.stopExecutor();
            // This record is older than the subscription too, but is received after its start.
            send(pipeline, topic, 0, OLD, 3);
            pipeline.parts.configure(
                    settings -> settings.subscription(BILLING, SOLD).with("subscriptions.billing.from", "latest"));
            pipeline.startExecutor();
            awaitEffects(pipeline, 0, 3);

            // Upkeep has purged the events, and has also forgotten the first record.
            stack.execute(
                    "DELETE FROM tailrace.inbound_record WHERE event_id IN (SELECT id FROM tailrace.outbox WHERE payload ->> 'n' = '1')",
                    "DELETE FROM tailrace.outbox");
            pipeline.parts.run(SEEK + "earliest --accept-repeats");
            send(pipeline, topic, 0, Duration.ZERO, 4);

            await().atMost(TIMEOUT).until(() -> pipeline.app.effectsOf("k0").contains(4));
            assertThat(pipeline.app.effectsOf("k0")).containsExactly(3, 4);
            assertThat(pipeline.app.queryLong("SELECT count(*) FROM tailrace.outbox"))
                    .isEqualTo(4);
        }
    }

    @Test
    void goesBackOnlyOverWhatWasReceivedAndIsRemembered(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 1, KEPT);
        try (VerifiedPipeline pipeline = withoutParts(stack)) {
            send(pipeline, topic, 0, OLD, 1, 2);
            send(pipeline, topic, 0, Duration.ofHours(3), 3, 4);
            send(pipeline, topic, 0, Duration.ofHours(1), 5, 6);
            seek(pipeline, "latest", "6");
            seek(pipeline, "earliest", "0");

            // However old these records are, their inbox rows are new.
            receiveUpTo(stack, 3);
            seek(pipeline, "earliest", "0");
            assertThat(seek(pipeline, "2h -o json", "4")).contains("\"skipped\" : 1");

            receiveUpTo(stack, 6);
            assertThat(seek(pipeline, "earliest", "4")).contains("limited: 1 offset that", "--accept-repeats");
            seek(pipeline, "latest", "6");
            stack.execute("UPDATE tailrace.inbound_position SET created_at = now() - interval '60 days'");
            assertThat(seek(pipeline, "earliest --accept-repeats -o json", "0"))
                    .contains("\"repeated\" : 5", "\"unread\" : 1", "included: 2 offsets from before");

            receiveUpTo(stack, 6);
            assertThat(seek(pipeline, "earliest", "2")).contains("limited: 2 offsets from before");

            stack.execute(
                    "DELETE FROM tailrace.inbound_start",
                    "UPDATE tailrace.inbound_position SET start_offset = 0, earlier_ranges = '{}', history_end = 0, created_at = NULL");
            receiveUpTo(stack, 6);
            assertThat(seek(pipeline, "earliest", "2")).contains("did not store where reading began");
        }
    }

    @Test
    void takesOverAGroupExactlyOrNotAtAll(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 3);
        String group = "group:" + group(stack);
        try (VerifiedPipeline pipeline = withoutParts(stack);
                KafkaConsumer<String, String> other = new KafkaConsumer<>(member(stack))) {
            send(pipeline, topic, 0, Duration.ZERO, 1, 2);
            send(pipeline, topic, 1, Duration.ZERO, 11);
            assertThat(pipeline.parts.run(SEEK + "group:", 2)).contains("id is missing");
            assertThat(pipeline.parts.run(SEEK + group, 3)).contains("has no offsets for");
            other.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(3)));
            String refusal = pipeline.parts.run(SEEK + group, 3);
            assertThat(refusal).contains("holds 0 to 2", "has no offset in " + topic + "-1");
            assertThat(pipeline.app.queryString(OFFSETS)).isEqualTo("null");

            Pattern.compile("(kafka-consumer-groups.sh .*? --execute), with (--[a-z-]+)")
                    .matcher(refusal.replace("<broker>", stack.bootstrapServers()))
                    .results()
                    .forEach(advice -> KafkaTools.run(advice.group(1) + " " + advice.group(2)));
            seek(pipeline, group, "0 0 0");
            stack.execute("DELETE FROM tailrace.inbound_position; DELETE FROM tailrace.inbound_start");

            other.commitSync(Map.of(
                    new TopicPartition(topic, 0),
                    new OffsetAndMetadata(2),
                    new TopicPartition(topic, 1),
                    new OffsetAndMetadata(0)));
            other.subscribe(List.of(pipeline.sales));
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .until(() -> other.poll(Duration.ofMillis(100)).isEmpty()
                            && !other.assignment().isEmpty());
            seek(pipeline, group, "2 0 0");

            stack.execute("INSERT INTO tailrace.inbound_start VALUES ('%s', now())".formatted(topic));
            seek(pipeline, "earliest", "2 0 0");
            seek(pipeline, "latest", "2 1 0");
            assertThat(pipeline.parts.run(SEEK + group, 3)).contains("--accept-repeats");
            seek(pipeline, group + " --accept-repeats", "2 0 0");
        }
    }

    @Test
    void aSecondGroupSkipsNothingOfTheFirstSubscription(Stack stack) throws SQLException {
        String topic = stack.createTopic("sender", 1);
        String group = "group:" + group(stack);
        try (VerifiedPipeline pipeline = withoutParts(stack);
                KafkaConsumer<String, String> listener = new KafkaConsumer<>(member(stack))) {
            send(pipeline, topic, 0, Duration.ZERO, 1, 2, 3);
            seek(pipeline, "earliest", "0");
            stack.execute("UPDATE tailrace.inbound_position SET next_offset = 2");

            listener.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(3)));
            assertThat(pipeline.parts.run(SEEK + group, 3)).contains("subscriptions would miss 1 offset");
            assertThat(pipeline.app.queryString(OFFSETS)).isEqualTo("2");

            listener.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2)));
            assertThat(pipeline.parts.run(SEEK + group)).contains("2 offsets that the group has read", "from: latest");
        }
    }

    private static VerifiedPipeline receiving(Stack stack, UnaryOperator<PipelineSettings> change) throws SQLException {
        return new VerifiedPipeline(
                stack,
                settings -> change.apply(settings.subscription(BILLING, SOLD)
                        .with("inbound.shop.topics", stack.namespace() + ".sender")
                        .with("inbound.shop.event-name", SOLD)));
    }

    private static VerifiedPipeline withoutParts(Stack stack) throws SQLException {
        VerifiedPipeline pipeline = receiving(stack, settings -> settings);
        pipeline.parts.createTopics(
                pipeline.admin,
                stack.bootstrapServers(),
                pipeline.parts.topics().subscriptionStream());
        return pipeline;
    }

    private static String group(Stack stack) {
        return stack.namespace() + ".OldListener";
    }

    private static Map<String, Object> member(Stack stack) {
        return Map.of(
                "bootstrap.servers",
                stack.bootstrapServers(),
                "group.id",
                group(stack),
                "auto.offset.reset",
                "earliest",
                "key.deserializer",
                StringDeserializer.class,
                "value.deserializer",
                StringDeserializer.class);
    }

    private static String seek(VerifiedPipeline pipeline, String target, String expectedOffsets) throws SQLException {
        String output = pipeline.parts.run(SEEK + target);
        assertThat(pipeline.app.queryString(OFFSETS)).as(output).isEqualTo(expectedOffsets);
        return output;
    }

    private static void receiveUpTo(Stack stack, int offset) throws SQLException {
        stack.execute("UPDATE tailrace.inbound_position SET next_offset = " + offset);
    }

    /** Each partition has one key. */
    private static void send(VerifiedPipeline pipeline, String topic, int partition, Duration age, int... numbers) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(pipeline.parts.config().kafka()))) {
            for (int n : numbers) {
                AdminCalls.await(producer.send(new ProducerRecord<>(
                        topic,
                        partition,
                        Instant.now().minus(age).toEpochMilli(),
                        Bytes.utf8("k" + partition).array(),
                        Bytes.utf8("{\"n\": " + n + "}").array())));
            }
        }
    }

    private static void awaitEffects(VerifiedPipeline pipeline, int partition, Integer... expected)
            throws SQLException {
        await().atMost(TIMEOUT)
                .until(() -> pipeline.app.effectsOf("k" + partition).size() >= expected.length);
        assertThat(pipeline.app.effectsOf("k" + partition)).containsExactly(expected);
    }
}
