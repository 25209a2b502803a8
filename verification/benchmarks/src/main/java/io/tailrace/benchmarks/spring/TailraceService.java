package io.tailrace.benchmarks.spring;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.ContenderPipeline;
import io.tailrace.benchmarks.contender.FlakyRows;
import io.tailrace.benchmarks.contender.ServerAddresses;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.localservers.Directories;
import io.tailrace.spring.TailraceLifecycle;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * A Spring Boot service with Tailrace's starter and its defaults, and with Boot's default connection pool. Engine,
 * router, executor and upkeep all run in it, so that their cost is counted.
 */
public final class TailraceService implements ContenderPipeline {

    private final Path stores = Directories.createTemporary("tailrace-benchmark-stores-");
    private final BootApplication application;

    /** @param settings Tailrace's keys without their prefix, or properties that begin with {@code spring.} */
    public TailraceService(ServerAddresses servers, BenchmarkDatabase database, Map<String, String> settings) {
        Map<String, Object> properties = new HashMap<>(Map.of(
                "db-scheduler.enabled", "false",
                "spring.kafka.bootstrap-servers", servers.bootstrapServers(),
                "tailrace.namespace", database.name(),
                "tailrace.parts", "engine,router,executor",
                "tailrace.topics.replication", "1",
                "tailrace.topics.min-insync-replicas", "1",
                "tailrace.router.instance-id", "bench",
                "tailrace.router.state-directory", stores.toString()));
        FlakyRows.SETTINGS.forEach((key, value) -> properties.put("tailrace." + key, value));
        settings.forEach((key, value) -> properties.put(key.startsWith("spring.") ? key : "tailrace." + key, value));
        application = new BootApplication(Reminders.class, servers.jdbcUrl(database), properties);
    }

    @Override
    public void start() {
        application.start();
    }

    /** Only checks the parts' health. The harness counts the effects in their table. */
    @Override
    public long delivered() {
        TailraceLifecycle tailrace = application.bean(TailraceLifecycle.class);
        if (tailrace.hasFailed()) {
            throw new IllegalStateException("benchmark aborted: the parts are " + tailrace.health());
        }
        return 0;
    }

    @Override
    public void close() {
        application.close();
        Directories.delete(stores);
    }

    /** The handlers. */
    static class Reminders {

        private final Effects effects;

        Reminders(Effects effects) {
            this.effects = effects;
        }

        @OnCommand(name = "send-reminder")
        void remind(Order order, CommandContext command) {
            effects.write(order, command.orderingKey().orElse(""), command.attempt());
        }

        @OnCommand(name = "send-reminder-shared", sharesTransaction = true)
        void remindInSharedTransaction(Order order, CommandContext command) {
            effects.write(order, command.orderingKey().orElse(""), command.attempt());
        }

        @OnEvent(subscription = FlakyRows.SUBSCRIPTION, events = "sales.order-placed", sharesTransaction = true)
        void invoice(Order order, EventContext event) {
            effects.write(order, event.orderingKey().orElse(""), event.attempt());
        }
    }
}
