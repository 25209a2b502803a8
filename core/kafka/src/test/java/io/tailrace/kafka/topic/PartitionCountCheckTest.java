package io.tailrace.kafka.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.BrokerTestConfigs;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.PartitionHistory.EarlierCount;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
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

    @Test
    void acceptsALowerCountOnlyUntilARouterHasWritten(Stack stack) {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        TailraceConfig first = BrokerTestConfigs.of(stack.namespace(), kafka, 2);
        TailraceConfig lowered = BrokerTestConfigs.of(stack.namespace(), kafka, 1);
        try (Admin admin = stack.admin();
                Producer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            TopicProvisioner provisioner = new TopicProvisioner(admin, stack.bootstrapServers(), true);
            Consumer<TailraceConfig> start = config -> new PartitionCountCheck(admin, config)
                    .ensureTopics(provisioner, new TopicCatalog(config).executorTopics(List.of()), List.of());
            start.accept(first);
            start.accept(lowered);

            AdminCalls.await(
                    producer.send(new ProducerRecord<>(first.topicNames().commands(), 0, null, null)));

            assertThatThrownBy(() -> start.accept(lowered)).hasMessageContaining("Set topics.partitions to 2");
        }
    }

    @Test
    void refusesALowerCountThatWouldMoveACapturedKey(Stack stack) {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        byte[] key = IntStream.range(0, 100)
                .mapToObj(n -> Bytes.utf8("k" + n).array())
                .filter(each -> KeyPartitions.partitionFor(each, 6) == 3)
                .findFirst()
                .orElseThrow();
        try (Admin admin = stack.admin();
                Producer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            TopicProvisioner provisioner = new TopicProvisioner(admin, stack.bootstrapServers(), true);
            IntConsumer start = count -> {
                TailraceConfig config = BrokerTestConfigs.of(stack.namespace(), kafka, count);
                new PartitionCountCheck(admin, config)
                        .ensureTopics(provisioner, new TopicCatalog(config).all(List.of()), List.of());
            };
            start.accept(3);
            start.accept(2);

            AdminCalls.await(producer.send(new ProducerRecord<>(stack.namespace() + ".raw.events", 0, key, null)));

            assertThatThrownBy(() -> start.accept(2)).hasMessageContaining("Set topics.partitions to 3");
            start.accept(1);
        }
    }

    @Test
    void refusesAGrowingNamespaceAndRemembersItsEarlierCount(Stack stack) {
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        TailraceConfig old = BrokerTestConfigs.of(stack.namespace(), kafka, 1);
        List<TopicSpec> topics = new TopicCatalog(old.topicNames(), old.topics()).engineTopics();
        try (Admin admin = stack.admin()) {
            TopicProvisioner provisioner = new TopicProvisioner(admin, stack.bootstrapServers(), true);
            PartitionCountCheck check = new PartitionCountCheck(admin, old);
            check.ensureTopics(provisioner, topics, List.of());
            PartitionHistory.store(old, StoredCount.growing(1, 4));

            String advice = "repeat: tailrace topics grow --to 4";
            assertThatThrownBy(() -> check.ensureTopics(provisioner, topics, List.of()))
                    .hasMessageContaining(advice);
            assertThatThrownBy(check::storeCount).hasMessageContaining(advice);
            assertThatThrownBy(() -> KeyPartitions.originalCount(old, 4)).hasMessageContaining(advice);

            PartitionHistory.store(old, new EarlierCount("/shop/eu", 2, 1));
            PartitionHistory.store(old, StoredCount.ready(4));

            assertThatThrownBy(check::storeCount).hasMessageContaining("Set topics.partitions to 4");
            PartitionHistory history = PartitionHistory.read(old);
            byte[] key = Bytes.utf8("order-1").array();
            int present = KeyPartitions.partitionFor(key, 4);
            assertThat(history.partitionsOf(key)).containsExactly(0, present);
            assertThat(history.rawPartition("/shop/eu", key, new Place(2, 7))).isZero();
            assertThat(history.rawPartition("/shop/eu", key, new Place(3, 7))).isEqualTo(present);
            assertThat(history.rawPartition("/shop", key, new Place(0, 7))).isEqualTo(present);
        }
    }
}
