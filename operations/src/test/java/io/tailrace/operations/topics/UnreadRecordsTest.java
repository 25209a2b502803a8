package io.tailrace.operations.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.ForgetRequests;
import io.tailrace.operations.SyncProducer;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Tests the copying of unread records from two partitions to four. */
@RealParts
class UnreadRecordsTest {

    private static final String SOURCE = "shop/orders";

    /** Both keys are in partition 0 of two. */
    private static final String STAYS = key(0);

    private static final String MOVES = key(2);

    private static String key(int partition) {
        return Bytes.of(ForgetRequests.key(partition, 4)).utf8();
    }

    @Test
    void copiesEachRecordOnceAlthoughATransactionWasLeftOpen(Stack stack) {
        TailraceConfig config = config(stack);
        String topic = stack.createTopic("commands", 4);
        int count = 12;
        String filler = " ".repeat((int) WriteBudget.MIN_BYTES / 3);
        write(config, IntStream.range(0, count).mapToObj(n -> record(topic, MOVES, n + filler, headers -> headers)));
        AtomicInteger batches = new AtomicInteger();

        assertThatThrownBy(() -> copy(config, topic, OffsetMetadata.offsetOnly(0), count, _ -> {
                    if (batches.incrementAndGet() == 2) {
                        throw new IllegalStateException("killed");
                    }
                }))
                .hasMessage("killed");
        copy(config, topic, OffsetMetadata.offsetOnly(0), count, _ -> {});
        copy(config, topic, OffsetMetadata.offsetOnly(0), count, _ -> {});

        assertThat(stack.reader().uncommitted().read(topic)).hasSizeGreaterThan(2 * count);
        assertThat(values(stack, topic, 2))
                .isEqualTo(IntStream.range(0, count).mapToObj(Integer::toString).toList());
    }

    @Test
    void leavesOutFinishedRowsAndOtherSourcesAndKeepsForwardedOnesInPlace(Stack stack) {
        TailraceConfig config = config(stack);
        String topic = stack.createTopic("commands", 4);
        write(
                config,
                Stream.of(
                        record(topic, MOVES, "before the offset", headers -> headers),
                        record(topic, MOVES, "unfinished", headers -> headers),
                        record(topic, STAYS, "finished", headers -> headers),
                        record(topic, MOVES, "behind it", headers -> headers),
                        record(topic, STAYS, "unread", headers -> headers),
                        record(topic, MOVES, "foreign", headers -> headers.put(HeaderName.CE_SOURCE, "shop/other")),
                        record(topic, MOVES, "forwarded", headers -> headers.put(HeaderName.FORWARDED_BY, "1"))));

        copy(config, topic, new OffsetMetadata(false, 1, 4, List.of(1L)), 7, _ -> {});

        assertThat(values(stack, topic, 0).stream().skip(7)).containsExactly("unread", "forwarded");
        assertThat(values(stack, topic, 2)).containsExactly("unfinished", "behind it");
    }

    @Test
    void sendsARequestToForgetToEachNewTask(Stack stack) {
        TailraceConfig config = config(stack);
        String topic = stack.createTopic("events.retry", 4);
        write(config, Stream.of(record(topic, MOVES, "", headers -> headers.put(HeaderName.CONTROL, "forget"))));

        copy(config, topic, OffsetMetadata.offsetOnly(0), 1, _ -> {});

        assertThat(stack.reader().read(topic))
                .filteredOn(record -> record.value() == null)
                .allMatch(record -> KeyPartitions.partitionFor(record.key(), 4) == record.partition())
                .extracting(ConsumerRecord::partition)
                .containsExactlyInAnyOrder(0, 2);
    }

    private static TailraceConfig config(Stack stack) {
        stack.createTopic("operations", 1);
        return DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "localhost", 5432, "orders");
    }

    private static void copy(
            TailraceConfig config, String topic, OffsetMetadata progress, long end, LongConsumer onBatch) {
        try (RecordMover mover = RecordMover.open(config.kafka(), config, OperationsKey.MOVE, onBatch)) {
            new UnreadRecords(mover, 2, 4)
                    .copy(
                            new Inventory.Reader("group", topic, Optional.of(SOURCE)),
                            new TopicPartition(topic, 0),
                            progress,
                            end);
        }
    }

    private static ProducerRecord<byte[], byte[]> record(
            String topic, String key, String value, UnaryOperator<Headers.Builder> change) {
        Headers headers = change.apply(
                        Headers.builder().put(HeaderName.CE_SOURCE, SOURCE).put(HeaderName.CE_PARTITIONKEY, key))
                .build();
        return new ProducerRecord<>(
                topic, 0, Bytes.utf8(key).array(), Bytes.utf8(value).array(), KafkaHeaders.toKafka(headers));
    }

    private static void write(TailraceConfig config, Stream<ProducerRecord<byte[], byte[]>> records) {
        try (SyncProducer producer = new SyncProducer(config)) {
            producer.write(records.toList());
        }
    }

    private static List<String> values(Stack stack, String topic, int partition) {
        return stack.reader().read(topic).stream()
                .filter(record -> record.partition() == partition)
                .map(record -> Bytes.of(record.value()).utf8().strip())
                .toList();
    }
}
