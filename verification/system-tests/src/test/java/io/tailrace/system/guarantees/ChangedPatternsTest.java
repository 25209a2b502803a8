package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Namespace;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a deployment which changes a subscription's patterns neither skips nor reorders an event. */
@RealParts
class ChangedPatternsTest {

    private static final String OLD = "sales.order-placed";
    private static final String NEW = "sales.order-created";

    /** The second events are still in the WAL when their handler is removed. */
    @Test
    @Tag("ci")
    void theEventsOfARemovedHandlerWaitForItsReturn(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(stack, 20, routers -> routers)) {
            shop.deploy(OLD).close();
            shop.publish(OLD, 1);
            shop.awaitRouted(shop.parts.destination("sales"), 1);
            shop.parts.stop(PipelineStage.ENGINE);
            shop.publish(OLD, 2);

            CommandExecutor renamed = shop.deploy(NEW);
            shop.publish(NEW, 3);
            shop.parts.start(PipelineStage.ENGINE);
            shop.awaitWaiting(3);
            assertThat(shop.app.effects()).isEmpty();

            renamed.close();
            shop.deploy(OLD, NEW);
            shop.awaitHandled(1, 2, 3);
        }
    }

    /** A broker would list a static member with its predecessor's client id, which announces the patterns. */
    @Test
    @Tag("long")
    void aGroupInstanceIdKeepsNoPatternOfAPredecessor(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(
                        stack,
                        2,
                        settings -> settings.kafkaProperty("group.instance.id", "pod-0")
                                .sessionTimeout(Duration.ofMinutes(2))
                                .secret("events", "sales.*", "card"));
                Admin admin = stack.admin()) {
            shop.deploy(OLD).close();
            shop.deploy(NEW);
            // The verb refuses while a member announces the pattern.
            shop.parts.run("subscriptions forget billing --pattern " + OLD);
            shop.publish(OLD, 0);
            shop.publish(NEW, 1);
            shop.awaitHandled(1);

            Namespace namespace = shop.parts.config().namespace();
            String source = shop.parts.config().source().name();
            for (String group : List.of(
                    namespace.executorGroup("commands", source),
                    namespace.executorGroup("billing", source),
                    namespace.scrubGroup(source))) {
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(admin.describeConsumerGroups(List.of(group))
                                        .all()
                                        .get()
                                        .values())
                                .as(group)
                                .flatExtracting(ConsumerGroupDescription::members)
                                .extracting(MemberDescription::groupInstanceId)
                                .containsExactly(Optional.empty()));
            }
        }
    }

    @Test
    @Tag("long")
    void aPatternLastsFromTheFirstExecutorThatHasItUntilAnOperatorEndsIt(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(stack, 20, routers -> routers)) {
            CommandExecutor narrow = shop.deploy(OLD);
            shop.publish("stock.moved", 0);
            shop.publish(OLD, 1);
            shop.awaitHandled(1);

            CommandExecutor wide = shop.deploy(OLD, "stock.*");
            shop.publish("stock.moved", 2);
            shop.publish(OLD, 3);
            shop.awaitHandled(1, 2, 3);

            narrow.close();
            shop.deploy(OLD);
            shop.publish("stock.moved", 4);
            shop.awaitHandled(1, 2, 3, 4);

            assertThat(shop.parts.run("subscriptions forget billing --pattern stock.*", 3))
                    .contains("still has the pattern stock.*");
            wide.close();
            assertThat(shop.parts.run("subscriptions forget billing --pattern stock.moved", 3))
                    .contains("tailrace subscriptions forget billing --pattern 'stock.*'");
            shop.parts.run("subscriptions forget billing --pattern stock.*");
            shop.publish("stock.moved", 0);
            shop.publish(OLD, 5);
            shop.awaitHandled(1, 2, 3, 4, 5);
        }
    }

    @Test
    @Tag("long")
    void anOldInstanceThatStartsWhileTheCanaryIsAwayEndsNoPattern(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(stack, 20, routers -> routers)) {
            shop.deploy(OLD);
            CommandExecutor canary = shop.deploy(OLD, NEW);
            shop.publish(NEW, 1);
            shop.awaitHandled(1);
            shop.deploy(OLD);
            canary.close();
            shop.publish(OLD, 2);
            shop.awaitHandled(1, 2);

            shop.publish(NEW, 3);
            shop.awaitRouted(shop.parts.destination("sales"), 3);
            shop.deploy(OLD, NEW);
            shop.publish(NEW, 4);
            shop.awaitHandled(1, 2, 3, 4);
        }
    }
}
