package io.tailrace.system.disaster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Runs a {@link TestPipeline} as an application embeds it, so that the executor has its upkeep. Verbs run with the roles
 * that {@code config print} creates. Not thread-safe.
 */
final class DisasterInstallation implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String BILLING = "subscriptions." + DisasterWorkload.BILLING;

    final DisasterWorkload workload;
    final String namespace;
    final String bootstrapServers;

    private final TestPipeline pipeline;

    /** Migrates the database and starts no part. */
    DisasterInstallation(Path directory, Databases databases, String namespace, String bootstrapServers)
            throws IOException, SQLException {
        this.namespace = namespace;
        this.bootstrapServers = bootstrapServers;
        this.workload = new DisasterWorkload(databases.port());
        this.pipeline = TestPipeline.onOwnServers(
                directory, settings(directory, namespace, databases.port(), bootstrapServers));
        workload.database.execute("CREATE ROLE shop_app", pipeline.run("config print roles"));
        pipeline.run("db migrate");
        workload.database.execute(pipeline.run("config print grants"));
    }

    private static PipelineSettings settings(Path directory, String namespace, int port, String bootstrapServers) {
        Map<String, Object> stopsKeys = Map.of("on-dead-letter", "halt-key", "retry.max-attempts", "1000");
        return PipelineSettings.minimal(namespace, directory)
                .servers(port, Databases.NAME, bootstrapServers)
                .with("topics.partitions", "2")
                .with("engine.heartbeat-interval", "500ms")
                .retry("router", "200ms", "500ms")
                .retry("executor", "200ms", "500ms")
                .section("executor", stopsKeys)
                .section(BILLING, Map.of("events", List.of("sales.*"), "from", "latest"))
                .retry(BILLING, "200ms", "500ms")
                .section(BILLING, stopsKeys);
    }

    static void awaitUntil(String description, Callable<Boolean> condition) {
        await(description)
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .atMost(TIMEOUT)
                .until(condition);
    }

    /** Starts the parts that do not run, and waits until these are ready. */
    void start() {
        List<PipelineStage> stopped = new ArrayList<>(List.of(PipelineStage.values()));
        stopped.removeAll(pipeline.started());
        stopped.forEach(this::launch);
        stopped.forEach(stage -> awaitState(stage, Health.State.READY));
    }

    void stop(PipelineStage... stages) {
        List.of(stages).forEach(pipeline::stop);
    }

    void awaitState(PipelineStage stage, Health.State state) {
        awaitUntil(stage + " is " + state, () -> health(stage).state() == state);
    }

    Health health(PipelineStage stage) {
        return pipeline.health(stage);
    }

    /** Starts an engine that must refuse, and returns its reason. */
    String engineRefusal() {
        try {
            launch(PipelineStage.ENGINE);
            awaitState(PipelineStage.ENGINE, Health.State.FAILED);
            return health(PipelineStage.ENGINE).detail();
        } catch (StartRefused refused) {
            return String.valueOf(refused.getMessage());
        } finally {
            stop(PipelineStage.ENGINE);
        }
    }

    String run(String command) {
        return run(command, 0);
    }

    /** Runs a command line that must end with this exit code, and returns its output. */
    String run(String command, int exitCode) {
        assertThat(command).startsWith("tailrace ");
        String arguments = command.substring("tailrace ".length());
        if (arguments.startsWith("db ")) {
            // With the login that has migrated the database.
            return pipeline.run(arguments, exitCode);
        }
        String role = arguments.startsWith("engine ") ? "tailrace_engine" : "tailrace_operator";
        return pipeline.run(settings -> settings.with("source.user", role), arguments, exitCode);
    }

    void runScript(String script) throws IOException, InterruptedException {
        pipeline.runScript(script);
    }

    List<DeadLetter> deadLetters(String channel) {
        return pipeline.deadLetters().list(channel, DeadLetterFilter.ALL);
    }

    /** Waits until each channel has exactly one dead letter of the key. */
    void awaitDeadLetters(String key) {
        for (String channel : DisasterWorkload.CHANNELS) {
            awaitUntil(
                    channel + " has a dead letter of " + key,
                    () -> deadLetters(channel).stream()
                                    .filter(letter -> letter.orderingKey()
                                            .filter(key::equals)
                                            .isPresent())
                                    .count()
                            == 1);
        }
    }

    /** Replays the dead letters of a key. Waits until reconcile has rewritten them, because a stale one does not run. */
    void replay(String key) throws SQLException {
        for (String channel : DisasterWorkload.CHANNELS) {
            String table = channel.equals(DisasterWorkload.COMMANDS) ? "internal_command" : "delivery";
            long revision = workload.database.number(
                    "SELECT turn FROM tailrace.%s WHERE ordering_key = '%s' AND status = 'DEAD'".formatted(table, key));
            awaitUntil(
                    channel + " has the current dead letter of " + key,
                    () -> deadLetters(channel).stream()
                            .filter(letter ->
                                    letter.orderingKey().filter(key::equals).isPresent())
                            .anyMatch(letter ->
                                    letter.headers().longValue(HeaderName.TURN).orElse(0) == revision));
        }
        awaitDeadLetters(key);
        run("tailrace dlq replay --key " + key);
    }

    @Override
    public void close() {
        workload.stopLoad();
        workload.handlers.release();
        pipeline.close();
    }

    private void launch(PipelineStage stage) {
        Tailrace started = Tailrace.builder(pipeline.config())
                .parts(PartType.valueOf(stage.name()))
                .handlers(workload.handlers.handlers())
                .start();
        pipeline.launch(stage, new EmbeddedPart(started));
    }

    /** An embedded Tailrace that runs a single part. */
    private record EmbeddedPart(Tailrace tailrace) implements Part {

        @Override
        public String name() {
            return tailrace.health().keySet().iterator().next();
        }

        /** Does nothing, because the builder has started the part. */
        @Override
        public void start() {}

        @Override
        public Health health() {
            return tailrace.health().values().iterator().next();
        }

        @Override
        public void close() {
            tailrace.close();
        }
    }
}
