package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay;
import io.tailrace.system.fixture.AliasHandler;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that commands run once and in order under contention. Two executors with skewed clocks face terminated
 * connections, concurrent cancels and requeues, and a partial rollout.
 */
@RealParts
@Tag("long")
class CommandContentionTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String NEW_COMMAND = "shop.work-anew";

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;
    private static List<CommandExecutor> executors;

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.with("executor.on-missing-handler", "wait")
                        // So that one key can have many dead letters.
                        .with("executor.on-dead-letter", "continue"));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        Clock clock = Clock.systemUTC();
        executors = List.of(
                startExecutor(Clock.offset(clock, Duration.ofHours(1)), new EffectHandler()),
                startExecutor(Clock.offset(clock, Duration.ofHours(-1)), new EffectHandler()));
        await().atMost(TIMEOUT)
                .until(() -> executors.stream().allMatch(each -> each.health().isReady()));
    }

    @AfterAll
    static void stop() {
        executors.forEach(CommandExecutor::close);
        pipeline.close();
    }

    @Test
    void burstOfTenThousandSurvivesTerminatedConnections() throws Exception {
        int keys = 200;
        int each = 50;
        scheduleBurst("burst-", keys, each);
        for (int cut = 1; cut <= 5; cut++) {
            int after = cut * keys * each / 7;
            await().pollInterval(Duration.ofMillis(20))
                    .atMost(TIMEOUT)
                    .until(() -> countEffects("burst-", "TRUE") >= after);
            stack.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                    + " WHERE application_name = 'tailrace-executor' AND datname = current_database()");
        }
        assertOnceInOrderAndNotEarly("burst-", keys * each);
    }

    /** Both are killed together in mid-burst. Capturing, scheduling and dispatching must each be atomic. */
    @Test
    void burstSurvivesKillOfEngineAndRouter() throws SQLException {
        int keys = 40;
        int each = 50;
        pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.ROUTER);
        ChildPart engine = pipeline.startChild(PipelineStage.ENGINE);
        ChildPart router = pipeline.startChild(PipelineStage.ROUTER);
        engine.awaitReady();
        router.awaitReady();
        scheduleBurst("killed-", keys, each);
        await().pollInterval(Duration.ofMillis(5)).atMost(TIMEOUT).until(() -> countEffects("killed-", "TRUE") > 0);
        // Leaves rows to capture at the time of the kill.
        scheduleBurst("killed-", keys, each);
        engine.kill();
        router.kill();
        assertThat(countEffects("killed-", "TRUE"))
                .as("effects at the time of the kill")
                .isLessThan(2L * keys * each);
        pipeline.startChild(PipelineStage.ENGINE);
        pipeline.startChild(PipelineStage.ROUTER);
        assertOnceInOrderAndNotEarly("killed-", 2 * keys * each);
    }

    /** Schedules commands for each key, all due at the same instant in three seconds. */
    private static void scheduleBurst(String prefix, int keys, int each) throws SQLException {
        app.inTransaction(connection -> {
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO " + TestApplication.COMMANDS
                    + " (command_name, ordering_key, payload, run_at) SELECT ?, ? || k, json_build_object('n', n),"
                    + " now() + interval '3 s' FROM generate_series(1, ?) n, generate_series(1, ?) k ORDER BY n, k")) {
                insert.setString(1, EffectHandler.NAME);
                insert.setString(2, prefix);
                insert.setInt(3, each);
                insert.setInt(4, keys);
                return insert.executeUpdate();
            }
        });
    }

    private static void assertOnceInOrderAndNotEarly(String prefix, int rows) throws SQLException {
        String whereBurst = " WHERE ordering_key LIKE '" + prefix + "%'";
        await("all commands are completed")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS + whereBurst
                                + " AND status = 'COMPLETED'")
                        == rows);

        assertThat(countEffects(prefix, "TRUE")).as("effects").isEqualTo(rows);
        assertThat(app.queryLong("SELECT count(DISTINCT command_id) FROM app.effect WHERE key LIKE '" + prefix + "%'"))
                .isEqualTo(rows);
        assertThat(countEffects(
                        prefix, "at < (SELECT run_at FROM " + TestApplication.COMMANDS + " WHERE id = command_id)"))
                .as("effects before run_at")
                .isZero();
        assertThat(app.queryLong(
                        "SELECT count(*) FROM (SELECT place < lag(place) OVER (PARTITION BY e.key ORDER BY e.seq) AS wrong"
                                + " FROM app.effect e JOIN " + TestApplication.COMMANDS
                                + " c ON c.id = e.command_id WHERE e.key LIKE '"
                                + prefix + "%') o WHERE wrong"))
                .as("effects out of order within their key")
                .isZero();
        assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS + whereBurst))
                .as("attempts used")
                .isZero();
    }

    @Test
    void bulkReplayKeepsOrderOfKey() throws SQLException {
        int letters = 100;
        app.inTransaction(connection -> {
            for (int n = 1; n <= letters; n++) {
                TestApplication.insertCommand(
                        connection, EffectHandler.NAME, "bulk", "{\"n\":" + n + ",\"rejectUnless\":\"bulk\"}");
            }
            return letters;
        });
        DeadLetterFilter ofKey =
                new DeadLetterFilter(Set.of(), Optional.empty(), Optional.empty(), Optional.of("bulk"), 1_000);
        await("all commands are dead letters")
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().list(Topics.COMMANDS, ofKey).size() == letters);
        app.switchOn("bulk");

        Replay.ActionReport report = pipeline.deadLetters()
                .replay(
                        Topics.COMMANDS,
                        ofKey,
                        new Replay.OperatorRequest(UUID.randomUUID().toString(), "the test", false));

        assertThat(report.count(Replay.Outcome.REPLAYED)).isEqualTo(letters);
        await("all commands are completed")
                .atMost(TIMEOUT)
                .until(() -> app.effectsOf("bulk").size() >= letters);
        assertThat(app.effectsOf("bulk"))
                .containsExactlyElementsOf(
                        IntStream.rangeClosed(1, letters).boxed().toList());
        await("no dead letter is left")
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters().list(Topics.COMMANDS, ofKey).isEmpty());
    }

    /** Either side may win. A completed command has exactly one effect; a cancelled or dead one has none. */
    @Test
    void cancelAndRequeueAreAtomicAgainstRunningCommands() throws Exception {
        int rows = 200;
        List<UUID> ids = app.inTransaction(connection -> {
            List<UUID> inserted = new ArrayList<>();
            for (int n = 0; n < rows; n++) {
                String reject = n % 3 == 0 ? ",\"rejectUnless\":\"raced\"" : "";
                inserted.add(TestApplication.insertCommand(
                        connection,
                        EffectHandler.NAME,
                        "raced-" + n % 20,
                        "{\"n\":" + n + ",\"sleepMs\":10" + reject + "}"));
            }
            return inserted;
        });
        CompletableFuture<Integer> cancels = CompletableFuture.supplyAsync(
                () -> callOnRandomRows(ids.subList(0, 3 * rows / 4), "cancel_command", 1, 150));
        await("a command can be requeued").atMost(TIMEOUT).until(() -> countRacedCommands("status = 'DEAD'") > 2);
        CompletableFuture<Integer> requeues =
                CompletableFuture.supplyAsync(() -> callOnRandomRows(ids, "requeue_command", 2, 1_500));
        int cancelled = cancels.get();
        int requeued = requeues.get();
        app.switchOn("raced");
        await("no command is pending")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS
                                + " WHERE ordering_key LIKE 'raced-%' AND status = 'PENDING'")
                        == 0);

        assertThat(cancelled).isPositive();
        assertThat(requeued).isPositive();
        assertThat(countRacedCommands("status = 'CANCELLED'")).isEqualTo(cancelled);
        assertThat(countRacedCommands("status = 'CANCELLED' AND EXISTS (SELECT FROM app.effect WHERE command_id = id)"))
                .as("cancelled commands with an effect")
                .isZero();
        assertThat(countRacedCommands(
                        "status = 'COMPLETED' AND (SELECT count(*) FROM app.effect WHERE command_id = id) <> 1"))
                .as("completed commands without exactly one effect")
                .isZero();
        assertThat(countRacedCommands("status = 'DEAD' AND EXISTS (SELECT FROM app.effect WHERE command_id = id)"))
                .as("dead commands with an effect")
                .isZero();
    }

    /** The old executors lack the handler of a new command name. They pause it at first, and later forward its rows. */
    @Test
    void partialRolloutKeepsOrderAndUsesNoAttempts() throws SQLException {
        insertNewCommands(1, 30);
        await("the old release pauses the name")
                .atMost(TIMEOUT)
                .until(() ->
                        app.queryLong("SELECT count(*) FROM tailrace.pause WHERE name = '" + NEW_COMMAND + "'") == 1);
        try (CommandExecutor newer =
                startExecutor(Clock.systemUTC(), new EffectHandler(), new AliasHandler(Set.of(NEW_COMMAND)))) {
            await().atMost(TIMEOUT).until(() -> newer.health().isReady());
            awaitNewCommands("the new release completes the rows beside the old one", 30);
            insertNewCommands(31, 60);
            executors.forEach(CommandExecutor::close);
            awaitNewCommands("all commands are completed", 60);
        } finally {
            executors = List.of(
                    startExecutor(Clock.systemUTC(), new EffectHandler()),
                    startExecutor(Clock.systemUTC(), new EffectHandler()));
        }
        for (int key = 0; key < 6; key++) {
            int first = key == 0 ? 6 : key;
            assertThat(app.effectsOf("release-" + key))
                    .containsExactlyElementsOf(IntStream.range(0, 10)
                            .map(i -> first + 6 * i)
                            .boxed()
                            .toList());
        }
        assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS + " WHERE command_name = '"
                        + NEW_COMMAND + "'"))
                .as("attempts used while the handler was missing")
                .isZero();
    }

    private static void insertNewCommands(int first, int last) throws SQLException {
        app.inTransaction(connection -> {
            for (int n = first; n <= last; n++) {
                TestApplication.insertCommand(connection, NEW_COMMAND, "release-" + n % 6, "{\"n\":" + n + "}");
            }
            return last;
        });
    }

    private static void awaitNewCommands(String description, int completed) {
        await(description)
                .atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS
                                + " WHERE command_name = '" + NEW_COMMAND + "' AND status = 'COMPLETED'")
                        == completed);
    }

    private static CommandExecutor startExecutor(Clock clock, CommandHandler... handlers) {
        CommandExecutor executor =
                new CommandExecutor(pipeline.config(), Handlers.of(handlers), new SimpleMeterRegistry(), clock);
        executor.start();
        return executor;
    }

    /** Calls the SQL function on randomly chosen rows and returns the number of successful calls. */
    private static int callOnRandomRows(List<UUID> ids, String function, long seed, int times) {
        Random random = new Random(seed);
        int done = 0;
        try (Connection connection = stack.connect();
                PreparedStatement call = connection.prepareStatement("SELECT tailrace." + function + "(?)")) {
            for (int i = 0; i < times; i++) {
                call.setObject(1, ids.get(random.nextInt(ids.size())));
                try (var result = call.executeQuery()) {
                    result.next();
                    done += result.getString(1).equals("OK") ? 1 : 0;
                }
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
        return done;
    }

    private static long countEffects(String prefix, String condition) throws SQLException {
        return app.queryLong("SELECT count(*) FROM app.effect WHERE key LIKE '" + prefix + "%' AND " + condition);
    }

    private static long countRacedCommands(String condition) throws SQLException {
        return app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS
                + " WHERE ordering_key LIKE 'raced-%' AND (" + condition + ")");
    }
}
