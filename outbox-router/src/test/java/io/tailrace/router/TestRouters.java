package io.tailrace.router;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.router.topology.RouterTestConfigs;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * Creates routers for tests, in process or as the main class of a child JVM that a test can kill. The arguments are the
 * namespace, bootstrap servers, state directory and, optionally, whether to create topics.
 */
final class TestRouters {

    static final int PARTITIONS = 3;

    /** Two attempts within two seconds, so that tests notice if an outage uses attempts. */
    static final RetryPolicy RETRY = new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(2), 2);

    private TestRouters() {}

    static OutboxRouter router(String namespace, String bootstrapServers, Path state) {
        return router(namespace, bootstrapServers, state, RETRY, true);
    }

    static OutboxRouter router(
            String namespace, String bootstrapServers, Path state, RetryPolicy retry, boolean autoCreate) {
        return new OutboxRouter(
                config(namespace, bootstrapServers, state, retry, autoCreate),
                new SimpleMeterRegistry(),
                Clock.systemUTC());
    }

    static TailraceConfig config(
            String namespace, String bootstrapServers, Path state, RetryPolicy retry, boolean autoCreate) {
        RoutesConfig routes = new RoutesConfig(
                RoutesConfig.Default.NONE,
                true,
                // The keys of sales go on past an event without a route, so that the tests see how long they were
                // blocked.
                OnDeadLetter.CONTINUE,
                List.of(
                        new RoutesConfig.Rule("sales.*", namespace + ".events.{context}").with(OnDeadLetter.CONTINUE),
                        new RoutesConfig.Rule("billing.*", namespace + ".events.{context}"),
                        new RoutesConfig.Rule("names.*", namespace + ".{name}")));
        return RouterTestConfigs.of(namespace, bootstrapServers, PARTITIONS, routes, retry, state, autoCreate);
    }

    public static void main(String[] arguments) throws InterruptedException {
        boolean autoCreate = arguments.length < 4 || Boolean.parseBoolean(arguments[3]);
        OutboxRouter router = router(arguments[0], arguments[1], Path.of(arguments[2]), RETRY, autoCreate);
        router.start();
        System.out.println("started");
        new CountDownLatch(1).await();
    }
}
