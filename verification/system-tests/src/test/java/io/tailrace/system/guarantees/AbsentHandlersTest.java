package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Versions;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.AliasHandler;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that rows wait, by default, while the application that has their handler is not running. */
@RealParts
@SuppressWarnings("NullAway.Init") // by start()
class AbsentHandlersTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String INBOX = "tailrace.delivery";

    private final List<CommandExecutor> executors = new ArrayList<>();
    private TestApplication app;
    private TestPipeline pipeline;
    private Connection polling;

    @BeforeEach
    void start(Stack stack) throws SQLException {
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack, settings -> settings.route("shop.*").subscription(BillingHandler.BILLING, "shop.*"));
        polling = stack.connect();
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    @AfterEach
    void stop() throws SQLException {
        executors.forEach(CommandExecutor::close);
        pipeline.close();
        polling.close();
    }

    /** Follows the runbook TailraceHandlerMissing. */
    @Test
    @Tag("long")
    void misspeltCommandRunsOnceAfterItIsCancelledAndInsertedAgain(Stack stack) throws SQLException {
        String schedule = """
                SELECT tailrace.schedule_command('%s', 'bill-1', 'ignore', ordering_key => 'k', payload => '{"n": 1}');""";
        startExecutor(Handlers.builder().add(new EffectHandler()).build());
        stack.execute(schedule.formatted("shop.wrok"));
        app.insertCommand("k", "{\"n\": 2}");
        awaitWaiting(TestApplication.COMMANDS);

        stack.execute(
                "SELECT tailrace.cancel_command(id) FROM tailrace.internal_command WHERE command_name = 'shop.wrok';"
                        + schedule.formatted(EffectHandler.NAME));

        await().atMost(TIMEOUT).until(() -> app.effects().size() >= 2);
        assertThat(app.effectsOf("k")).containsExactly(2, 1);
    }

    @Test
    @Tag("long")
    void commandsWaitForFirstDeploymentAndRestartBesideExecutorWithoutHandlers() throws SQLException {
        MeterRegistry metrics = new SimpleMeterRegistry();
        CommandExecutor bare = startExecutor(Handlers.none(), metrics);
        insertCommands(1, "shop.bill", "shop.bill");
        awaitWaiting(TestApplication.COMMANDS);
        assertThat(pipeline.run("status"))
                .contains(
                        "shop.bill (missing, 1 waiting)",
                        "Deploy the release that has its handler",
                        "Subscription billing is not running");
        assertThat(gauge(metrics, "has.handlers", BillingHandler.BILLING)).isZero();

        CommandExecutor application = startExecutor(commands("shop.bill"));
        awaitEffects(1, 2);
        await("the executor without handlers leaves all partitions to the application")
                .atMost(TIMEOUT)
                .until(() -> gauge(metrics, "partitions", "commands") == 0);
        await().atMost(TIMEOUT).until(() -> bare.health().isReady());
        assertThat(gauge(metrics, "handler.sets", "commands")).isOne();

        application.close();
        insertCommands(3, "shop.bill", "shop.bill");
        awaitWaiting(TestApplication.COMMANDS);
        startExecutor(commands("shop.bill"));
        awaitEffects(1, 2, 3, 4);
    }

    @Test
    @Tag("long")
    void newNameAndVersionWaitForTheirRollout() throws SQLException {
        CommandExecutor old =
                startExecutor(commands("shop.bill").toBuilder().add(new UpTo(1)).build());
        insertCommands(1, "shop.bill.v2", "shop.bill");
        awaitWaiting(TestApplication.COMMANDS);
        pipeline.stack().execute("""
                INSERT INTO tailrace.outbox (event_name, event_version, ordering_key, payload)
                VALUES ('shop.order', 2, 'e', '{"n":1}'), ('shop.order', 1, 'e', '{"n":2}')""");
        awaitWaiting(INBOX);

        startExecutor(commands("shop.bill", "shop.bill.v2").toBuilder()
                .add(new UpTo(2))
                .build());
        awaitEffects(1, 2);
        old.close();
        await().atMost(TIMEOUT).until(() -> count("app.effect", "key = 'e'") == 2);
        assertThat(app.effectsOf("e")).containsExactly(1, 2);
    }

    @Test
    void nameIsGivenUpAfterItsTimeout() throws SQLException {
        startExecutor(commands("shop.bill").toBuilder().add(new UpTo(1)).build());
        insertCommands(1, "shop.bil", "shop.bill");
        app.insertEvent("shop.order.v2", "e", 1);
        awaitWaiting(TestApplication.COMMANDS);
        awaitWaiting(INBOX);
        String week =
                "SELECT count(*) FROM tailrace.pause WHERE round(date_part('epoch', probe_at - since) / 86400) = 7";
        assertThat(app.queryLong(week)).isEqualTo(2);

        pipeline.stack().execute("UPDATE tailrace.pause SET probe_at = now()");
        for (String table : List.of(TestApplication.COMMANDS, INBOX)) {
            await().atMost(TIMEOUT).until(() -> count(table, "reason = 'handler-missing' AND halts") == 1);
        }
        pipeline.stack().execute("SELECT tailrace.skip_command(id) FROM tailrace.internal_command WHERE halts");
        awaitEffects(2);
    }

    @Test
    @Tag("long")
    void versionIsGivenUpAlthoughAnotherVersionHasAHandler() throws SQLException {
        startExecutor(Handlers.builder().add(new UpTo(1)).build());
        pipeline.stack().execute("""
                INSERT INTO tailrace.outbox (event_name, event_version, ordering_key, payload)
                VALUES ('shop.order', 2, 'e', '{"n":1}'), ('shop.order', 1, 'e', '{"n":2}')""");
        awaitWaiting(INBOX);
        assertThat(count("tailrace.pause", "name = 'shop.order.v2'")).isOne();

        pipeline.stack().execute("UPDATE tailrace.pause SET probe_at = now()");
        pipeline.stack().reader().awaitCount(1, TIMEOUT, pipeline.topics().deadLetters(BillingHandler.BILLING));
        assertThat(app.effectsOf("e")).isEmpty();
        pipeline.run("dlq skip --channel " + BillingHandler.BILLING + " --key e");
        await().atMost(TIMEOUT).until(() -> count("app.effect", "key = 'e'") > 0);
        assertThat(app.effectsOf("e")).containsExactly(2);
        assertThat(count(INBOX, "reason = 'handler-missing'")).isOne();
    }

    private record UpTo(int version) implements EventHandler {
        @Override
        public String subscription() {
            return BillingHandler.BILLING;
        }

        @Override
        public Optional<Versions> versions() {
            return Optional.of(Versions.upTo(version));
        }

        @Override
        public Result handle(EventContext event) throws Exception {
            return new BillingHandler().handle(event);
        }
    }

    private static Handlers commands(String... names) {
        return Handlers.of(new AliasHandler(Set.of(names)));
    }

    private void insertCommands(int first, String... names) throws SQLException {
        for (int i = 0; i < names.length; i++) {
            String name = names[i];
            String payload = "{\"n\":" + (first + i) + "}";
            app.inTransaction(connection -> TestApplication.insertCommand(connection, name, "k", payload));
        }
    }

    private void awaitWaiting(String table) throws SQLException {
        await().atMost(TIMEOUT).until(() -> count(table, "hold IS NOT NULL OR status = 'DEAD'") > 0);
        assertThat(count(table, "status = 'DEAD' OR attempts > 0"))
                .as("rows given up")
                .isZero();
    }

    private long count(String table, String condition) throws SQLException {
        String query = "SELECT count(*) FROM " + table + " WHERE " + condition;
        return SqlRunner.list(polling, query, row -> row.getLong(1)).get(0);
    }

    private void awaitEffects(Integer... expected) throws SQLException {
        await().atMost(TIMEOUT).until(() -> count("app.effect", "key = 'k'") >= expected.length);
        assertThat(app.effectsOf("k")).containsExactly(expected);
    }

    private static double gauge(MeterRegistry metrics, String name, String channel) {
        return metrics.get("tailrace.executor." + name)
                .tag("subscription", channel)
                .gauge()
                .value();
    }

    private CommandExecutor startExecutor(Handlers handlers) {
        return startExecutor(handlers, new SimpleMeterRegistry());
    }

    private CommandExecutor startExecutor(Handlers handlers, MeterRegistry metrics) {
        CommandExecutor executor = pipeline.newExecutor(handlers, metrics);
        executors.add(executor);
        executor.start();
        await().atMost(TIMEOUT).until(() -> executor.health().isReady());
        return executor;
    }
}
