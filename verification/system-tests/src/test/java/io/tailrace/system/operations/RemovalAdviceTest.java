package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.KafkaTools;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows the advice to remove a source or to delete topics, and accounts for the rows of all that remains. */
@RealParts
@Tag("long")
class RemovalAdviceTest {

    private static final String DIES = "{\"n\": %d, \"rejectUnless\": \"mended\"}";
    private static final String COMMAND_WITH_ID = """
            INSERT INTO tailrace.internal_command (id, command_name, ordering_key, tenant_id, payload)
            VALUES ('%s', '%s', 'order-1', 'tenant-1', '%s') RETURNING id""";

    @Test
    void removedSourceLeavesNoDeadLetterAndTakesNoneOfAnother(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            String database = stack.anotherDatabase("second");
            TestApplication second =
                    TestApplication.create(new SqlRunner(stack.postgres().jdbcUrl(database)));
            UnaryOperator<PipelineSettings> ofSecond = settings -> settings.with("source.database", database);
            pipeline.parts.run(ofSecond, "db migrate", 0);
            TailraceConfig removed = pipeline.parts.config(ofSecond);
            String source = " --source " + removed.source().name();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            UUID kept = pipeline.app.insertCommand("order-1", DIES.formatted(1));

            try (Part engine = PipelineStage.ENGINE.create(removed);
                    Part executor = PipelineStage.EXECUTOR.create(removed)) {
                engine.start();
                executor.start();
                // Only --source tells apart two rows with one id.
                second.queryString(COMMAND_WITH_ID.formatted(kept, EffectHandler.NAME, DIES.formatted(2)));
                second.insertCommand("order-2", DIES.formatted(2));
                second.insertEvent("unrouted.event", "order-1", 3);
                pipeline.awaitRecords(pipeline.parts.topics().deadLetters(Topics.COMMANDS), 3);
                pipeline.awaitRecords(pipeline.parts.topics().deadLetters(Topics.EVENTS), 1);

                second.switchOn("mended");
                pipeline.parts.run(ofSecond, "dlq replay --key order-2" + source, 0);
                pipeline.parts.run(ofSecond, "dlq discard --key order-1 --why retired" + source, 0);
                await().atMost(TIMEOUT).until(() -> !second.effects().isEmpty());
            }
            pipeline.parts.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);

            assertThat(deadLetters(pipeline, Topics.EVENTS)).isEmpty();
            assertThat(deadLetters(pipeline, Topics.COMMANDS)).containsExactly(kept.toString());
            pipeline.app.switchOn("mended");
            pipeline.parts.run("dlq replay --all");
            await().atMost(TIMEOUT).until(() -> !pipeline.app.effects().isEmpty());
            assertThat(pipeline.app.effectsOf("order-1")).containsExactly(1);
            assertThat(second.numberedEffects(Topics.COMMANDS)).containsExactly("order-2/2");
        }
    }

    @Test
    void topicsOfForgottenSubscriptionHoldNothingOfAnother(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .with("subscriptions.billing.retry.max-attempts", "1000")
                        .subscription("shipping", "sales.*"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.parts.configure(settings -> settings.without("subscriptions.shipping"));
            pipeline.startExecutor();
            stack.execute(
                    "SELECT tailrace.emit('%s', 'order-1', '{\"n\": 1, \"unless\": \"mended\"}')".formatted(SOLD));
            pipeline.app.insertEvent(SOLD, "order-1", 2);
            await().atMost(TIMEOUT).until(() -> pipeline.app.queryLong("SELECT count(*) FROM tailrace.delivery") == 2);
            pipeline.parts.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);

            List<String> listed = Pattern.compile(Pattern.quote(stack.namespace()) + "(\\.[\\w-]+)+")
                    .matcher(pipeline.parts.run("subscriptions forget shipping --why retired"))
                    .results()
                    .map(MatchResult::group)
                    .toList();
            assertThat(listed).hasSize(3);
            listed.forEach(topic -> delete(stack, topic));
            pipeline.parts.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);
            pipeline.app.switchOn("mended");
            pipeline.app.insertEvent(SOLD, "order-1", 3);

            await().atMost(TIMEOUT).until(() -> pipeline.app.effects().size() >= 3);
            assertThat(pipeline.app.effectsOf("order-1")).containsExactly(1, 2, 3);
            assertThat(stack.topics()).doesNotContainAnyElementsOf(listed);
        }
    }

    @Test
    void rawTopicThatAnotherProgramWroteToIsFilledAgain(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            String raw = pipeline.parts.topics().rawEvents();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitRecords(pipeline.sales, 1);
            pipeline.parts.stop(PipelineStage.ROUTER);
            pipeline.app.insertEvent(SOLD, "order-1", 2);
            pipeline.awaitRecords(raw, 2);
            writeToAddedPartition(pipeline, raw);

            String refusal = String.valueOf(catchThrowable(() -> pipeline.parts.start(PipelineStage.ROUTER)));
            assertThat(refusal).contains(raw + "-1", "stop all parts and delete those topics");
            pipeline.parts.stop(PipelineStage.ROUTER).stop(PipelineStage.ENGINE);
            delete(stack, raw);
            pipeline.parts.run(refusal.replaceFirst("(?s).*tailrace (engine recover [^,]*).*", "$1"));
            String next = String.valueOf(catchThrowable(() -> pipeline.parts.start(PipelineStage.ROUTER)));
            pipeline.parts.stop(PipelineStage.ROUTER);
            KafkaTools.run(next.replaceFirst("(?s).*?(kafka-consumer-groups.sh [^;]*).*", "$1"));
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 3);

            assertThat(pipeline.awaitRecords(pipeline.sales, 4))
                    .map(record -> TopicReader.text(record.value()))
                    .containsExactly("{\"n\":1}", "{\"n\":1}", "{\"n\":2}", "{\"n\":3}");
        }
    }

    private static void writeToAddedPartition(VerifiedPipeline pipeline, String topic) {
        KafkaTools.run("kafka-topics.sh --bootstrap-server %s --alter --partitions 2 --topic %s"
                .formatted(pipeline.stack.bootstrapServers(), topic));
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(pipeline.parts.config().kafka()))) {
            AdminCalls.await(producer.send(new ProducerRecord<>(topic, 1, new byte[1], new byte[1])));
        }
    }

    private static void delete(Stack stack, String topic) {
        KafkaTools.run(
                "kafka-topics.sh --bootstrap-server %s --delete --topic %s".formatted(stack.bootstrapServers(), topic));
        await().atMost(TIMEOUT).until(() -> !stack.topics().contains(topic));
    }

    private static List<String> deadLetters(VerifiedPipeline pipeline, String channel) {
        return pipeline.parts.deadLetters().list(channel, DeadLetterFilter.ALL).stream()
                .map(DeadLetter::rowId)
                .toList();
    }
}
