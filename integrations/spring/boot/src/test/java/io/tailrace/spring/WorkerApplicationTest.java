package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

/** Starts an application without a web server or a configuration file, on Boot's default pool. */
@RealParts
class WorkerApplicationTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @ImportAutoConfiguration({
        DataSourceAutoConfiguration.class,
        DataSourceTransactionManagerAutoConfiguration.class,
        TailraceAutoConfiguration.class,
        TailraceHandlersAutoConfiguration.class,
        TailraceRuntimeAutoConfiguration.class,
        TailraceAdaptersAutoConfiguration.class
    })
    static class Worker {
        final CompletableFuture<Integer> networkTimeout = new CompletableFuture<>();
        final CompletableFuture<Boolean> slowBegan = new CompletableFuture<>();
        final CompletableFuture<Boolean> stopping = new CompletableFuture<>();

        @Bean
        MeterRegistry registry() {
            return new SimpleMeterRegistry();
        }

        @OnEvent(subscription = "mail", events = "sales.*")
        void mail(EventContext event) throws SQLException {
            networkTimeout.complete(event.connection().getNetworkTimeout());
        }

        @OnEvent(subscription = "billing", events = "sales.*")
        void bill(EventContext event) {}

        @OnCommand(name = "slow")
        void slow(Connection connection) throws Exception {
            slowBegan.complete(true);
            stopping.get(2, TimeUnit.MINUTES);
            try (var statement = connection.createStatement()) {
                // The work takes longer than an executor waits outside Spring.
                statement.execute("CREATE TABLE finished AS SELECT 1 AS one FROM pg_sleep(5)");
            }
        }
    }

    @Test
    void handlersBeginAfterTheRunnersAndKeepTheJvmAlive(Stack stack) throws Exception {
        TailraceTemplateTest.migrate(stack);
        List<Thread> before = keepAliveThreads();
        ThrowingConsumer<ApplicationContext> runner = context -> {
            var waiting = new Health(Health.State.WAITING, "handlers begin when the application is ready");
            await().atMost(PATIENCE)
                    .until(() ->
                            context.getBean(TailraceLifecycle.class).health().containsValue(waiting));
        };
        try (var context =
                start(stack, runner, "tailrace.wait-for-runners=1h", "spring.main.lazy-initialization=true")) {
            var lifecycle = context.getBean(TailraceLifecycle.class);
            await().atMost(PATIENCE)
                    .until(() -> lifecycle.health().values().stream().anyMatch(Health::isReady));
            assertThat(keepAliveThreads()).hasSize(before.size() + 1);
            assertThat(context.getBean(MeterRegistry.class)
                            .find("tailrace.executor.workers")
                            .gauges())
                    .map(Gauge::value)
                    .containsExactlyInAnyOrder(2.0, 3.0, 3.0);
        }
        await().atMost(PATIENCE).until(() -> before.containsAll(keepAliveThreads()));
    }

    @Test
    @Tag("long")
    void allPartsServeARunnerThatWaitsForAHandler(Stack stack, @TempDir Path state) throws Exception {
        TailraceTemplateTest.migrate(stack);
        stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('sales.order-placed')");
        List<Thread> before = keepAliveThreads();
        ThrowingConsumer<ApplicationContext> runner = context -> assertThat(
                        context.getBean(Worker.class).networkTimeout.get(2, TimeUnit.MINUTES))
                .isEqualTo(70_000);
        try (var context = start(
                stack,
                runner,
                "tailrace.parts=engine,router,executor",
                "tailrace.router.state-directory=" + state,
                "tailrace.wait-for-runners=1s",
                "tailrace.keep-alive=false")) {
            assertThat(context.getBean(TailraceLifecycle.class).health())
                    .containsOnlyKeys("engine", "router", "executor");
            assertThat(before).containsAll(keepAliveThreads());
        }
    }

    @Test
    @Tag("long")
    void shutdownLetsASlowHandlerCommitWhileTheWebServerDrains(Stack stack, @TempDir Path state) throws Exception {
        TailraceTemplateTest.migrate(stack);
        stack.execute("INSERT INTO tailrace.internal_command (command_name) VALUES ('slow')");
        try (var context = start(
                        stack,
                        _ -> {},
                        "tailrace.router.state-directory=" + state,
                        "spring.lifecycle.timeout-per-shutdown-phase=2m");
                var pipeline = Tailrace.builder(context.getBean(TailraceConfig.class))
                        .parts(PartType.ENGINE, PartType.ROUTER)
                        .start()) {
            Worker worker = context.getBean(Worker.class);
            worker.slowBegan.get(2, TimeUnit.MINUTES);
            pipeline.close();
            context.getBeanFactory().registerSingleton("web", new GracefulPhase(worker.stopping));
        }
        assertThatCode(() -> stack.execute("DROP TABLE finished")).doesNotThrowAnyException();
    }

    @Test
    void aRefusedStartNamesAllProblemsAndCreatesNoTopic(Stack stack) throws Exception {
        assertThatThrownBy(() -> start(
                                stack,
                                _ -> {},
                                "tailrace.executor.workers=10",
                                "tailrace.kafka.properties.security.protocol=TLS")
                        .close())
                .rootCause()
                .hasMessageContainingAll("migrate", "maximum-pool-size above 10", "security.protocol");
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", stack.bootstrapServers()))) {
            assertThat(admin.listTopics().names().get()).noneMatch(topic -> topic.startsWith(stack.namespace() + "."));
        }
    }

    /** Tells when Boot's web server would begin to wait for its requests. */
    private record GracefulPhase(CompletableFuture<Boolean> reached) implements SmartLifecycle {
        @Override
        public void start() {}

        @Override
        public void stop() {
            reached.complete(true);
        }

        @Override
        public boolean isRunning() {
            return !reached.isDone();
        }

        @Override
        public int getPhase() {
            return DEFAULT_PHASE - 1024;
        }
    }

    private static ConfigurableApplicationContext start(
            Stack stack, ThrowingConsumer<ApplicationContext> runner, String... properties) {
        return new SpringApplicationBuilder(Worker.class)
                .web(WebApplicationType.NONE)
                .initializers(context -> context.getBeanFactory()
                        .registerSingleton("runner", (ApplicationRunner) _ -> runner.accept(context)))
                .properties(
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.topics.partitions=1",
                        "spring.datasource.url=" + stack.jdbcUrl(),
                        "spring.kafka.bootstrap-servers=" + stack.bootstrapServers())
                .properties(properties)
                .run();
    }

    private static List<Thread> keepAliveThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("tailrace-keep-alive") && !thread.isDaemon())
                .toList();
    }
}
