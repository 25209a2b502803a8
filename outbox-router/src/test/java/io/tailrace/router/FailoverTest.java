package io.tailrace.router;

import static io.tailrace.router.RouterWithTopics.KEYS;
import static io.tailrace.router.RouterWithTopics.TIMEOUT;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a router takes over with its standby tasks, although subscriptions have come or gone since it made them. */
@RealParts
class FailoverTest {

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    @Test
    @Tag("ci")
    void routerTakesOverAfterASubscriptionWasAdded(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state.resolve("first"), true)) {
            try (OutboxRouter other = startOther(shop)) {
                awaitBothRead(shop, other);
                add(shop, "billing");
                awaitBothRead(shop, other, "billing");
            }
            assertServes(shop, "billing");
        }
    }

    @Test
    @Tag("long")
    void routerTakesOverAfterASubscriptionWasRemoved(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state.resolve("first"), true)) {
            add(shop, "billing");
            add(shop, "shipping");
            try (OutboxRouter other = startOther(shop)) {
                awaitBothRead(shop, other, "billing", "shipping");
                shop.awaitBatch("billing.dlq", shop.replyDead("billing"));
                remove(shop, "billing");
                awaitBothRead(shop, other, "shipping");
            }
            assertServes(shop, "shipping");
        }
    }

    @Test
    @Tag("long")
    void routerTakesOverAfterASubscriptionWasRenamed(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state.resolve("first"), true)) {
            add(shop, "billing");
            try (OutboxRouter other = startOther(shop)) {
                awaitBothRead(shop, other, "billing");
                shop.awaitBatch("billing.dlq", shop.replyDead("billing"));
                add(shop, "invoices");
                remove(shop, "billing");
                awaitBothRead(shop, other, "invoices");
            }
            assertServes(shop, "invoices");
        }
    }

    private OutboxRouter startOther(RouterWithTopics shop) {
        RouterConfig first = shop.config.router();
        RouterConfig own = new RouterConfig(
                first.routes(), first.retry(), first.commitInterval(), 1, state.resolve("other"), "other", false);
        OutboxRouter router = new OutboxRouter(shop.config.with(own), new SimpleMeterRegistry(), Clock.systemUTC());
        router.start();
        return router;
    }

    private static void add(RouterWithTopics shop, String subscription) {
        shop.create(shop.catalog.executorTopics(List.of(subscription)));
    }

    private static void remove(RouterWithTopics shop, String subscription) {
        List.of(".retry", ".redelivery", ".dlq").forEach(suffix -> shop.delete(subscription + suffix));
    }

    /** Waits until both routers have partitions, of the retry topics of just these subscriptions. */
    private static void awaitBothRead(RouterWithTopics shop, OutboxRouter other, String... subscriptions) {
        String group = shop.config.namespace().routerApplicationId();
        Set<String> inputs = Stream.of(subscriptions)
                .map(name -> shop.topic(name + ".retry"))
                .collect(Collectors.toCollection(HashSet::new));
        inputs.addAll(RouterTopology.inputTopics(shop.config.topicNames()));
        // A router that had to copy the stores gets its partitions only after a minute.
        await().atMost(TIMEOUT.multipliedBy(3)).until(() -> {
            ConsumerGroupDescription described = AdminCalls.await(
                            shop.admin.describeConsumerGroups(List.of(group)).all())
                    .values()
                    .iterator()
                    .next();
            List<Set<String>> topics = described.members().stream()
                    .map(member -> member.assignment().topicPartitions().stream()
                            .map(TopicPartition::topic)
                            .collect(Collectors.toSet()))
                    .toList();
            return described.groupState() == GroupState.STABLE
                    && topics.equals(List.of(inputs, inputs))
                    && shop.router.health().isReady()
                    && other.health().isReady();
        });
        shop.route("sales");
    }

    private static void assertServes(RouterWithTopics shop, String subscription) {
        shop.route("sales");
        shop.awaitBatch(subscription + ".dlq", shop.replyDead(subscription));
        shop.awaitGauge("tailrace.dead.letters", "x", subscription, KEYS);
        shop.awaitReady();
        shop.assertNoThreadFailed();
    }
}
