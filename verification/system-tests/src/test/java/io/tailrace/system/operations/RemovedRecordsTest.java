package io.tailrace.system.operations;

import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.operations.verify.Verdict.WAITING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static io.tailrace.system.operations.VerifiedPipeline.counts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.system.fixture.KafkaTools;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what an operator learns when Kafka may remove, or has removed, a record that a part still needs. */
@RealParts
@Tag("long")
class RemovedRecordsTest {

    private static final String BILLING = "billing";

    /** A deletion and a moved offset leave what the log cleaner leaves, without the wait for it. */
    @Test
    void namesUnsafeTopicsAndTheEventsThatASubscriptionLost(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings ->
                        settings.route("sales.quiet", Map.of("audit", "false")).subscription(BILLING, "sales.*"))) {
            Instant start = Instant.now();
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L));
            pipeline.awaitStream(BILLING);
            pipeline.stopExecutor();
            set(pipeline, pipeline.sales, "cleanup.policy", "compact,delete");
            List<UUID> lost = List.of(
                    pipeline.app.insertEvent(SOLD, "order-1", 2),
                    pipeline.app.insertEvent("sales.quiet", "order-1", 3));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 3L));
            pipeline.deleteRecords(pipeline.sales);

            // The subscription does not depend on the destination.
            assertThat(counts(pipeline.report(), BILLING)).isEqualTo(Map.of(DELIVERED, 1L, WAITING, 2L));
            pipeline.deleteRecords(pipeline.stream);
            pipeline.skip(pipeline.executorGroup(BILLING), pipeline.stream);
            pipeline.mend(pipeline.expectWrong("missing billing", lost));
            pipeline.startExecutor();
            await().atMost(TIMEOUT).until(() -> pipeline.app.effects().size() == 3);

            VerifyRecords.Alarm alarm = new VerifyRecords.Alarm(start, Instant.now(), 2, 0, Set.of(BILLING));
            new VerifyRecords(pipeline.parts.config())
                    .write(new VerifyRecords.State(Optional.empty(), Optional.of(alarm), Optional.empty()));
            assertThat(pipeline.parts.run("status -o json"))
                    .contains("rows-wrong")
                    .doesNotContain("topic-unsafe");
            assertThat(pipeline.parts.run("verify", 3)).contains("3 of 6 rows (50 %)");

            String changelog = stack.namespace() + ".router-lane-changelog";
            Topics topics = pipeline.parts.topics();
            set(pipeline, pipeline.stream, "cleanup.policy", "compact");
            set(pipeline, topics.rawEvents(), "cleanup.policy", "compact");
            set(pipeline, topics.commands(), "retention.bytes", "1000000");
            set(pipeline, changelog, "cleanup.policy", "delete");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(pipeline.parts.run("status -o json"))
                            .contains(
                                    pipeline.stream + ": cleanup.policy must be delete",
                                    topics.rawEvents() + ": cleanup.policy must be delete",
                                    topics.commands() + ": retention.bytes must be -1",
                                    changelog + ": cleanup.policy must be compact")
                            .doesNotContain(pipeline.sales + ":", "rows-wrong"));
        }
    }

    @Test
    void commandsThatWereDeletedUnreadRunOnceByTheAdviceOfTheRefusal(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            String commands = pipeline.parts.topics().commands();
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertCommand("order-1", "{\"n\": 1}");
            pipeline.awaitClean(Topics.COMMANDS, Map.of(DELIVERED, 1L));
            pipeline.stopExecutor();
            List<UUID> lost = List.of(
                    pipeline.app.insertCommand("order-1", "{\"n\": 2}"),
                    pipeline.app.insertCommand("order-1", "{\"n\": 3}"));
            pipeline.awaitRecords(commands, 3);
            pipeline.deleteRecords(commands);

            Throwable refusal = catchThrowable(pipeline::startExecutor);
            pipeline.stopExecutor();
            assertThat(refusal).hasMessageContaining("run tailrace verify");
            KafkaTools.run(String.valueOf(refusal.getMessage()).replaceFirst("(?s).*To reset: ", ""));
            pipeline.startExecutor();
            await().atMost(TIMEOUT).until(() -> pipeline.report().findings().size() == 2);
            pipeline.mend(pipeline.expectWrong("missing commands", lost));

            pipeline.awaitClean(Topics.COMMANDS, Map.of(DELIVERED, 3L));
            assertThat(pipeline.app.effectsOf("order-1")).containsExactly(1, 2, 3);
        }
    }

    /** With so short a retention, the checkpoint cannot vouch for the inbox, and restores no offsets. */
    @Test
    void groupWithoutOffsetsReadsAgainByTheAdviceOfTheRefusal(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack, settings -> settings.with("retention.done", "1m").with("retention.dead", "1m"))) {
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertCommand("order-1", "{\"n\": 1}");
            await().atMost(TIMEOUT).until(() -> !pipeline.app.effects().isEmpty());
            pipeline.stopExecutor();
            pipeline.app.insertCommand("order-1", "{\"n\": 2}");
            String group = pipeline.executorGroup(Topics.COMMANDS);
            // An executor that is killed at its start leaves this checkpoint.
            new GroupOffsetInitializer(pipeline.admin, pipeline.parts.config(), group)
                    .ensureOffsets(List.of(pipeline.parts.topics().commands()));
            AdminCalls.await(pipeline.admin.deleteConsumerGroups(List.of(group)).all());

            String refusal = String.valueOf(catchThrowable(pipeline::startExecutor));
            pipeline.stopExecutor();
            KafkaTools.run(refusal.replaceFirst("(?s).*(kafka-consumer-groups.sh .* --to-earliest --execute).*", "$1"));
            pipeline.startExecutor();

            await().atMost(TIMEOUT).until(() -> pipeline.app.effects().size() >= 2);
            assertThat(pipeline.app.effectsOf("order-1")).containsExactly(1, 2);
        }
    }

    @Test
    void skippedEventOfEmitRunsOnceAfterTheAdvisedReset(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.subscription(BILLING, "sales.*"))) {
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.app.insertEvent(SOLD, "order-1", 1);
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L));
            pipeline.awaitStream(BILLING);
            pipeline.stopExecutor();
            stack.execute("SELECT tailrace.emit('%s', 'order-1', '{\"n\": 2}')".formatted(SOLD));
            pipeline.awaitRecords(pipeline.sales, 2);
            pipeline.skip(pipeline.executorGroup(BILLING), pipeline.stream);
            pipeline.startExecutor();
            pipeline.app.insertEvent(SOLD, "order-2", 3);
            await().atMost(TIMEOUT).until(() -> pipeline.app.effects().size() == 2);
            pipeline.stopExecutor();

            String advice = pipeline.parts.run("verify", 1);
            assertThat(advice).contains("reset their group");
            KafkaTools.run(
                    "kafka-consumer-groups.sh --bootstrap-server %s --group %s --topic %s --reset-offsets --to-offset %s --execute"
                            .formatted(
                                    stack.bootstrapServers(),
                                    pipeline.executorGroup(BILLING),
                                    pipeline.stream,
                                    advice.replaceFirst("(?s).*has passed [^,]*?(\\d+),.*", "$1")));
            pipeline.startExecutor();

            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 3L));
            assertThat(pipeline.app.numberedEffects(BILLING)).containsExactly("order-1/1", "order-2/3", "order-1/2");
        }
    }

    private static void set(VerifiedPipeline pipeline, String topic, String setting, String value) {
        AdminCalls.await(pipeline.admin
                .incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.TOPIC, topic),
                        List.of(new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET))))
                .all());
    }
}
