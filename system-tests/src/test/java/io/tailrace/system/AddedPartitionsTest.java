package io.tailrace.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.broker.TopicSpec;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator adds a partition to a raw topic, and then follows the advice of the refusals. */
@RealParts
@Tag("long")
class AddedPartitionsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(120);

    @Test
    void rowsFlowAgainOnceAndInOrder(Stack stack) throws Exception {
        App app = App.on(stack);
        try (Pipeline pipeline = Pipeline.running(stack, settings -> settings);
                Admin admin = stack.admin()) {
            app.command("k", "{\"n\":1}");
            await().atMost(PATIENCE).until(() -> app.effectsOf("k").size() == 1);
            pipeline.stop(Stage.ROUTER);
            app.command("k", "{\"n\":2}");
            String raw = pipeline.topics().rawCommands();
            raise(admin, raw);
            pipeline.stop(Stage.ENGINE).start(Stage.ENGINE);
            app.command("k", "{\"n\":3}");

            assertRouterRefused(pipeline, "-changelog --partitions 4");
            for (TopicSpec changelog : RouterTopology.changelogs(pipeline.config())) {
                raise(admin, changelog.name());
            }
            assertRouterRefused(pipeline, raw + ":3 --reset-offsets --to-offset 0");
            String group = pipeline.config().namespace().routerApplicationId();
            // Kafka accepts this once the stopped member has left the group.
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .untilAsserted(() -> admin.alterConsumerGroupOffsets(
                                    group, Map.of(new TopicPartition(raw, 3), new OffsetAndMetadata(0)))
                            .all()
                            .get());
            pipeline.start(Stage.ROUTER);

            await().atMost(PATIENCE).until(() -> app.effectsOf("k").size() >= 3);
            assertThat(app.effectsOf("k")).containsExactly(1, 2, 3);

            pipeline.stop(Stage.ROUTER).change(settings -> settings.with("topics.partitions", "2"));
            assertRouterRefused(pipeline, "partitions must be 2, is 3");
        }
    }

    private static void raise(Admin admin, String topic) throws Exception {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(4))).all().get();
        await().atMost(PATIENCE)
                .until(() -> admin.describeTopics(Set.of(topic)).allTopicNames().get().values().stream()
                        .allMatch(found -> found.partitions().size() == 4));
    }

    private static void assertRouterRefused(Pipeline pipeline, String advice) {
        assertThatThrownBy(() -> pipeline.start(Stage.ROUTER)).hasMessageContaining(advice);
        pipeline.stop(Stage.ROUTER);
    }
}
