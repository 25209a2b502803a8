package io.tailrace.system.guarantees;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;

/** An installation with the default routes, in which only the application's file has the subscription {@code billing}. */
final class SubscribedShop implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    final Stack stack;
    final TestApplication app;
    final TestPipeline parts;
    private final int keys;
    private final List<CommandExecutor> executors = new ArrayList<>();

    /** Starts the router and the engine. */
    SubscribedShop(Stack stack, int keys, UnaryOperator<PipelineSettings> routersFile) throws SQLException {
        this.stack = stack;
        this.keys = keys;
        this.app = TestApplication.create(stack);
        this.parts = TestPipeline.migrated(
                stack,
                settings -> routersFile.apply(settings.without("router.routes").without("topics.partitions")));
        parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    /** Starts an application that has a handler for each pattern, and no routes. */
    CommandExecutor deploy(String... patterns) {
        return deploy(Clock.systemUTC(), patterns);
    }

    CommandExecutor deploy(Clock clock, String... patterns) {
        TailraceConfig config = parts.config(settings ->
                settings.withoutRoutes().section("subscriptions." + BILLING, Map.of("events", List.of(patterns))));
        Handlers.Builder handlers = Handlers.builder();
        for (String pattern : patterns) {
            handlers.add(
                    EventHandler.of(BILLING, pattern, Object.class, (_, event) -> new BillingHandler().handle(event)));
        }
        CommandExecutor executor = new CommandExecutor(config, handlers.build(), new SimpleMeterRegistry(), clock);
        executors.add(executor);
        executor.start();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(executor.health().isReady())
                        .as(executor.health().detail())
                        .isTrue());
        return executor;
    }

    /** Waits until so many executors have a share of the subscription's partitions. */
    void awaitExecutorsWithPartitions(int count) {
        String group = parts.config()
                .namespace()
                .executorGroup(BILLING, parts.config().source().name());
        try (Admin admin = stack.admin()) {
            await().atMost(TIMEOUT)
                    .until(() -> admin.describeConsumerGroups(List.of(group)).all().get().values().stream()
                                    .flatMap(each -> each.members().stream())
                                    .filter(member -> !member.assignment()
                                            .topicPartitions()
                                            .isEmpty())
                                    .count()
                            == count);
        }
    }

    /** Commits an event with this number for each key. */
    void publish(String name, int n) throws SQLException {
        stack.execute(insert(name, n));
    }

    String insert(String name, int n) {
        return """
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload, tenant_id)
                SELECT '%s', 'k' || k, '{"n": %d}', 't' || k %% 7 FROM generate_series(1, %d) k""".formatted(name, n, keys);
    }

    /** Waits until the router has delivered so many events of each key to a topic. */
    void awaitRouted(String topic, int perKey) {
        await().atMost(TIMEOUT).until(() -> stack.topics().contains(topic));
        stack.reader().awaitCount(perKey * keys, TIMEOUT, topic);
    }

    /** Waits until each key has had the last number, and expects exactly these effects in this order. */
    void awaitHandled(Integer... numbers) throws SQLException {
        int last = numbers[numbers.length - 1];
        await().atMost(TIMEOUT)
                .until(() ->
                        app.effects().stream().filter(each -> each.n() == last).count() >= keys);
        Map<String, List<Integer>> byKey = app.effects().stream()
                .collect(Collectors.groupingBy(
                        each -> String.valueOf(each.key()),
                        Collectors.mapping(TestApplication.Effect::n, Collectors.toList())));
        assertThat(byKey.values()).hasSize(keys).containsOnly(List.of(numbers));
    }

    /** Waits until so many events of each key are pending in the inbox. */
    void awaitWaiting(int perKey) {
        await().atMost(TIMEOUT)
                .until(() -> app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE status = 'PENDING'")
                        == (long) perKey * keys);
    }

    @Override
    public void close() {
        executors.forEach(CommandExecutor::close);
        parts.close();
    }
}
