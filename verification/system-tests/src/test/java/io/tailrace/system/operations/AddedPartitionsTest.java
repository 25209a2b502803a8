package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests adding partitions to all of Tailrace's own topics while the pipeline runs. */
@RealParts
@Tag("long")
class AddedPartitionsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int KEYS = 8;

    @Test
    void keepsOrderAndLeavesAddedPartitionsEmpty(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.running(stack, settings -> settings.route("sales.*"));
                Admin admin = stack.admin()) {
            submit(app, "{\"n\":1,\"rejectUnless\":\"mended\"}");
            stack.reader().awaitCount(KEYS, TIMEOUT, pipeline.topics().deadLetters(Topics.COMMANDS));
            Set<String> topics = stack.topics();
            topics.remove(pipeline.topics().auditFeed());
            for (String topic : topics) {
                int count = topic.contains(".raw.") ? 5 : 4;
                admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(count)))
                        .all()
                        .get();
            }
            submit(app, "{\"n\":2,\"fail\":1}");
            for (PipelineStage stage : List.of(PipelineStage.ENGINE, PipelineStage.EXECUTOR, PipelineStage.ROUTER)) {
                pipeline.stop(stage).start(stage);
            }
            submit(app, "{\"n\":3,\"fail\":1}");
            submit(app, "{\"n\":4}");
            app.switchOn("mended");
            pipeline.run("dlq replay --channel commands --all");
            await().atMost(TIMEOUT).until(() -> app.effects().size() >= 4 * KEYS);
            for (int key = 0; key < KEYS; key++) {
                assertThat(app.effectsOf("k" + key)).containsExactly(1, 2, 3, 4);
                app.insertEvent("unrouted.event", "k" + key, 1);
            }
            stack.reader().awaitCount(KEYS, TIMEOUT, pipeline.topics().deadLetters(Topics.EVENTS));

            // A replay must work even if the operator's configuration has the wrong partition count.
            pipeline.configure(settings -> settings.with("topics.partitions", "2"));
            assertThat(pipeline.deadLetters()
                            .replay(Topics.EVENTS, DeadLetterFilter.ALL, new Replay.OperatorRequest("1", "test", false))
                            .completion())
                    .isEqualTo(Replay.Completion.COMPLETE);
            assertThat(stack.reader().read(topics.toArray(String[]::new))).allMatch(record -> record.partition() < 3);
            assertThat(stack.reader().read(pipeline.topics().retry(Topics.EVENTS)))
                    .isNotEmpty()
                    .allMatch(record -> record.partition() == Utils.toPositive(Utils.murmur2(record.key())) % 3);

            pipeline.stop(PipelineStage.ROUTER);
            assertThatThrownBy(() -> pipeline.start(PipelineStage.ROUTER))
                    .hasMessageContaining("Set topics.partitions to 3");
        }
    }

    private static void submit(TestApplication app, String payload) throws SQLException {
        for (int key = 0; key < KEYS; key++) {
            app.insertCommand("k" + key, payload);
        }
    }
}
