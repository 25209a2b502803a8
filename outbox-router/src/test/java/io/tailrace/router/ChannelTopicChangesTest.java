package io.tailrace.router;

import static io.tailrace.router.RouterWithTopics.KEYS;
import static io.tailrace.router.RouterWithTopics.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests a running router while the topics of commands and subscriptions appear, vanish or are forbidden. */
@RealParts
class ChannelTopicChangesTest {

    private static final String LOST = "tailrace.router.topic.lost";
    private static final String WAITING = "tailrace.router.subscription.waiting";

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    @Test
    void servesSubscriptionThatOnlyAnApplicationKnows(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            shop.route("sales");
            shop.create(shop.catalog.executorTopics(List.of("billing")));

            shop.awaitBatch("billing.dlq", shop.replyDead("billing"));
            shop.input.replyFailed("billing", "failed", "1:100");
            stack.reader().awaitCount(1, TIMEOUT, shop.topic("billing.redelivery"));

            shop.awaitGauge("tailrace.dead.letters", "x", "billing", KEYS);
            shop.awaitGauge(LOST, "topic", shop.topic("billing.dlq"), 0);
            shop.assertNoThreadFailed();
        }
    }

    @Test
    @Tag("long")
    void recreatesRetryTopicOfSubscription(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true, "billing")) {
            // First an empty topic, then one that the tasks have read.
            for (int round = 0; round < 2; round++) {
                shop.delete("billing.retry");
                shop.route("sales");
                shop.awaitTopic("billing.retry");
                shop.awaitBatch("billing.dlq", shop.replyDead("billing"));
            }
            shop.awaitGauge(LOST, "topic", shop.topic("billing.retry"), 1);
            shop.route("sales");
            shop.assertNoThreadFailed();
        }
    }

    @Test
    @Tag("long")
    void onlyItsSubscriptionWaitsForTopicThatIsNotRecreated(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, false, "billing", "shipping")) {
            shop.awaitBatch("billing.dlq", shop.replyDead("billing"));

            shop.delete("billing.retry");
            shop.awaitHealthDetail("subscription billing", "--create --topic " + shop.topic("billing.retry"));
            shop.route("sales");
            shop.route("stock");
            // As a broker with auto.create.topics.enable would create it.
            stack.createTopic("billing.retry", 1);
            shop.awaitHealthDetail("subscription billing", "partitions");
            shop.delete("billing.retry");
            shop.delete("billing.dlq");
            shop.create(List.of(shop.catalog.retry("billing")));
            shop.awaitHealthDetail("--create --topic " + shop.topic("billing.dlq"));
            shop.awaitGauge(WAITING, "x", "billing", 1);
            String waiting = shop.replyDead("billing");
            shop.awaitBatch("shipping.dlq", shop.replyDead("shipping"));

            shop.create(List.of(shop.catalog.deadLetters("billing")));
            shop.awaitBatch("billing.dlq", waiting);
            shop.awaitReady();
            shop.awaitGauge(WAITING, "x", "billing", 0);
            shop.awaitGauge("tailrace.dead.letters", "x", "billing", KEYS);
            shop.assertNoThreadFailed();
        }
    }

    @Test
    @Tag("long")
    void onlyNewSubscriptionWaitsForMissingRight(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            String retry = shop.topic("billing.retry");
            ResourcePattern topic = new ResourcePattern(ResourceType.TOPIC, retry, PatternType.LITERAL);
            AclBinding denied = new AclBinding(
                    topic, new AccessControlEntry("User:*", "*", AclOperation.READ, AclPermissionType.DENY));
            AclBinding allowed = new AclBinding(
                    topic, new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW));
            AdminCalls.await(shop.admin.createAcls(List.of(allowed, denied)).all());
            shop.create(shop.catalog.executorTopics(List.of("billing")));
            String waiting = shop.replyDead("billing");

            shop.awaitHealthDetail("subscription billing", "--operation Read --topic " + retry);
            shop.route("sales");

            AdminCalls.await(shop.admin.deleteAcls(List.of(denied.toFilter())).all());
            shop.awaitBatch("billing.dlq", waiting);
            shop.assertNoThreadFailed();
        }
    }

    @Test
    @Tag("long")
    void reportsTopicsThatWereDeletedWhileTheRouterWasStopped(Stack stack) {
        List<String> deleted = List.of("router-parked-changelog", "events.dlq");
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            await().atMost(TIMEOUT)
                    .until(() -> new TopicLosses(shop.config)
                            .observedTopics()
                            .containsAll(deleted.stream().map(shop::topic).toList()));
            shop.router.close();
            deleted.forEach(shop::delete);
        }
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            deleted.forEach(each -> shop.awaitGauge(LOST, "topic", shop.topic(each), 1));
        }
    }

    @Test
    @Tag("long")
    void recreatesTopicsOfCommandsAndReportsTheLossUntilItIsReconciled(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            List<String> deleted = List.of("commands", "commands.redelivery", "commands.dlq");
            deleted.forEach(shop::delete);
            deleted.forEach(each -> shop.awaitGauge(LOST, "topic", shop.topic(each), 1));

            shop.input.command("due", "k", Instant.EPOCH);
            assertThat(stack.reader().awaitCount(1, TIMEOUT, shop.topic("commands")))
                    .hasSize(1);
            shop.awaitBatch("commands.dlq", shop.replyDead("commands"));
            shop.awaitReady();

            TopicLosses losses = new TopicLosses(shop.config);
            losses.markReconciled(losses.open(shop.config.channels()));
            deleted.forEach(each -> shop.awaitGauge(LOST, "topic", shop.topic(each), 0));
        }
    }
}
