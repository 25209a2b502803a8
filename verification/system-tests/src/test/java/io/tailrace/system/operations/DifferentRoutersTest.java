package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.kafka.topic.RouterRules;
import io.tailrace.router.OutboxRouter;
import io.tailrace.router.streams.RouterGroupMembership;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs routers whose contracts or sources differ, and verbs whose file lacks the routes. */
@RealParts
@Tag("long")
class DifferentRoutersTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String PLAIN = "{\"type\":\"object\",\"required\":[\"id\"]}";
    private static final String CHANGED = "{\"type\":\"object\",\"required\":[\"total\"]}";

    private TestPipeline pipeline;
    private Path directory;

    @BeforeEach
    void migrate(Stack stack, @TempDir Path temporary) {
        pipeline = TestPipeline.migrated(stack, settings -> settings.without("router.routes.default"));
        directory = temporary;
    }

    @AfterEach
    void close() {
        pipeline.close();
    }

    @Test
    void routerWithOutdatedContractsStandsByWhileAnotherCanTakeThePartitions() throws IOException, SQLException {
        pipeline.start(PipelineStage.ENGINE);
        TailraceConfig current = config("b", CHANGED, false);
        try (OutboxRouter outdated = start(config("a", PLAIN, false))) {
            await().atMost(TIMEOUT).until(() -> outdated.health().isReady());
            try (OutboxRouter deployed = start(current)) {
                await().atMost(TIMEOUT)
                        .until(() -> outdated.health().state() == Health.State.STANDBY
                                && deployed.health().isReady());
                assertThat(outdated.health().isAvailable()).isTrue();
                assertThat(outdated.health().detail()).contains("takes no partitions", "contracts");
                try (OutboxRouter joining = start(config("c", PLAIN, false))) {
                    assertThat(joining.health().state()).isEqualTo(Health.State.STANDBY);
                    assertThat(RouterGroupMembership.routers(current))
                            .containsExactly(RouterGroupMembership.instanceIdPrefix(current));
                }
                assertDelivers("{\"total\": 1}", 1);
            }

            await().atMost(TIMEOUT).until(() -> outdated.health().isReady());
            assertDelivers("{\"id\": 1}", 2);
            await().atMost(TIMEOUT).until(() -> outdated.health().equals(Health.ready()));
        }
    }

    @Test
    void contractsAndTheirRoundingCountButNotTheirPlaceOrLayout() throws IOException {
        String plain = RouterRules.of(config("a", PLAIN, false)).digest();

        assertThat(RouterRules.of(config("b", PLAIN.replace(",", ",\n  "), false))
                        .digest())
                .isEqualTo(plain);
        assertThat(RouterRules.of(config("c", CHANGED, false)).digest()).isNotEqualTo(plain);
        assertThat(RouterRules.of(config("d", PLAIN, true)).digest()).isNotEqualTo(plain);
    }

    @Test
    void verifyFindsEventsByTheRoutersRoutes() throws SQLException {
        String topic = pipeline.stack().namespace() + ".orders";
        TailraceConfig routers =
                pipeline.config(settings -> settings.route("order.*", Map.of("topic", topic, "audit", "false")));
        pipeline.launch(PipelineStage.ROUTER, PipelineStage.ROUTER.create(routers));
        pipeline.start(PipelineStage.ENGINE);
        insert("{}");
        pipeline.stack().reader().awaitCount(1, TIMEOUT, topic);

        assertThat(new RecordedRules(pipeline.config()).routes())
                .contains(routers.router().routes());
        assertThat(pipeline.run("verify")).contains("Clean");
    }

    @Test
    void statusSaysThatTheRulesOfASecondServiceWait() throws SQLException {
        pipeline.start(PipelineStage.ENGINE, PipelineStage.ROUTER);
        UnaryOperator<PipelineSettings> billing = settings -> settings.with("source.database", "billing")
                .with("router.instance-id", "billing")
                .with("router.state-directory", directory.resolve("billing").toString());
        TailraceConfig rerouted = pipeline.config(settings -> billing.apply(settings)
                .route("order.*", Map.of("topic", pipeline.stack().namespace() + ".billing")));
        try (OutboxRouter second = start(pipeline.config(billing))) {
            second.reload(rerouted.router());

            awaitStatus(status -> status.contains("rules of [billing] wait"));
            assertThat(pipeline.run("status")).contains("namespace");
            assertDelivers("{}", 1);

            second.reload(pipeline.config(billing).router());
            awaitStatus(status -> !status.contains("rules of [billing] wait"));
        }
    }

    private void awaitStatus(Predicate<String> condition) {
        await().pollInterval(Duration.ofSeconds(5)).atMost(TIMEOUT).until(() -> pipeline.run("status"), condition);
    }

    private void assertDelivers(String payload, int total) throws SQLException {
        insert(payload);
        await().atMost(TIMEOUT).until(() -> pipeline.stack().topics().contains(pipeline.destination("order")));
        pipeline.stack().reader().awaitCount(total, TIMEOUT, pipeline.destination("order"));
    }

    private void insert(String payload) throws SQLException {
        pipeline.stack()
                .execute("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('order.placed', '%s')"
                        .formatted(payload));
    }

    private TailraceConfig config(String instance, String schema, boolean rounds) throws IOException {
        Path contracts = Files.createDirectory(directory.resolve(instance + "-contracts"));
        Files.writeString(contracts.resolve("order.placed.v1.schema.json"), schema);
        return pipeline.config(settings -> settings.with("contracts.directory", contracts.toString())
                .with("contracts.rounding", Boolean.toString(rounds))
                .with("router.instance-id", instance)
                .with("router.state-directory", directory.resolve(instance).toString()));
    }

    private static OutboxRouter start(TailraceConfig config) {
        OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC());
        router.start();
        return router;
    }
}
