package io.tailrace.system.setups;

import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static io.tailrace.system.fixture.PipelineStage.ROUTER;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.router.background.TopicTrimmer;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestPipeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link TestPipeline} and its upkeep on a server setup. Each part and verb has its own database role and Kafka
 * principal. All run in this JVM.
 */
final class SetupInstallation implements AutoCloseable {

    /** Lies outside the namespace, so only the ACLs that are derived from the route cover it. */
    static final String DESTINATION = "warehouse.sales.order";

    private final SetupDatabase database;
    private final SetupBroker broker;
    private final TestPipeline pipeline;
    private @Nullable Part upkeep;

    SetupInstallation(ServerSetup setup, SetupDatabase database, SetupBroker broker, Path directory)
            throws IOException {
        this.database = database;
        this.broker = broker;
        PipelineSettings settings = settings(directory, !setup.has(SetupTrait.PRECREATED_TOPICS));
        pipeline = TestPipeline.onOwnServers(Files.createDirectories(directory), logIn(settings, RightsPage.OPERATOR));
    }

    /** Runs the command under a heading of {@link RightsPage} as the owner, and returns what it prints. */
    String runStep(String heading) throws IOException {
        return runCli(RightsPage.OWNER, RightsPage.command(heading));
    }

    private static PipelineSettings settings(Path directory, boolean createsTopics) {
        return PipelineSettings.minimal("shop", directory)
                .with("topics.partitions", "2")
                .with("topics.auto-create", Boolean.toString(createsTopics))
                .with("engine.heartbeat-interval", "200ms")
                .retry("router", "100ms", "100ms")
                .with("router.routes.default", "none")
                // Only a whole name can be created in advance.
                .route("sales.*", Map.of("topic", createsTopics ? "warehouse.{name}" : DESTINATION))
                .section("executor", Map.of("workers", "2", "on-dead-letter", "halt-key"))
                .retry("executor", "100ms", "100ms")
                .section(
                        "subscriptions.billing",
                        Map.of("events", List.of("sales.*"), "workers", "2", "on-dead-letter", "halt-key"))
                .retry("subscriptions.billing", "100ms", "100ms")
                .secret("events", "sales.*", "card")
                .secret("commands", "sales.*", "card");
    }

    TailraceConfig config(String user) {
        return pipeline.config(settings -> logIn(settings, user));
    }

    String runCli(String user, String arguments) {
        return pipeline.run(settings -> logIn(settings, user), arguments, 0);
    }

    void startEngine() {
        pipeline.launch(ENGINE, ENGINE.create(config(RightsPage.ENGINE)));
    }

    void stopEngine() {
        pipeline.stop(ENGINE);
    }

    void startRouter() {
        pipeline.launch(ROUTER, ROUTER.create(config(RightsPage.ROUTER)));
    }

    void startExecutor(Handlers handlers) {
        pipeline.launch(
                EXECUTOR,
                new CommandExecutor(
                        config(RightsPage.EXECUTOR), handlers, new SimpleMeterRegistry(), Clock.systemUTC()));
    }

    /** Starts upkeep with an interval of two seconds. */
    void startUpkeep(String retention) {
        TailraceConfig config = pipeline.config(settings -> logIn(settings, RightsPage.EXECUTOR)
                .section("retention", Map.of("done", retention, "dead", retention)));
        Duration interval = Duration.ofSeconds(2);
        Rhythm rhythm = new Rhythm(Duration.ZERO, interval, interval, Duration.ZERO, interval);
        upkeep = new Upkeep(config, rhythm, new SimpleMeterRegistry(), Clock.systemUTC());
        upkeep.start();
    }

    void stopUpkeep() {
        if (upkeep != null) {
            upkeep.close();
            upkeep = null;
        }
    }

    /** Deletes consumed records from the router's topics, without the usual delay of a day. */
    void trim() {
        TailraceConfig config = config(RightsPage.ROUTER);
        try (Admin admin = KafkaClients.admin(config.kafka());
                TopicTrimmer trimmer = new TopicTrimmer(
                        admin, TopicTrimmer.topicsToTrim(config), _ -> Set.of(), Duration.ZERO, Clock.systemUTC())) {
            trimmer.trim();
        }
    }

    List<Health> health() {
        List<Health> health = new ArrayList<>();
        pipeline.started().forEach(stage -> health.add(pipeline.health(stage)));
        if (upkeep != null) {
            health.add(upkeep.health());
        }
        return health;
    }

    /** A second call does nothing. */
    @Override
    public void close() {
        stopUpkeep();
        pipeline.close();
    }

    private PipelineSettings logIn(PipelineSettings settings, String user) {
        return settings.section("source", database.configSection(user)).section("kafka", broker.configSection(user));
    }
}
