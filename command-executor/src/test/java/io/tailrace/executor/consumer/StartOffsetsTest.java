package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.offsets.OffsetMetadata;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.ExecutorTestConfigs;
import io.tailrace.executor.consumer.PatternHandoverTest.Reader;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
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
                null);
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

    /** An event that the inbox has forgotten would be handled twice, and an unfinished one must not be passed. */
    @Test
    void aWiderReaderGoesBackOnlyAsFarAsTheInboxLastsOrToAnUnfinishedEvent(Stack stack) {
        TailraceConfig config = ExecutorTestConfigs.of(
                stack.namespace(), 5432, "unused", stack.bootstrapServers(), ExecutorTestConfigs.executor(1));
        String topic = stack.createTopic("routed", 1);
        TopicPartition partition = new TopicPartition(topic, 0);
        Instant now = Instant.now();
        Reader wide = new Reader(PatternHandoverTest.BOTH, Map.of(), now);
        Reader narrow = new Reader(PatternHandoverTest.ORDERS, Map.of(), now);
        // The narrow reader has taken the partition over from the wide one at offset 0.
        String wideTag = PatternHandover.of(wide, 0, "").tag();
        String tags = PatternHandover.of(narrow, 0, wideTag + "@abc").tag() + "@abc";
        ConsumerSpec spec = new ConsumerSpec(
                ExecutorConsumer.commandGroup(config),
                () -> List.of(topic),
                new DueCommandDecoder(config.topicNames(), config.ceSource(), 0),
                Map.of(topic, "@abc"),
                "",
                wide);
        Map<String, Object> consumerSettings = ClientSettings.consumer(config.kafka());
        consumerSettings.put("group.id", spec.group());
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()));
                var consumer = KafkaClients.consumer(consumerSettings)) {
            // The inbox remembers the events from offset 2 on.
            for (int offset = 0; offset < 4; offset++) {
                long time = wide.oldestDeduplicated().plusSeconds(offset - 2).toEpochMilli();
                AdminCalls.await(producer.send(new ProducerRecord<>(topic, 0, time, null, new byte[1])));
            }
            StartOffsets startOffsets = new StartOffsets(config, spec, Duration.ofSeconds(60));
            Function<OffsetMetadata, List<OffsetMetadata>> startAfter = progress -> {
                consumer.commitSync(
                        Map.of(partition, new OffsetAndMetadata(progress.offset(), progress.encode(100) + tags)));
                return startOffsets.readableOffsets(consumer, Set.of(partition)).values().stream()
                        .map(start -> OffsetMetadata.parse(start.offset(), start.metadata()))
                        .toList();
            };

            assertThat(startAfter.apply(OffsetMetadata.offsetOnly(4))).containsExactly(OffsetMetadata.offsetOnly(2));
            assertThat(startAfter.apply(new OffsetMetadata(false, 1, 4, List.of(1L))))
                    .as("offset 1 is unfinished, and the skipped events after it no longer count as finished")
                    .containsExactly(OffsetMetadata.offsetOnly(1));
        }
    }
}
