package io.tailrace.broker.topic;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerTestConfigs;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** Tests that the stored partition count overrules topics and configuration that agree with each other. */
@RealParts
class PartitionCountCheckTest {
    @Test
    void refusesCountRaisedToMatchAddedPartitions(Stack stack) {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        TailraceConfig raised = BrokerTestConfigs.of(stack.namespace(), kafka, 2);
        List<TopicSpec> topics = new TopicCatalog(raised.topicNames(), raised.topics()).engineTopics();
        try (Admin admin = stack.admin()) {
            TopicProvisioner provisioner = new TopicProvisioner(admin, stack.bootstrapServers(), true);
            new PartitionCountCheck(admin, raised).ensureTopics(provisioner, topics, List.of());
            new PartitionCountCheck(admin, BrokerTestConfigs.of(stack.namespace(), kafka, 1)).storeCount();

            assertThatThrownBy(
                            () -> new PartitionCountCheck(admin, raised).ensureTopics(provisioner, topics, List.of()))
                    .hasMessageContaining("Set topics.partitions to 1");
        }
    }
}
