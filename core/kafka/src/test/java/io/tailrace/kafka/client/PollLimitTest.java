package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

@RealParts
class PollLimitTest {

    private static final int ROW_BYTES = 1_000_000;

    /** All rows fit into one fetch. */
    @Test
    void fetchThatExpandsBeyondTheLimitIsCutShort(Stack stack) {
        assertBoundedPolls(stack, 2, 50, PollLimit.MAX_BYTES / ROW_BYTES + 1);
    }

    /** The second partition fills the poll, and is read to its end. */
    @Test
    void fullPollLeavesTheOtherPartitionsForTheNext(Stack stack) {
        assertBoundedPolls(stack, 8, 3, PollLimit.FULL_BYTES / ROW_BYTES + 3);
    }

    private static void assertBoundedPolls(Stack stack, int partitionCount, int rowsPerPartition, int maxRows) {
        String topic = stack.createTopic("rows", partitionCount);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of("compression.type", "lz4"));
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (int row = 0; row < partitionCount * rowsPerPartition; row++) {
                var _ = producer.send(new ProducerRecord<>(topic, row % partitionCount, null, new byte[ROW_BYTES]));
            }
        }

        List<TopicPartition> partitions = IntStream.range(0, partitionCount)
                .mapToObj(each -> new TopicPartition(topic, each))
                .toList();
        List<List<Long>> offsets =
                partitions.stream().<List<Long>>map(_ -> new ArrayList<>()).toList();
        try (var consumer = KafkaClients.consumer(ClientSettings.consumer(kafka))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            await().atMost(Duration.ofMinutes(2)).pollInSameThread().until(() -> {
                ConsumerRecords<byte[], byte[]> polled = consumer.poll(Duration.ofSeconds(1));
                assertThat(polled.count()).isLessThanOrEqualTo(maxRows);
                assertThat(consumer.paused()).isEmpty();
                polled.forEach(record -> offsets.get(record.partition()).add(record.offset()));
                // A position beyond the returned records would be committed, and lose a row.
                partitions.forEach(each -> assertThat(consumer.position(each))
                        .isEqualTo(offsets.get(each.partition()).size()));
                return offsets.stream().allMatch(read -> read.size() >= rowsPerPartition);
            });
        }

        assertThat(offsets)
                .containsOnly(LongStream.range(0, rowsPerPartition).boxed().toList());
    }
}
