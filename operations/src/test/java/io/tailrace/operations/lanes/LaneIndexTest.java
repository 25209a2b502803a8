package io.tailrace.operations.lanes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.lanes.LaneIndex.Row;
import io.tailrace.operations.lanes.LaneIndex.Slot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LaneIndexTest {

    @Test
    void agreesWithASortedMapWhileLanesGrowAndDrain() {
        Random random = new Random(1);
        LaneIndex index = new LaneIndex(_ -> true, false, Integer.MAX_VALUE);
        TreeMap<Slot, Long> expected = new TreeMap<>();
        for (int offset = 0; offset < 30_000; offset++) {
            boolean isAdded = random.nextInt(100) < (offset / 10_000 == 1 ? 1 : 80);
            var record = record(
                    "k" + random.nextInt(3),
                    random.nextInt(300),
                    random.nextInt(2),
                    offset,
                    isAdded ? RowState.WAITING : null);
            Slot slot = index.apply(record).orElseThrow();
            if (isAdded) {
                expected.put(slot, record.offset());
            } else {
                expected.remove(slot);
            }
            if (offset % 1_000 == 999) {
                assertThat(rows(index).stream()
                                .map(row -> Map.entry(row.slot(), row.offset()))
                                .toList())
                        .isEqualTo(List.copyOf(expected.entrySet()));
                assertThat(index.head(slot.lane()).map(Row::slot))
                        .isEqualTo(expected.keySet().stream()
                                .filter(each -> each.lane() == slot.lane())
                                .findFirst());
            }
        }
    }

    @Test
    void fullIndexStillTakesAStoppedKeyAndItsCopyStaysAsItWas() {
        LaneIndex index = new LaneIndex(_ -> true, false, 10);
        for (int place = 0; place < 10; place++) {
            index.apply(record("wide", place, 0, place, RowState.WAITING));
        }
        LaneIndex copy = index.copy();

        assertThat(index.apply(record("wide", 10, 0, 10, RowState.WAITING))).isEmpty();
        assertThat(index.apply(record("later", 11, 0, 11, RowState.STOPPED))).isPresent();

        assertThat(rows(index)).hasSize(11).filteredOn(Row::stopsKey).hasSize(1);
        assertThat(index.isComplete()).isFalse();
        assertThat(rows(copy)).hasSize(10);
        assertThat(copy.isComplete()).isTrue();
    }

    private static List<Row> rows(LaneIndex index) {
        List<Row> rows = new ArrayList<>();
        index.forEach(rows::add);
        return rows;
    }

    /** @param state null for a tombstone */
    private static ConsumerRecord<byte[], byte[]> record(
            String key, long position, int partition, long offset, @Nullable RowState state) {
        Place place = new Place(1, position);
        byte[] value = state == null
                ? null
                : new StoredRowPrefix(place, state)
                        .writeTo(new ByteWriter(16))
                        .toBytes()
                        .array();
        byte[] rowKey = LaneKey.of(Topics.EVENTS, "shop", key, "").rowKey(place).array();
        return new ConsumerRecord<>("changelog", partition, offset, rowKey, value);
    }
}
