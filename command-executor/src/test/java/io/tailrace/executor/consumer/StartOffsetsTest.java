package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.ExecutorTestConfigs;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

@RealParts
class StartOffsetsTest {

    @Test
    void anAddedPartitionWaitsForRecordsBehindAnOpenTransaction(Stack stack) {
        TailraceConfig config = ExecutorTestConfigs.of(
                stack.namespace(), 5432, "unused", stack.bootstrapServers(), ExecutorTestConfigs.executor(1));
        String topic = stack.createTopic("routed", 2);
        TopicPartition old = new TopicPartition(topic, 0);
        TopicPartition added = new TopicPartition(topic, 1);
        ConsumerSpec spec = new ConsumerSpec(
                ExecutorConsumer.commandGroup(config),
                () -> List.of(topic),
                new DueCommandDecoder(config.topicNames(), config.ceSource(), 0),
                Map.of(),
                "",
                _ -> Long.MAX_VALUE);
        Map<String, Object> consumerSettings = ClientSettings.consumer(config.kafka());
        consumerSettings.put("group.id", spec.group());
        Map<String, Object> transactional = ClientSettings.producer(config.kafka());
        transactional.put("transactional.id", spec.group());
        try (var open = KafkaClients.producer(transactional);
                var plain = KafkaClients.producer(ClientSettings.producer(config.kafka()));
                var consumer = KafkaClients.consumer(consumerSettings)) {
            open.initTransactions();
            open.beginTransaction();
            AdminCalls.await(open.send(new ProducerRecord<>(topic, 0, null, new byte[1])));
            AdminCalls.await(plain.send(new ProducerRecord<>(topic, 0, null, new byte[1])));
            AdminCalls.await(plain.send(new ProducerRecord<>(topic, 1, null, new byte[1])));
            consumer.commitSync(
                    Map.of(old, new OffsetAndMetadata(0), added, new OffsetAndMetadata(0, SubscriptionOffsets.ADDED)));
            StartOffsets startOffsets = new StartOffsets(config, spec, Duration.ofSeconds(60));

            assertThat(startOffsets.readableOffsets(consumer, Set.of(added))).isEmpty();

            open.commitTransaction();
            consumer.commitSync(Map.of(old, new OffsetAndMetadata(2)));
            assertThat(startOffsets.readableOffsets(consumer, Set.of(added))).containsOnlyKeys(added);
        }
    }
}
