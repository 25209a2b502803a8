package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.system.fixture.KafkaTools;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows the manual's advice on saving disk space while rows are unfinished, and accounts for those rows. */
@RealParts
@Tag("long")
class SpaceAdviceTest {

    private static final String EVENT =
            "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('%s', '%s', '{\"n\": %d%s}');";
    private static final String FIRST_PARTITION =
            "SELECT coalesce(string_agg(DISTINCT ordering_key, ' '), '') FROM tailrace.outbox_first";

    @Test
    void partitionThatUpkeepHasEmptiedHoldsNothingThatIsNeeded(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .with("subscriptions.billing.retry.max-attempts", "1000")
                        .with("subscriptions.billing.on-dead-letter", "halt-key")
                        .with("retention.done", "1s"))) {
            stack.execute(
                    EVENT.formatted(SOLD, "done", 1, ""),
                    EVENT.formatted("stock.moved", "unrouted", 1, ""),
                    EVENT.formatted(SOLD, "stopped", 1, ", \"rejectUnless\": \"mended\""),
                    EVENT.formatted(SOLD, "stopped", 2, ""),
                    EVENT.formatted(SOLD, "failing", 1, ", \"unless\": \"mended\""));
            pipeline.parts.run("db migrate --partition-outbox");
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            pipeline.awaitRecords(pipeline.parts.topics().deadLetters(Topics.EVENTS), 1);
            pipeline.awaitRecords(pipeline.parts.topics().deadLetters(BILLING), 1);
            await().atMost(TIMEOUT).until(() -> pipeline.app.queryLong("SELECT count(*) FROM tailrace.delivery") == 4);

            try (Upkeep upkeep = frequentRetention(pipeline)) {
                upkeep.start();
                await().atMost(TIMEOUT)
                        .until(() -> !pipeline.app.queryString(FIRST_PARTITION).contains("done"));
                assertThat(pipeline.app.queryString(FIRST_PARTITION)).isEqualTo("failing stopped unrouted");

                pipeline.app.switchOn("mended");
                pipeline.parts.stop(PipelineStage.ROUTER).configure(settings -> settings.route("stock.*"));
                pipeline.parts.start(PipelineStage.ROUTER).run("dlq replay --all");
                await().atMost(TIMEOUT)
                        .until(() -> pipeline.app.queryString(FIRST_PARTITION).isEmpty());
            }
            stack.execute("SET lock_timeout = '10s'; DROP TABLE tailrace.outbox_first");
            pipeline.parts.stop(PipelineStage.ENGINE).start(PipelineStage.ENGINE);
            stack.execute(EVENT.formatted(SOLD, "stopped", 3, ""));

            await().atMost(TIMEOUT).until(() -> pipeline.app.effects().size() >= 5);
            assertThat(pipeline.app.effectsOf("stopped")).containsExactly(1, 2, 3);
            assertThat(pipeline.app.numberedEffects(BILLING)).hasSize(5).contains("done/1", "failing/1");
            assertThat(stack.reader().read(pipeline.sales, pipeline.parts.destination("stock")))
                    .map(record -> TopicReader.text(record.key()))
                    .containsExactlyInAnyOrder("done", "unrouted", "failing", "stopped", "stopped", "stopped");
        }
    }

    /** In the opposite order, the parts would refuse the topics. */
    @Test
    void partsGoOnWithShorterRetentionOfTopics(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Topics topics = pipeline.parts.topics();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertCommand("order-1", "{\"n\": 1}");
            pipeline.awaitRecords(topics.commands(), 1);
            pipeline.parts.stop(PipelineStage.ROUTER);
            pipeline.app.insertCommand("order-1", "{\"n\": 2}");
            pipeline.awaitRecords(topics.rawCommands(), 2);

            pipeline.parts.configure(settings -> settings.with("topics.raw-retention", "14d"));
            pipeline.parts.stop(PipelineStage.ENGINE).start(PipelineStage.ENGINE);
            for (String topic :
                    List.of(topics.rawEvents(), topics.rawCommands(), topics.commands(), topics.auditFeed())) {
                KafkaTools.run("kafka-configs.sh --bootstrap-server %s --alter --topic %s --add-config retention.ms=%d"
                        .formatted(
                                stack.bootstrapServers(),
                                topic,
                                Duration.ofDays(14).toMillis()));
            }
            pipeline.parts.start(PipelineStage.ROUTER);
            pipeline.startExecutor();
            pipeline.app.insertCommand("order-1", "{\"n\": 3}");

            await().atMost(TIMEOUT).until(() -> pipeline.app.effects().size() >= 3);
            assertThat(pipeline.app.effectsOf("order-1")).containsExactly(1, 2, 3);
        }
    }

    private static Upkeep frequentRetention(VerifiedPipeline pipeline) {
        Duration never = Duration.ofDays(1);
        Rhythm rhythm = new Rhythm(never, never, never, Duration.ZERO, Duration.ofSeconds(1));
        return new Upkeep(pipeline.parts.config(), rhythm, new SimpleMeterRegistry(), Clock.systemUTC());
    }
}
