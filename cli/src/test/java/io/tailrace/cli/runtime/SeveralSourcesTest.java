package io.tailrace.cli.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.MultiSourcePart;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.runtime.parts.RunningParts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that several source databases in one process work independently. */
@RealParts
class SeveralSourcesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final RecordingHandler handler = new RecordingHandler();

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    void failedEngineDoesNotAffectOthersAndRecoversAfterRepair(Stack stack) throws Exception {
        String healthy = stack.database();
        String altered = stack.anotherDatabase("altered");
        String down = stack.anotherDatabase("down");
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            Path file = writeConfig(stack, source(stack, healthy), source(stack, altered), source(proxy.port(), down));
            TailraceConfig config = ConfigFile.read(file);
            assertThat(CliRunner.tailrace("db", "migrate", "-c", file.toString()))
                    .satisfies(result ->
                            assertThat(result.exitCode()).as(result.err()).isZero())
                    .satisfies(result ->
                            assertThat(result.out()).contains(healthy + ": created slot", down + ": created slot"));
            execute(
                    stack,
                    altered,
                    "ALTER PUBLICATION %s SET (publish = 'insert, update')".formatted(slot(config, altered)));
            proxy.refuse();
            proxy.cutAll();

            try (Part engines = MultiSourcePart.of(
                    config,
                    one -> PartType.ENGINE.create(one, Handlers.none(), registry, Clock.systemUTC(), () -> {}),
                    Duration.ofMillis(500))) {
                engines.start();
                await().atMost(TIMEOUT).until(() -> !engines.health().detail().contains("source " + healthy + " is"));
                Health health = engines.health();
                assertThat(health.state()).isEqualTo(State.WAITING);
                assertThat(health.detail())
                        .contains("source " + altered + " is failed refused:", "source " + down + " is waiting")
                        .doesNotContain("\n");
                insertEvent(stack, healthy);
                awaitEventsOf(stack, config, healthy);

                insertEvent(stack, down);
                proxy.resume();
                awaitEventsOf(stack, config, healthy, down);
                await().atMost(TIMEOUT).until(() -> !engines.health().detail().contains("source " + down + " is"));
                assertThat(engines.health().detail()).contains("source " + altered + " is failed");
                // An engine counts a batch after its commit.
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(registry.find("tailrace.engine.rows").counters().stream()
                                        .filter(rows -> rows.count() == 1)
                                        .map(rows -> rows.getId().getTag("slot")))
                                .containsExactlyInAnyOrder(slot(config, healthy), slot(config, down)));

                execute(
                        stack,
                        altered,
                        "ALTER PUBLICATION %s SET (publish = 'insert')".formatted(slot(config, altered)));
                await().atMost(TIMEOUT).until(() -> engines.health().isReady());
                insertEvent(stack, altered);
                awaitEventsOf(stack, config, healthy, down, altered);
                assertThat(registry.get("tailrace.engine.position.lsn")
                                .tag("slot", slot(config, altered))
                                .gauge()
                                .value())
                        .as("the gauge belongs to the running engine")
                        .isPositive();
            }
        }
    }

    @Test
    void refusesStartIfNoSourceCanStart(Stack stack) throws Exception {
        String one = stack.database();
        String other = stack.anotherDatabase("other");
        TailraceConfig config = ConfigFile.read(writeConfig(stack, source(stack, one), source(stack, other)));
        try (Part engines = PartType.ENGINE.create(config, Handlers.none(), registry, Clock.systemUTC(), () -> {})) {
            assertThatThrownBy(engines::start)
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("source " + one + ": ")
                    .hasMessageContaining("source " + other + ": ");
            assertThat(engines.health().state()).isEqualTo(State.FAILED);
        }
    }

    @Test
    void answerAboutUnsignedMessagesChangesNoSourceThatWasNotAsked(Stack stack) throws Exception {
        String later = stack.database();
        String old = stack.anotherDatabase("old");
        String added = stack.anotherDatabase("added");
        String file = writeConfig(stack, source(stack, later), source(stack, old), source(stack, added))
                .toString();
        CliRunner.tailrace("db", "migrate", "-c", file, "--source", later + "," + old);
        execute(stack, old, """
                UPDATE tailrace.schema_version SET applied_at = '2020-01-01' WHERE version = 1;
                UPDATE tailrace.message_key SET unsigned_until = 'infinity'""");
        String accepts = "SELECT count(accepted_at) FROM tailrace.message_key";

        Throwable asked = catchThrowable(() -> Tailrace.builder(Path.of(file)).migrate());
        CliResult answered = CliRunner.tailrace("db", "migrate", "-c", file, "--unsigned-messages", "accept");

        assertAll(
                () -> assertThat(asked).hasMessageContainingAll("source " + old, "--unsigned-messages"),
                () -> assertThat(count(stack, later, accepts)).isZero());
        assertThat(count(stack, old, accepts)).isOne();
        assertThat(count(stack, added, accepts)).isOne();
        assertThat(answered.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(answered.err()).contains("--source " + later);

        CliRunner.tailrace("db", "migrate", "-c", file, "--unsigned-messages", "accept", "--source", later + "," + old);
        assertThat(CliRunner.tailrace("db", "migrate", "-c", file, "--unsigned-messages", "accept")
                        .exitCode())
                .as("a script may pass the policy that all sources have")
                .isZero();
    }

    @Test
    void commandRunsAndReplaysInItsSourceDatabase(Stack stack) throws Exception {
        String one = stack.database();
        String other = stack.anotherDatabase("other");
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            Path file = writeConfig(stack, source(stack, one), source(stack, other));
            TailraceConfig direct = ConfigFile.read(file);
            TailraceConfig proxied = direct.of(List.of(direct.sources().get(0), viaProxy(proxy, direct, other)));
            assertThat(CliRunner.tailrace("db", "migrate", "-c", file.toString())
                            .exitCode())
                    .isZero();
            for (String database : List.of(one, other)) {
                execute(stack, database, "CREATE TABLE effect (name text, source text)");
            }
            Handlers handlers = Handlers.of(handler);
            try (RunningParts running = new RunningParts(
                            List.of(
                                    PartType.ENGINE.create(direct, handlers, registry, Clock.systemUTC(), () -> {}),
                                    PartType.ROUTER.create(direct, handlers, registry, Clock.systemUTC(), () -> {}),
                                    PartType.EXECUTOR.create(proxied, handlers, registry, Clock.systemUTC(), () -> {})),
                            GracefulShutdown.STOP_TIMEOUT)
                    .start()) {
                await().atMost(TIMEOUT).until(running::areReady);
                proxy.refuse();
                proxy.cutAll();
                insertCommands(stack, other, "far", 4);
                insertCommands(stack, one, "near", 3);
                awaitEffects(stack, one, "near", 3);
                assertThat(count(stack, other, "SELECT count(*) FROM effect")).isZero();
                proxy.resume();
                awaitEffects(stack, other, "far", 4);
                assertThat(count(stack, one, "SELECT count(*) FROM effect WHERE name = 'far'"))
                        .isZero();

                handler.shouldFail.set(true);
                insertCommands(stack, one, "broken", 1);
                insertCommands(stack, other, "broken", 1);
                for (String database : List.of(one, other)) {
                    awaitCount(
                            stack, database, "SELECT count(*) FROM tailrace.internal_command WHERE status = 'DEAD'", 1);
                }
                assertVerbsSelectSource(file, one, other);
                handler.shouldFail.set(false);
                replay(file, one, "--source", one);
                awaitEffects(stack, one, "broken", 1);
                assertThat(count(stack, other, "SELECT count(*) FROM effect WHERE name = 'broken'"))
                        .isZero();
                assertOtherSourceIsIgnored(file, awaitDeadLetter(file, other), one);
                replay(file, other);
                awaitEffects(stack, other, "broken", 1);
                for (String database : List.of(one, other)) {
                    assertThat(count(stack, database, "SELECT count(*) FROM effect WHERE source <> current_database()"))
                            .as("a handler knows the source")
                            .isZero();
                    execute(stack, database, "UPDATE tailrace.internal_command SET tenant_id = 'acme'");
                }
                assertThat(erase(file, "--dry-run")).contains("Would erase 9 commands,");
                assertThat(erase(file, "--source=" + one)).contains("Erased 4 commands,");
                assertThat(erase(file, "--why=closed")).contains("Erased 5 commands,");
            }
        }
    }

    private static String erase(Path file, String option) {
        CliResult result = CliRunner.tailrace("erase", "--tenant", "acme", option, "-c", file.toString());
        assertThat(result.exitCode()).as(result.out() + result.err()).isZero();
        return result.out();
    }

    private static void assertVerbsSelectSource(Path file, String one, String other) {
        CliResult withoutSource = CliRunner.tailrace("commands", "count", "-c", file.toString());
        assertThat(withoutSource.exitCode()).isEqualTo(ExitCodes.USAGE);
        assertThat(withoutSource.err()).contains("select one with --source (%s, %s)".formatted(one, other));
        CliResult unknown = CliRunner.tailrace("commands", "count", "--source", "x", "-c", file.toString());
        assertThat(unknown.exitCode()).isEqualTo(ExitCodes.USAGE);
        assertThat(unknown.err()).contains("there is no source 'x' (%s, %s)".formatted(one, other));
        CliResult withSource = CliRunner.tailrace("commands", "count", "--source", other, "-c", file.toString());
        // The counts differ between the sources, so they identify the selected one.
        assertThat(withSource.out()).containsPattern("completed +4").containsPattern("stopped +1");
        CliResult status = CliRunner.tailrace("status", "-c", file.toString());
        assertThat(status.exitCode()).as(status.err()).isZero();
        assertThat(status.out())
                .containsPattern(one + " slot +\\S+, active")
                .containsPattern(other + " slot +\\S+, active")
                .contains("Executor of " + one, "Executor of " + other)
                .containsPattern(other + " commands +0 pending, 4 completed, 1 dead \\(1 stopped\\)");
    }

    private static void assertOtherSourceIsIgnored(Path file, String letter, String source) {
        for (String verb : List.of("skip", "discard")) {
            CliResult result = CliRunner.tailrace("dlq", verb, letter, "--source", source, "-c", file.toString());
            assertThat(result.exitCode()).as(result.out()).isEqualTo(ExitCodes.FAILED);
            assertThat(result.err()).contains("no dead letter of row " + letter + " was processed");
        }
    }

    /** Waits for the only dead letter of a source and returns its id. */
    private static String awaitDeadLetter(Path file, String source) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> CliRunner.tailrace(
                                        "dlq",
                                        "list",
                                        "--of",
                                        "commands",
                                        "--source",
                                        source,
                                        "-o",
                                        "json",
                                        "-c",
                                        file.toString())
                                .out()
                                .lines()
                                .filter(line -> line.contains("\"id\""))
                                .map(line -> line.replaceAll(".*\"id\" *: *\"([^\"]*)\".*", "$1"))
                                .toList(),
                        ids -> ids.size() == 1)
                .get(0);
    }

    /**
     * Waits for the source's dead letter, replays with the given options, and asserts that exactly one row was
     * replayed.
     */
    private static void replay(Path file, String source, String... options) {
        awaitDeadLetter(file, source);
        String[] line = {"dlq", "replay", "--of", "commands", "--all", "-c", file.toString()};
        String[] all = Arrays.copyOf(line, line.length + options.length);
        System.arraycopy(options, 0, all, line.length, options.length);
        CliResult replayed = CliRunner.tailrace(all);
        assertThat(replayed.exitCode()).as(replayed.out() + replayed.err()).isZero();
        assertThat(replayed.err()).contains("1 replayed");
    }

    private Path writeConfig(Stack stack, String... sources) throws IOException {
        String text = """
                namespace: %s
                sources:
                %s
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 3, replication: 1, min-insync-replicas: 1}
                engine: {heartbeat-interval: 500ms}
                router: {state-directory: "%s"}
                executor: {workers: 2, retry: {max-attempts: 1}}
                """.formatted(
                stack.namespace(), String.join("\n", sources), stack.bootstrapServers(), directory.resolve("state"));
        return Files.writeString(directory.resolve("tailrace.yml"), text);
    }

    private static String source(Stack stack, String database) {
        return source(stack.postgres().port(), database);
    }

    private static String source(int port, String database) {
        return "  - {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}"
                .formatted(port, database);
    }

    private static SourceConfig viaProxy(TcpProxy proxy, TailraceConfig config, String name) {
        SourceConfig direct = configOf(config, name).source();
        return new SourceConfig(
                direct.host(),
                proxy.port(),
                direct.database(),
                direct.user(),
                direct.password(),
                direct.sslMode(),
                direct.tables());
    }

    private static String slot(TailraceConfig config, String name) {
        return configOf(config, name).slot();
    }

    private static TailraceConfig configOf(TailraceConfig config, String name) {
        return config.eachSource().stream()
                .filter(one -> one.source().name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static void awaitEventsOf(Stack stack, TailraceConfig config, String... databases) {
        Set<String> sources = Arrays.stream(databases)
                .map(database -> configOf(config, database).ceSource())
                .collect(Collectors.toSet());
        assertThat(stack
                        .reader()
                        .awaitCount(
                                databases.length, TIMEOUT, config.topicNames().rawEvents())
                        .stream()
                        .map(read -> TopicReader.header(read, "ce_source")))
                .containsExactlyInAnyOrderElementsOf(sources);
    }

    private static void insertEvent(Stack stack, String database) throws SQLException {
        execute(stack, database, "INSERT INTO tailrace.outbox (event_name) VALUES ('a.b')");
    }

    private static void insertCommands(Stack stack, String database, String name, int count) throws SQLException {
        execute(
                stack,
                database,
                "INSERT INTO tailrace.internal_command (command_name, ordering_key) SELECT '%s', 'k' || n FROM generate_series(1, %d) n"
                        .formatted(name, count));
    }

    private static void awaitEffects(Stack stack, String database, String name, int count) {
        awaitCount(stack, database, "SELECT count(*) FROM effect WHERE name = '" + name + "'", count);
    }

    private static void awaitCount(Stack stack, String database, String query, int count) {
        await().atMost(TIMEOUT).until(() -> count(stack, database, query) == count);
    }

    private static int count(Stack stack, String database, String query) throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection(stack.postgres().jdbcUrl(database));
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getInt(1);
        }
    }

    private static void execute(Stack stack, String database, String sql) throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection(stack.postgres().jdbcUrl(database));
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Records each command through the command's own connection, or fails on demand. */
    private static final class RecordingHandler implements CommandHandler {

        private final AtomicBoolean shouldFail = new AtomicBoolean();

        @Override
        public Set<String> names() {
            return Set.of("near", "far", "broken");
        }

        @Override
        public Result handle(CommandContext command) throws SQLException {
            if (shouldFail.get()) {
                return Result.failure("to be repaired");
            }
            try (PreparedStatement insert =
                    command.connection().prepareStatement("INSERT INTO effect (name, source) VALUES (?, ?)")) {
                insert.setString(1, command.name());
                insert.setString(2, command.source());
                insert.executeUpdate();
            }
            return Result.success();
        }
    }
}
