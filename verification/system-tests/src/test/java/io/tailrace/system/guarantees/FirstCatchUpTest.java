package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.consumer.SubscriptionOffsets;
import io.tailrace.executor.subscription.Beginning;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.subscription.RouterConfirmation;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that retention does not refuse a new subscription that was rolled back before it had read anything. */
@RealParts
@Tag("long")
class FirstCatchUpTest {

    private static final String SOLD = "sales.order-placed";

    @Test
    void newSubscriptionGoesOnWithWhatIsRetained(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(stack, 20, routers -> routers);
                Admin admin = stack.admin()) {
            TailraceConfig config = shop.parts.config();
            shop.publish(SOLD, 1);
            shop.awaitRouted(shop.parts.destination("sales"), 1);
            Map<TopicPartition, RecordsToDelete> expired = new HashMap<>();
            AdminCalls.listOffsets(
                            admin,
                            AdminCalls.listPartitions(
                                    admin, List.of(config.topicNames().rawEvents())),
                            OffsetSpec.latest())
                    .forEach((partition, end) -> expired.put(partition, RecordsToDelete.beforeOffset(end)));
            shop.publish(SOLD, 2);
            shop.awaitRouted(shop.parts.destination("sales"), 2);
            enrollWithoutReading(config, admin);

            AdminCalls.await(admin.deleteRecords(expired).all());
            shop.deploy(SOLD);
            shop.publish(SOLD, 3);

            shop.awaitHandled(2, 3);
        }
    }

    /** Takes the steps of an executor up to its first read. */
    private static void enrollWithoutReading(TailraceConfig config, Admin admin) {
        String group =
                config.namespace().executorGroup("billing", config.source().name());
        SubscriptionOffsets offsets = new SubscriptionOffsets(
                config,
                group,
                admin,
                first -> AdminCalls.await(
                        admin.alterConsumerGroupOffsets(group, first).all()));
        Beginning beginning =
                new Beginning(offsets, new SubscriptionConfig("billing", List.of(SOLD)), Clock.systemUTC());
        beginning.ensureStream();
        Enrollments enrollments = new Enrollments(config);
        Enrollment first = beginning.asNew();
        enrollments.write("billing", first);
        RouterConfirmation routers = new RouterConfirmation(config, new StopSignal());
        await().atMost(TIMEOUT).until(() -> routers.await(admin, first).isEmpty());
        Enrollment planned = beginning.plan(first).confirmed(Clock.systemUTC().instant());
        enrollments.write("billing", planned);
        assertThat(planned.catchUp().flatMap(CatchUp::ranges).orElseThrow()).isNotEmpty();
    }
}
