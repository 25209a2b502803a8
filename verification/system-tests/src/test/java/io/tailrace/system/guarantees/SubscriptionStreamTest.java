package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a subscription gets the events of a key in commit order, whatever the routes do with them. */
@RealParts
class SubscriptionStreamTest {

    @Test
    void eventsOfTwoContextsArriveInCommitOrder(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(stack, 100, routers -> routers)) {
            shop.publish("orders.placed", 1);
            shop.publish("payments.received", 2);
            shop.awaitRouted(shop.parts.destination("payments"), 1);
            assertThat(stack.topics())
                    .noneMatch(topic -> topic.contains("stream") && topic.startsWith(stack.namespace() + "."));

            CommandExecutor first = shop.deploy("orders.placed", "payments.received");
            stack.execute("BEGIN", shop.insert("orders.placed", 3), shop.insert("payments.received", 4), "COMMIT");
            shop.awaitHandled(1, 2, 3, 4);

            first.close();
            shop.publish("payments.received", 5);
            shop.publish("orders.placed", 6);
            shop.publish("payments.received", 7);
            shop.awaitRouted(shop.parts.destination("payments"), 4);
            shop.deploy("orders.placed", "payments.received");
            shop.awaitHandled(1, 2, 3, 4, 5, 6, 7);
        }
    }

    @Test
    void theRoutersRoutesAndTheirTopicsDoNotConcernASubscription(Stack stack) throws Exception {
        String orders = stack.namespace() + ".orders";
        Map<String, String> route = Map.of("topic", orders, "partition-key", "tenant-id", "audit", "false");
        try (SubscribedShop shop = new SubscribedShop(stack, 20, routers -> routers.route("sales.*", route));
                Admin admin = stack.admin()) {
            CommandExecutor first = shop.deploy("sales.*");
            shop.publish("sales.placed", 1);
            shop.publish("stock.moved", 0);
            shop.awaitHandled(1);

            first.close();
            shop.publish("sales.paid", 2);
            shop.awaitRouted(orders, 2);
            admin.deleteTopics(List.of(orders)).all().get();
            shop.deploy("sales.*");

            shop.awaitHandled(1, 2);
            assertThat(stack.reader().read(stack.namespace() + ".subscription-stream"))
                    .as("only the events that a subscription takes")
                    .hasSize(40);
            assertThat(stack.reader().read(shop.parts.topics().auditFeed())).hasSize(20);
        }
    }

    /** The second event has no route, and stops its key until a route and a replay let it and the third pass. */
    @Test
    @Tag("ci")
    void aNewSubscriptionGetsOnlyWhatTheRouterHasLetPass(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(
                stack,
                10,
                routers -> routers.with("router.routes.default", "none").route("orders.*"))) {
            shop.publish("refunds.made", 0);
            awaitDeadLetters(shop);
            shop.parts.run("dlq discard --channel events --name refunds.made --why mistake");
            shop.publish("orders.placed", 1);
            shop.publish("payments.received", 2);
            shop.publish("orders.shipped", 3);
            shop.awaitRouted(shop.parts.destination("orders"), 1);
            awaitDeadLetters(shop);

            shop.deploy("orders.*", "payments.*", "refunds.*");
            shop.awaitHandled(1);
            shop.parts.stop(PipelineStage.ROUTER).configure(routers -> routers.route("payments.*"));
            shop.parts.start(PipelineStage.ROUTER).run("dlq replay --channel events --name payments.received");

            shop.awaitHandled(1, 2, 3);
        }
    }

    private static void awaitDeadLetters(SubscribedShop shop) {
        await().atMost(TIMEOUT)
                .until(() -> shop.parts
                                .deadLetters()
                                .list(Topics.EVENTS, DeadLetterFilter.ALL)
                                .size()
                        == 10);
    }
}
