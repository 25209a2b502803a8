package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Tests commands and a subscription whose webhooks have one server. */
@RealParts
class SharedEndpointTest {

    private static final int ROWS = 20;

    /** The smallest window and its two spare places. */
    private static final int MOST_UNANSWERED = 4;

    private static final String COUNT = """
            SELECT (SELECT count(*) FROM tailrace.internal_command WHERE %1$s)
                + (SELECT count(*) FROM tailrace.delivery WHERE %1$s)""";

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    @Test
    void backlogWaitsUnclaimedForThreeWorkersAndThenRunsOnce(Stack stack) throws Exception {
        Semaphore workers = new Semaphore(3, true);
        CountDownLatch released = new CountDownLatch(1);
        try (StubHttpServer application = new StubHttpServer(number -> exchange -> {
                    workers.acquire();
                    released.await();
                    workers.release();
                    exchange.sendResponseHeaders(204, -1);
                });
                ExecutorFixture shop = ExecutorFixture.open(stack)) {
            String topic = stack.createTopic("events.shop", 1);
            shop.executor(config(shop, application), meters, Handlers.of(EffectHandlers.succeeding("ship")));
            for (int i = 0; i < ROWS; i++) {
                shop.sendDue("jobs.n" + i % 3, null);
                shop.sendEvent(topic, UUID.randomUUID(), "shop.placed", null, Map.of());
            }
            shop.awaitUntil(() ->
                    gauge("queued") == 2 * ROWS && gauge("endpoint.full") == 1 && application.requests.size() >= 2);

            shop.awaitStatus(shop.sendDue("ship", null), "COMPLETED");
            assertThat(gauge("endpoint.window")).isEqualTo(2);
            assertThat(gauge("endpoint.running")).isBetween(2, MOST_UNANSWERED);
            assertThat(application.requests).hasSizeLessThanOrEqualTo(MOST_UNANSWERED);
            assertThat(shop.count(COUNT.formatted("claimed_until IS NOT NULL"))).isLessThanOrEqualTo(MOST_UNANSWERED);

            released.countDown();
            shop.awaitCount(COUNT.formatted("status = 'COMPLETED' AND attempts = 0"), 2 * ROWS + 1);
            assertThat(application.requests)
                    .map(StubHttpServer.Request::idempotencyKey)
                    .hasSize(2 * ROWS)
                    .doesNotHaveDuplicates();
            shop.awaitUntil(() -> gauge("endpoint.running") == 0 && gauge("endpoint.full") == 0);
        }
    }

    /** Adds up all channels and endpoints. */
    private int gauge(String name) {
        return meters.get("tailrace.executor." + name).gauges().stream()
                .mapToInt(each -> (int) each.value())
                .sum();
    }

    private static TailraceConfig config(ExecutorFixture shop, StubHttpServer application) {
        Stack stack = shop.stack;
        Map<String, String> jobs = Map.of("url", application.url(), "allow-private", "true", "timeout", "10m");
        Map<String, String> events =
                Map.of("url", application.url() + "&for=crm", "allow-private", "true", "timeout", "10m");
        return ConfigReader.readOrThrow(Map.of(
                "namespace", stack.namespace(),
                "source",
                        Map.of(
                                "host",
                                "127.0.0.1",
                                "port",
                                String.valueOf(stack.postgres().port()),
                                "database",
                                stack.database(),
                                "user",
                                "postgres"),
                "kafka", Map.of("bootstrap-servers", stack.bootstrapServers()),
                "topics", Map.of("partitions", "2", "raw-retention", "14d"),
                "executor", Map.of("webhooks", Map.of("jobs.*", jobs), "stop-timeout", "1s"),
                "subscriptions",
                        Map.of("crm", Map.of("events", List.of("shop.*"), "from", "earliest", "webhook", events))));
    }
}
