package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;

/** Starts and stops the releases of an application whose handlers alone declare its subscriptions. */
final class Releases implements AutoCloseable {

    final SubscribedShop shop;
    private final Map<CommandExecutor, Set<String>> running = new HashMap<>();

    Releases(Stack stack, int keys) throws SQLException {
        this.shop = new SubscribedShop(stack, keys, settings -> settings);
    }

    /** @param handlers each as {@code <subscription> <pattern>} */
    CommandExecutor start(String... handlers) {
        return start(settings -> settings, handlers);
    }

    CommandExecutor start(UnaryOperator<PipelineSettings> file, String... handlers) {
        Handlers.Builder all = Handlers.builder();
        Set<String> subscriptions = new HashSet<>();
        for (String handler : handlers) {
            String[] words = handler.split(" ", 2);
            subscriptions.add(words[0]);
            all.add(EventHandler.of(
                    words[0], words[1], Object.class, (_, event) -> new BillingHandler().handle(event)));
        }
        CommandExecutor executor =
                new CommandExecutor(shop.parts.config(file), all.build(), new SimpleMeterRegistry(), Clock.systemUTC());
        running.put(executor, subscriptions);
        executor.start();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(executor.health().isReady())
                        .as(executor.health().detail())
                        .isTrue());
        return executor;
    }

    /** Returns once Kafka lists no member of their subscriptions. */
    void stopAll() {
        running.keySet().forEach(CommandExecutor::close);
        TailraceConfig config = shop.parts.config();
        try (Admin admin = shop.stack.admin()) {
            running.values().stream()
                    .flatMap(Set::stream)
                    .forEach(name -> await().atMost(TIMEOUT)
                            .until(() -> AdminCalls.isKnownToBeIdle(
                                    admin,
                                    config.namespace()
                                            .executorGroup(name, config.source().name()))));
        }
        running.clear();
    }

    /** Waits until {@code status} prints a command, and returns the command without the program's name. */
    String awaitAdvice(String command) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(shop.parts.run("status")).contains("tailrace " + command));
        return command.replace("'", "");
    }

    void assertClean() {
        await().atMost(TIMEOUT)
                .until(() ->
                        shop.app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE status IN ('PENDING', 'DEAD')")
                                == 0);
        assertThat(shop.parts.run("verify --since 1h")).contains("Clean");
    }

    @Override
    public void close() {
        running.keySet().forEach(CommandExecutor::close);
        shop.close();
    }
}
