package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests restarting a killed router and executor after Kafka has deleted their consumer group offsets. */
@RealParts
@Tag("long")
class ExpiredOffsetsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void killedPartsResumeWithoutLossOrDuplicates(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(
                                stack, settings -> settings.sessionTimeout(Duration.ofSeconds(6)))
                        .start(PipelineStage.ENGINE);
                Admin admin = stack.admin()) {
            List<ChildPart> children =
                    List.of(pipeline.startChild(PipelineStage.ROUTER), pipeline.startChild(PipelineStage.EXECUTOR));
            app.insertCommand("k", "{\"n\":1,\"fail\":1}");
            app.insertCommand("k", "{\"n\":2}");
            await().atMost(TIMEOUT).until(() -> app.effectsOf("k").size() == 2);
            children.forEach(ChildPart::kill);
            Namespace namespace = pipeline.config().namespace();
            for (String group : List.of(
                    namespace.routerApplicationId(),
                    namespace.executorGroup(
                            Topics.COMMANDS, pipeline.config().source().name()))) {
                // Kafka refuses to delete a group until its sessions have expired.
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .untilAsserted(() ->
                                admin.deleteConsumerGroups(List.of(group)).all().get());
            }
            app.insertCommand("k", "{\"n\":3}");

            pipeline.start(PipelineStage.ROUTER, PipelineStage.EXECUTOR);

            await().atMost(TIMEOUT).until(() -> app.effectsOf("k").contains(3));
            assertThat(app.effectsOf("k")).containsExactly(1, 2, 3);
            assertThat(stack.reader().read(pipeline.topics().commands())).hasSize(3);
        }
    }
}
