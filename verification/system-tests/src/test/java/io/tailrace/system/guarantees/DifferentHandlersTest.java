package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.system.fixture.AliasHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests executors that have different handlers and share the commands of one source. */
@RealParts
class DifferentHandlersTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    @Tag("long")
    void eachCommandReachesItsHandlerInKeyOrder(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        List<String> names = List.of("shop.bill", "shop.mail", "shop.unknown", "shop.mail", "shop.bill");
        List<String> keys = List.of("a", "b");
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.with("executor.on-missing-handler", "dead")
                                .with("executor.on-dead-letter", "continue"));
                CommandExecutor billing = executor(pipeline, "shop.bill");
                CommandExecutor mail = executor(pipeline, "shop.mail")) {
            billing.start();
            mail.start();
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .until(() -> billing.health().isReady() && mail.health().isReady());

            for (String key : keys) {
                for (int n = 0; n < names.size(); n++) {
                    String name = names.get(n);
                    String payload = "{\"n\":" + n + "}";
                    app.inTransaction(connection -> TestApplication.insertCommand(connection, name, key, payload));
                }
            }

            String count = "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE ";
            Awaitility.await().atMost(TIMEOUT).until(() -> app.queryLong(count + "status = 'PENDING'") == 0);
            for (String key : keys) {
                assertThat(app.effectsOf(key))
                        .as(key)
                        .hasSize(4)
                        .doesNotHaveDuplicates()
                        .isSorted();
            }
            assertThat(app.queryLong(count + "status = 'COMPLETED' AND attempts > 0"))
                    .isZero();
            assertThat(app.queryLong(count + "reason = 'handler-missing'")).isEqualTo(keys.size());
        }
    }

    private static CommandExecutor executor(TestPipeline pipeline, String name) {
        // A configured client.id must not hide an executor from the others.
        KafkaConfig kafka = new KafkaConfig(pipeline.config().kafka().bootstrapServers(), Map.of("client.id", name));
        return new CommandExecutor(
                pipeline.config().with(kafka),
                Handlers.of(new AliasHandler(Set.of(name))),
                new SimpleMeterRegistry(),
                Clock.systemUTC());
    }
}
