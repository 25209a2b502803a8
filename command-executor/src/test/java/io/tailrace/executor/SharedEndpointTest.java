package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.executor.claim.CountingSockets;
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
        try (StubHttpServer application = new StubHttpServer(_ -> exchange -> {
                    workers.acquire();
                    released.await();
                    workers.release();
                    exchange.sendResponseHeaders(204, -1);
                });
                ExecutorFixture shop = ExecutorFixture.open(stack)) {
            String topic = shop.createStream();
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

    /** The claim, the lease with its commit, and the completion with its commit. */
    @Test
    void successTakesThreeRoundTripsAndCreatesNoMultiXact(Stack stack) throws Exception {
        try (StubHttpServer application = new StubHttpServer(_ -> StubHttpServer.status(204));
                ExecutorFixture shop = ExecutorFixture.open(stack)) {
            String topic = shop.createStream();
            int before = CountingSockets.ROUND_TRIPS_OF_WORKERS.get();
            long multiXacts = shop.count("SELECT mxid_age('1')");
            CommandExecutor executor = shop.executor(counting(config(shop, application)), meters, Handlers.of());
            for (int i = 0; i < ROWS; i++) {
                String key = i % 2 == 0 ? "k" : null;
                shop.sendDue("jobs.mail", key);
                shop.sendEvent(topic, UUID.randomUUID(), "shop.placed", key, Map.of(HeaderName.SEQ, "1:" + i));
            }
            shop.awaitCount(COUNT.formatted("status = 'COMPLETED' AND claim_token IS NULL"), 2 * ROWS);
            executor.close();

            assertThat(Map.of(
                            "round trips", (long) CountingSockets.ROUND_TRIPS_OF_WORKERS.get() - before,
                            "MultiXacts", shop.count("SELECT mxid_age('1')") - multiXacts))
                    .isEqualTo(Map.of("round trips", 3L * 2 * ROWS, "MultiXacts", 0L));
        }
    }

    private static TailraceConfig counting(TailraceConfig config) {
        SourceConfig source = config.source();
        return config.of(new SourceConfig(
                source.name(),
                source.host(),
                source.port(),
                source.database(),
                source.user(),
                source.password(),
                source.sslMode(),
                source.tables(),
                Map.of("socketFactory", Secret.of(CountingSockets.class.getName()))));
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
                Map.of("url", application.url() + "&for=billing", "allow-private", "true", "timeout", "10m");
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
                        Map.of("billing", Map.of("events", List.of("shop.*"), "from", "earliest", "webhook", events))));
    }
}
