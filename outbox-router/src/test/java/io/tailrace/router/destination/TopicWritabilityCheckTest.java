package io.tailrace.router.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.TopicView;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

@RealParts
class TopicWritabilityCheckTest {

    private static final String LIMIT = "max.message.bytes";

    @Test
    void onlyDestinationsHaveTheirConfigurationReadAgain(Stack stack) {
        String internal = stack.createTopic("internal", 1, Map.of(LIMIT, "2000"));
        String destination = stack.createTopic("destination", 1, Map.of(LIMIT, "2000"));
        Set<String> both = Set.of(internal, destination);
        try (Admin admin = stack.admin();
                TopicView view = new TopicView(new KafkaConfig(stack.bootstrapServers(), Map.of()), Duration.ZERO)) {
            TopicWritabilityCheck check =
                    new TopicWritabilityCheck(admin, stack.bootstrapServers(), _ -> false, destination::equals);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> check.fetchStates(both, view).values().stream()
                            .allMatch(each -> each.maxMessageBytes() == 2000));

            for (String topic : List.of(internal, destination)) {
                AlterConfigOp lower = new AlterConfigOp(new ConfigEntry(LIMIT, "1000"), AlterConfigOp.OpType.SET);
                ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
                AdminCalls.await(admin.incrementalAlterConfigs(Map.of(resource, List.of(lower)))
                        .all());
            }

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> statusOf(destination, check, both, view).maxMessageBytes() == 1000);
            assertThat(statusOf(internal, check, both, view).maxMessageBytes()).isEqualTo(2000);
            assertThat(statusOf(internal, check, both, view).state()).isEqualTo(DestinationStatus.State.WRITABLE);
        }
    }

    private static DestinationStatus statusOf(
            String topic, TopicWritabilityCheck check, Set<String> topics, TopicView view) {
        return Objects.requireNonNull(check.fetchStates(topics, view).get(topic));
    }
}
