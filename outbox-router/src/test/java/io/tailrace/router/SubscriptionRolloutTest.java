package io.tailrace.router;

import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests a rolling restart during which only one of two routers has a subscription configured. */
@RealParts
class SubscriptionRolloutTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final String SUBSCRIPTION = "billing";

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    private int written;

    @Test
    @Tag("long")
    void routersWithDifferentSubscriptionsProcessAllReplies(Stack stack) {
        try (OutboxRouter without = router(stack, "one", List.of())) {
            without.start();
            awaitReady(without);
            try (OutboxRouter with = router(stack, "two", List.of(SUBSCRIPTION))) {
                with.start();
                awaitReady(with);
                awaitReady(without);
                assertRepliesAreProcessed(stack);
                without.close();
                assertRepliesAreProcessed(stack);
                try (OutboxRouter later = router(stack, "one", List.of())) {
                    later.start();
                    awaitReady(later);
                    awaitReady(with);
                    assertRepliesAreProcessed(stack);
                }
            }
        }
    }

    /** Uses enough keys to reach the partitions of both routers. */
    private void assertRepliesAreProcessed(Stack stack) {
        try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), stack.namespace())) {
            raw.inTransaction(() -> {
                for (int i = 0; i < 12; i++) {
                    String id = "row" + written++;
                    raw.replyDead(SUBSCRIPTION, id, id, 1, "1:" + written);
                }
            });
        }
        stack.reader().awaitCount(written, TIMEOUT, stack.namespace() + "." + SUBSCRIPTION + ".dlq");
    }

    private OutboxRouter router(Stack stack, String instance, List<String> subscriptions) {
        TailraceConfig config =
                TestRouters.config(stack.namespace(), stack.bootstrapServers(), state, TestRouters.RETRY, true);
        RouterConfig router = config.router();
        RouterConfig instanceConfig = new RouterConfig(
                router.routes(),
                router.retry(),
                Optional.of(Duration.ofMillis(20)),
                router.threads(),
                state.resolve(instance),
                instance,
                false);
        TailraceConfig fullConfig = config.with(new KafkaConfig(
                        stack.bootstrapServers(), Map.of("session.timeout.ms", "6000", "heartbeat.interval.ms", "500")))
                .with(instanceConfig)
                .subscribing(subscriptions.stream()
                        .map(name -> new SubscriptionConfig(name, List.of("sales.*")))
                        .toList());
        return new OutboxRouter(fullConfig, new SimpleMeterRegistry(), Clock.systemUTC());
    }

    private static void awaitReady(OutboxRouter router) {
        await().atMost(TIMEOUT).until(() -> router.health().isReady());
    }
}
