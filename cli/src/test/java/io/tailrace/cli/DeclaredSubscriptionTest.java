package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.ConsoleBrowser;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests an application whose configuration has neither its subscription nor any topic settings. */
@RealParts
@Tag("long")
class DeclaredSubscriptionTest {
    private static final ConditionFactory WAIT =
            await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(500));

    private final AtomicBoolean isMended = new AtomicBoolean();
    private final List<Integer> cards = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    record Order(int card) {}

    @Test
    void processesThatLackItKeepItsSecretsAndReplayItsDeadLetters(Stack stack) throws Exception {
        Path file = write(
                stack,
                "platform",
                stack.bootstrapServers(),
                "topics: {partitions: 1}\nredact: {events: {'*': [card]}}");
        String option = "--config=" + file;
        TailraceConfig config = migrate(stack, file);
        SqlRunner sql = new SqlRunner(stack.jdbcUrl());
        try (Tailrace platform = Tailrace.builder(file).parts(PartType.values()).start();
                RunningConsole console = RunningConsole.startForDevelopment(config)) {
            awaitReady(platform);
            assertThat(page(console, "dead-letters")).doesNotContain("billing");
            String withSecret = "SELECT event_name FROM tailrace.outbox WHERE payload::text LIKE '%4711%'";
            // Nobody needs this event yet, so its replay must find the secret in the raw topic.
            publish(stack, "sales.placed");
            WAIT.until(() -> sql.texts(withSecret).isEmpty());
            try (Tailrace application = application(write(stack, "application", stack.bootstrapServers(), ""))
                    .start()) {
                awaitReady(application);
                WAIT.until(() -> page(console, "dead-letters").contains("the ledger is closed"));
                WAIT.until(() -> page(console, "").contains("Subscription billing"));
                assertThat(run("dlq", "list", option)).contains("billing");
                assertThat(Discovery.RUNNING.complete(config).subscriptionNames())
                        .containsExactly("billing");

                isMended.set(true);
                // As the console does, with the configuration of its start.
                try (ReplayJobs jobs = new ReplayJobs(config, new DeadLetterAdmin(config), Clock.systemUTC())) {
                    jobs.start(jobs.preview("billing", DeadLetterFilter.ALL).selection(), false, "operator", "");
                    WAIT.until(() -> cards.size() == 1);
                }
                isMended.set(false);
                publish(stack, "sales.placed");
                publish(stack, "sales.viewed");

                // One partition carries both requests, so the first was decided when the second is done.
                WAIT.until(() -> !sql.texts(withSecret).contains("sales.viewed"));
                assertThat(sql.texts(withSecret)).containsExactly("sales.placed");

                WAIT.until(() -> run("dlq", "list", option).contains("billing"));
                isMended.set(true);
                run("dlq", "replay", "--name=sales.placed", option);
                WAIT.until(() -> cards.size() == 2);
                assertThat(cards).containsOnly(4711);
                assertThat(run("verify", option)).containsPattern("billing +2 ");
                run("engine", "check", "--config=" + directory.resolve("application.yml"));
            }
            WAIT.until(() -> Discovery.RUNNING.complete(config).subscriptions().isEmpty());
            run("subscriptions", "pause", "billing", option);
            run("subscriptions", "forget", "billing", "--why=retired", option);
            assertThat(Discovery.RECORDED.complete(config).subscriptions()).isEmpty();
        }
    }

    @Test
    void upkeepOfAnotherProcessExpiresItsDeadLettersAndWarnsOnceItIsGone(Stack stack) throws Exception {
        Path file = write(
                stack,
                "application",
                stack.bootstrapServers(),
                "topics: {partitions: 1}\nredact: {events: {'*': [card]}}\nretention: {done: 0s, dead: 30d}");
        TailraceConfig config = migrate(stack, file);
        Duration pace = Duration.ofSeconds(2);
        Duration never = Duration.ofHours(1);
        Clock later = Clock.offset(Clock.systemUTC(), config.retention().dead().plusDays(1));
        var meters = new SimpleMeterRegistry();
        var lines = new ListAppender<ILoggingEvent>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        Logger log = (Logger) LoggerFactory.getLogger(Upkeep.class.getPackageName());
        log.addAppender(lines);
        try (Upkeep upkeep = new Upkeep(config, new Rhythm(never, never, never, pace, pace), meters, later)) {
            upkeep.start();
            WAIT.until(() -> meters.get("tailrace.upkeep.active").gauge().value() == 1);
            try (Tailrace application =
                    application(file).parts(PartType.values()).start()) {
                awaitReady(application);
                // Without a key, because a dead letter that stops its key never expires.
                stack.execute(
                        "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.placed', '{\"card\":4711}')");
                WAIT.until(() -> meters.find("tailrace.upkeep.expired.letters").tag("x", "billing").counters().stream()
                        .anyMatch(counter -> counter.count() == 1));
                lines.list.clear();
            }
            WAIT.until(() -> lines.list.stream()
                    .anyMatch(line -> line.getFormattedMessage().contains("subscriptions forget billing")));
        } finally {
            log.detachAppender(lines);
        }
    }

    @Test
    void configuredSubscriptionIsKnownToOtherProcesses(Stack stack) throws Exception {
        Path file = write(
                stack,
                "application",
                stack.bootstrapServers(),
                "topics: {partitions: 1}\nsubscriptions: {billing: {events: [sales.placed]}}");
        TailraceConfig config = migrate(stack, file);
        try (Tailrace application = application(file).parts(PartType.values()).start()) {
            awaitReady(application);
            assertThat(Discovery.RECORDED
                            .complete(config.subscribing(List.of()))
                            .subscriptionNames())
                    .containsExactly("billing");
        }
    }

    @Test
    void refusedEngineLeavesNoTopicsOfOtherParts(Stack stack) throws Exception {
        Path file = write(stack, "application", stack.bootstrapServers(), "topics: {partitions: 1}");
        migrate(stack, file);
        stack.execute("ALTER DATABASE %s SET wal_sender_timeout = 0".formatted(stack.database()));

        assertThatThrownBy(application(file).parts(PartType.values())::start)
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("wal_sender_timeout");
        assertThat(stack.topics()).isEmpty();
    }

    @Test
    void startsOnASingleBrokerThatComesUpLater(Stack stack) throws Exception {
        String[] address = stack.bootstrapServers().split(":", 2);
        try (TcpProxy proxy = TcpProxy.to(address[0], Integer.parseInt(address[1]))) {
            Path file = write(stack, "application", "127.0.0.1:" + proxy.port(), "");
            migrate(stack, file);
            proxy.refuse();
            try (Tailrace application = application(file).start()) {
                proxy.resume();
                awaitReady(application);
            }
        }
    }

    private Tailrace.Builder application(Path file) {
        EventHandler bill = EventHandler.of("billing", "sales.placed", Order.class, (order, _) -> {
            if (!isMended.get()) {
                throw new IllegalStateException("the ledger is closed");
            }
            cards.add(order.card());
            return Result.success();
        });
        return Tailrace.builder(file)
                .handlers(Handlers.builder()
                        .add(bill)
                        .declare(List.of("subscriptions", "billing", "retry", "max-attempts"), "1")
                        .build());
    }

    private static void awaitReady(Tailrace tailrace) {
        WAIT.until(() -> {
            Collection<Health> parts = tailrace.health().values();
            assertThat(parts).noneMatch(part -> part.state() == Health.State.FAILED);
            return parts.stream().allMatch(Health::isReady);
        });
    }

    private static String run(String... arguments) {
        var result = CliRunner.tailrace(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private static String page(RunningConsole console, String path) throws Exception {
        return ConsoleBrowser.open(console.url()).get("/" + path).body();
    }

    private static void publish(Stack stack, String name) throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('%s', 'k', '{\"card\":4711}')"
                        .formatted(name));
    }

    private static TailraceConfig migrate(Stack stack, Path file) throws SQLException {
        TailraceConfig config = ConfigFile.read(file);
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    config.source().tables(),
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
        }
        return config;
    }

    private Path write(Stack stack, String name, String brokers, String more) throws IOException, SQLException {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        String text = """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: '%s'}
                router: {state-directory: '%s'}
                console: {port: 0}
                """.formatted(
                stack.namespace(), stack.postgres().port(), stack.database(), brokers, directory.resolve("state"));
        return Files.writeString(directory.resolve(name + ".yml"), text + more);
    }
}
