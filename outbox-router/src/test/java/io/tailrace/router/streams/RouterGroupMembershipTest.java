package io.tailrace.router.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.offsets.RouterGroup;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;

/** Tests the removal of a dead stream thread's static member from the consumer group. */
@RealParts
class RouterGroupMembershipTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void removesOnlyMemberOfGivenThread(Stack stack) {
        RoutesConfig noRoutes = new RoutesConfig(RoutesConfig.Default.NONE, List.of());
        TailraceConfig config = RouterTestConfigs.of(
                stack.namespace(), stack.bootstrapServers(), 3, noRoutes, RetryPolicy.EVENTS, Path.of("unused"));
        String topic = stack.createTopic("any", 2);
        try (Admin admin = stack.admin()) {
            join(config, topic, RouterGroupMembership.instanceIdPrefix(config) + "-1");
            assertThat(RouterGroup.members(admin, config.namespace()))
                    .as("executors of 0.8 wait for this suffix")
                    .singleElement()
                    .asString()
                    .endsWith("_stream_inbound-1");
            RouterGroupMembership membership = new RouterGroupMembership(admin, config);
            membership.checkCoordinator();
            assertThat(members(admin, config)).containsExactly(RouterGroupMembership.instanceIdPrefix(config) + "-1");
            assertThatCode(() -> membership.removeMember(stack.namespace() + ".router-some-id-StreamThread-2"))
                    .as("removing an unknown member")
                    .doesNotThrowAnyException();
            assertThat(members(admin, config)).hasSize(1);
            membership.removeMember(stack.namespace() + ".router-some-id-StreamThread-1");
            assertThat(members(admin, config)).isEmpty();
        }
    }

    /** Joins as a router's thread, then closes without leaving the group. */
    private static void join(TailraceConfig config, String topic, String instanceId) {
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, config.namespace().routerApplicationId());
        settings.put(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, instanceId);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        try (KafkaConsumer<byte[], byte[]> member = new KafkaConsumer<>(settings)) {
            member.subscribe(List.of(topic));
            await().atMost(TIMEOUT).until(() -> {
                member.poll(Duration.ofMillis(100));
                return !member.groupMetadata().memberId().isEmpty();
            });
        }
    }

    private static List<String> members(Admin admin, TailraceConfig config) {
        String group = config.namespace().routerApplicationId();
        return AdminCalls.await(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
                .flatMap(described -> described.members().stream())
                .map(member -> member.groupInstanceId().orElse(""))
                .toList();
    }
}
