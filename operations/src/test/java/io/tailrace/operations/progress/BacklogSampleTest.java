package io.tailrace.operations.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.offsets.PartitionBacklog;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

class BacklogSampleTest {

    private static final int KEYS = 50;
    private static final int END = 5_000;

    @Test
    void countsTheRowsThatAnExecutorHoldsBehindEachKey() {
        List<Long> heads = LongStream.range(0, KEYS).boxed().toList();

        assertThat(estimate(new OffsetMetadata(true, 0, END, heads), _ -> true)).isCloseTo(END, withinPercentage(5));
        assertThat(estimate(new OffsetMetadata(true, 0, END, List.of(0L)), _ -> true))
                .isCloseTo(100, withinPercentage(5));
    }

    @Test
    void estimatesNoMoreRowsThanThereAreOffsets() {
        // The sample has only the first of the listed keys, and all of its rows belong to that key.
        List<Long> heads = LongStream.concat(LongStream.of(0), LongStream.range(1_000, 1_200))
                .boxed()
                .toList();
        var progress = new OffsetMetadata(true, 0, END, heads);
        var sample = new BacklogSample(new PartitionBacklog(progress, 0, OptionalLong.of(0), 1, END), _ -> true, 0);
        LongStream.range(0, 1_000).forEach(offset -> sample.add(record(offset, "hot")));

        assertThat(sample.unfinishedRows()).isEqualTo(END);
    }

    @Test
    void leavesOutTheEventsOfOtherSubscriptions() {

        assertThat(estimate(
                        OffsetMetadata.offsetOnly(0),
                        record -> "sales.paid".equals(KafkaHeaders.text(record, HeaderName.CE_TYPE))))
                .isEqualTo(1_250);
    }

    @Test
    void findsLongJobsThatLieFarApart() {
        var progress = new OffsetMetadata(true, 0, END, List.of(0L, 3_001L));
        var sample = new BacklogSample(new PartitionBacklog(progress, 0, OptionalLong.of(0), 1, END), _ -> true, 0);
        LongStream.range(0, 1_000).forEach(offset -> sample.add(record(offset, "key-" + offset)));
        assertThat(sample.front().restSinceMs()).as("before the second is read").isPresent();

        assertThat(sample.front().skip()).hasValue(3_001);
        sample.addToFront(record(3_001, "export"));
        sample.addToFront(record(3_002, "export"));
        sample.front().reached(END);

        assertThat(sample.front().skip()).isEmpty();
        assertThat(sample.front().restSinceMs()).isEmpty();
        assertThat(sample.front().rows()).map(BacklogFront.Row::behind).containsExactly(0L, 1L);
    }

    private static ConsumerRecord<byte[], byte[]> record(long offset, String key) {
        var record = new ConsumerRecord<>("rows", 0, offset, new byte[0], new byte[0]);
        record.headers()
                .add("ce_partitionkey", Bytes.utf8(key).array())
                .add("ce_id", Bytes.utf8(new UUID(0, offset).toString()).array());
        return record;
    }

    private static double estimate(OffsetMetadata progress, Predicate<ConsumerRecord<byte[], byte[]>> takes) {
        var sample = new BacklogSample(new PartitionBacklog(progress, 0, OptionalLong.of(0), 1, END), takes, 0);
        for (int offset = 0; !sample.isFull(); offset++) {
            var record = new ConsumerRecord<>("rows", 0, offset, new byte[0], new byte[0]);
            record.headers()
                    .add("ce_partitionkey", Bytes.utf8("key-" + offset % KEYS).array())
                    .add(
                            "ce_type",
                            Bytes.utf8(offset % 4 == 0 ? "sales.paid" : "sales.viewed")
                                    .array());
            sample.add(record);
        }
        return sample.unfinishedRows();
    }
}
