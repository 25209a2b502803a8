package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the engine and the router on the oldest Kafka libraries that they accept, which this module's pom lists. */
@RealParts
@Tag("long")
class PreviousKafkaTest {

    private static final Path LIBRARIES = Path.of("target/previous-kafka").toAbsolutePath();

    @Test
    void eventsArriveOnceThroughKills(Stack stack) throws Exception {
        assertThat(LIBRARIES).isDirectoryContaining("glob:**/kafka-streams-4.3.*.jar");
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.route("shop.*"))) {
            stack.createTopic("events.shop", 1);
            for (int n = 1; n <= 2; n++) {
                ChildPart router = pipeline.startChild(PipelineStage.ROUTER, LIBRARIES.resolve("*"));
                ChildPart engine = pipeline.startChild(PipelineStage.ENGINE, LIBRARIES.resolve("*"));
                router.awaitReady();
                engine.awaitReady();
                app.insertEvent("shop.order", "key", n);
                TopicReader.on(stack.bootstrapServers())
                        .awaitCount(n, Duration.ofSeconds(90), pipeline.destination("shop"));
                router.kill();
                engine.kill();
            }
            assertThat(TopicReader.on(stack.bootstrapServers()).read(pipeline.destination("shop")))
                    .extracting(record -> TopicReader.header(record, "ce_id"))
                    .doesNotHaveDuplicates()
                    .hasSize(2);
        }
    }
}
