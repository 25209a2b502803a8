package io.tailrace.executor.intake;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.Ask;
import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.Configs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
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
        TailraceConfig config =
                Configs.of(stack.namespace(), 5432, "unused", stack.bootstrapServers(), Configs.executor(1));
        String topic = stack.createTopic("routed", 2);
        TopicPartition old = new TopicPartition(topic, 0);
        TopicPartition added = new TopicPartition(topic, 1);
        Feed feed = Feed.ofCommands(config, 0);
        Map<String, Object> reading = ClientSettings.consumer(config.kafka());
        reading.put("group.id", feed.group());
        Map<String, Object> transactional = ClientSettings.producer(config.kafka());
        transactional.put("transactional.id", feed.group());
        try (var open = Clients.producer(transactional);
                var plain = Clients.producer(ClientSettings.producer(config.kafka()));
                var consumer = Clients.consumer(reading)) {
            open.initTransactions();
            open.beginTransaction();
            Ask.await(open.send(new ProducerRecord<>(topic, 0, null, new byte[1])));
            Ask.await(plain.send(new ProducerRecord<>(topic, 0, null, new byte[1])));
            Ask.await(plain.send(new ProducerRecord<>(topic, 1, null, new byte[1])));
            consumer.commitSync(
                    Map.of(old, new OffsetAndMetadata(0), added, new OffsetAndMetadata(0, RoutedOffsets.ADDED)));
            StartOffsets starts = new StartOffsets(config, feed, Duration.ofSeconds(60));

            assertThat(starts.readable(consumer, Set.of(added))).isEmpty();

            open.commitTransaction();
            consumer.commitSync(Map.of(old, new OffsetAndMetadata(2)));
            assertThat(starts.readable(consumer, Set.of(added))).containsOnlyKeys(added);
        }
    }
}
