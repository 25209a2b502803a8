package io.tailrace.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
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

    private static final Duration PATIENCE = Duration.ofSeconds(120);

    @Test
    void killedPartsResumeWithoutLossOrDuplicates(Stack stack) throws Exception {
        App app = App.on(stack);
        try (Pipeline pipeline = Pipeline.on(stack, settings -> settings.session(Duration.ofSeconds(6)))
                        .start(Stage.ENGINE);
                Admin admin = stack.admin()) {
            List<Child> children = List.of(pipeline.startChild(Stage.ROUTER), pipeline.startChild(Stage.EXECUTOR));
            app.command("k", "{\"n\":1,\"fail\":1}");
            app.command("k", "{\"n\":2}");
            await().atMost(PATIENCE).until(() -> app.effectsOf("k").size() == 2);
            children.forEach(Child::kill);
            Namespace namespace = pipeline.config().namespace();
            for (String group : List.of(
                    namespace.routerApplicationId(),
                    namespace.executorGroup(
                            Topics.COMMANDS, pipeline.config().source().name()))) {
                // Kafka refuses to delete a group until its sessions have expired.
                await().atMost(PATIENCE)
                        .ignoreExceptions()
                        .untilAsserted(() ->
                                admin.deleteConsumerGroups(List.of(group)).all().get());
            }
            app.command("k", "{\"n\":3}");

            pipeline.start(Stage.ROUTER, Stage.EXECUTOR);

            await().atMost(PATIENCE).until(() -> app.effectsOf("k").contains(3));
            assertThat(app.effectsOf("k")).containsExactly(1, 2, 3);
            assertThat(stack.reader().read(pipeline.topics().commands())).hasSize(3);
        }
    }
}
