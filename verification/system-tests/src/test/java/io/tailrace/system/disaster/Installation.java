package io.tailrace.system.disaster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.InProcessCli;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.system.setups.RightsPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;

/** The shop with engine, router and executor in this JVM. Verbs run with the roles of docs/run/rights.md. Not thread-safe. */
final class Installation implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final String CONFIG = """
            namespace: %s
            source: {host: 127.0.0.1, port: %s, database: shop, user: %s, sslmode: disable}
            kafka: {bootstrap-servers: "%s"}
            topics: {partitions: 2, replication: 1, min-insync-replicas: 1}
            engine: {heartbeat-interval: 500ms}
            router: {state-directory: "%s", retry: {base: 200ms, cap: 500ms}}
            executor:
              on-dead-letter: halt-key
              retry: &retry {base: 200ms, cap: 500ms, max-attempts: 1000}
            subscriptions:
              billing: {events: ["sales.*"], from: %s, on-dead-letter: halt-key, retry: *retry}
            http: {enabled: false}
            """;

    final DisasterWorkload workload;
    final String namespace;
    final String bootstrapServers;

    private final Path directory;
    private final int port;
    private final Map<PartType, Tailrace> parts = new EnumMap<>(PartType.class);

    private String subscriptionStart = "latest";

    /** Migrates the database and starts no part. */
    Installation(Path directory, Databases databases, String namespace, String bootstrapServers)
            throws IOException, SQLException {
        this.directory = directory;
        this.port = databases.port();
        this.namespace = namespace;
        this.bootstrapServers = bootstrapServers;
        this.workload = new DisasterWorkload(port);
        workload.database.execute(
                "CREATE ROLE shop_app", RightsPage.codeBlock("Roles"), RightsPage.codeBlock("Replication"));
        InProcessCli.run("db migrate", config("postgres"));
        workload.database.execute(RightsPage.codeBlock("Tables and functions"));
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
    void start() throws IOException {
        List<PartType> stopped = List.of(PartType.values()).stream()
                .filter(type -> !parts.containsKey(type))
                .toList();
        for (PartType type : stopped) {
            launch(type);
        }
        for (PartType type : stopped) {
            awaitState(type, Health.State.READY);
        }
    }

    void stop(PartType... types) {
        for (PartType type : types) {
            Tailrace part = parts.remove(type);
            if (part != null) {
                part.close();
            }
        }
    }

    void awaitState(PartType type, Health.State state) {
        awaitUntil(type + " is " + state, () -> health(type).state() == state);
    }

    Health health(PartType type) {
        return Objects.requireNonNull(parts.get(type))
                .health()
                .values()
                .iterator()
                .next();
    }

    /** Starts an engine that must refuse, and returns its reason. */
    String engineRefusal() throws IOException {
        try {
            launch(PartType.ENGINE);
            awaitState(PartType.ENGINE, Health.State.FAILED);
            return health(PartType.ENGINE).detail();
        } catch (StartRefused refused) {
            return String.valueOf(refused.getMessage());
        } finally {
            stop(PartType.ENGINE);
        }
    }

    /** Takes effect at the executor's next start. */
    void removeFromLatest() {
        subscriptionStart = "earliest";
    }

    String run(String command) throws IOException {
        return run(command, 0);
    }

    /** Runs a command line that must end with this exit code, and returns its output. */
    String run(String command, int exitCode) throws IOException {
        assertThat(command).startsWith("tailrace ");
        String arguments = command.substring("tailrace ".length());
        return InProcessCli.run(
                arguments, config(arguments.startsWith("engine ") ? "tailrace_engine" : "tailrace_operator"), exitCode);
    }

    List<DeadLetter> deadLetters(String channel) throws IOException {
        return new DeadLetterAdmin(InProcessCli.readConfig(config("postgres"))).list(channel, DeadLetterFilter.ALL);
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
    void replay(String key) throws IOException, SQLException {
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
        stop(PartType.values());
    }

    private void launch(PartType type) throws IOException {
        parts.put(
                type,
                Tailrace.builder(InProcessCli.readConfig(config("postgres")))
                        .parts(type)
                        .handlers(workload.handlers.handlers())
                        .start());
    }

    private Path config(String role) throws IOException {
        return Files.writeString(
                directory.resolve(role + ".yml"),
                CONFIG.formatted(
                        namespace, port, role, bootstrapServers, directory.resolve("state"), subscriptionStart));
    }
}
