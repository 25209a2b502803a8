package io.tailrace.operations.lanes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.read.LaneView;
import io.tailrace.kafka.read.LaneView.Location;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.StoredValues;
import java.util.Map;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LaneViewTest {

    private static final LaneKey ORDER = LaneKey.of(Topics.EVENTS, "shop", "order", "");
    private static final LaneKey DESTINATION = LaneKey.ofDestination(Topics.EVENTS, "shop", "sales");

    @Test
    void keepsTheSelectedRowsInOrderUntilTheyLeave() {
        LaneView<Boolean> view = viewOf((lane, _) -> lane.equals(ORDER));
        view.apply(record(ORDER, at(9, 0), RowState.WAITING));
        view.apply(record(ORDER, at(3, 0), RowState.WAITING));
        view.apply(record(ORDER, at(3, 0), RowState.STOPPED));
        view.apply(record(DESTINATION, at(4, 0), RowState.WAITING));
        view.apply(record(LaneKey.of(Topics.COMMANDS, "shop", "order", ""), at(5, 0), RowState.WAITING));

        assertThat(view.lanes()).containsOnlyKeys(ORDER);
        assertThat(view.lane(ORDER)).containsExactly(Map.entry(at(3, 0), true), Map.entry(at(9, 0), false));

        view.apply(record(ORDER, at(3, 0), null));
        view.apply(record(ORDER, at(9, 0), null));
        assertThat(view.lanes()).isEmpty();
    }

    @Test
    void rowsOfTwoPartitionsWaitForOneDestinationAtTheSamePlace() {
        LaneView<Boolean> view = viewOf((_, _) -> true);
        view.apply(record(DESTINATION, at(7, 0), RowState.WAITING));
        view.apply(record(DESTINATION, at(7, 1), RowState.WAITING));
        assertThat(view.lane(DESTINATION)).hasSize(2);

        view.apply(record(DESTINATION, at(7, 0), null));
        assertThat(view.lane(DESTINATION)).containsOnlyKeys(at(7, 1));
    }

    @Test
    void fullViewLeavesOutNewRowsOnly() {
        LaneView<Integer> view =
                new LaneView<>(StoredValues::changelogKey, (_, _) -> true, ConsumerRecord::partition, 1);
        assertThat(view.apply(record(ORDER, at(1, 0), RowState.WAITING))).isTrue();
        assertThat(view.apply(record(ORDER, at(2, 0), RowState.WAITING))).isFalse();
        assertThat(view.apply(record(ORDER, at(1, 0), RowState.STOPPED))).isTrue();
        assertThat(view.apply(record(ORDER, at(1, 0), null))).isTrue();
        assertThat(view.apply(record(ORDER, at(3, 0), RowState.WAITING))).isTrue();
        assertThat(view.lane(ORDER)).containsOnlyKeys(at(3, 0));
    }

    private static LaneView<Boolean> viewOf(BiPredicate<LaneKey, Place> filter) {
        return new LaneView<>(StoredValues::changelogKey, filter, LaneIndex::stopsKey, Integer.MAX_VALUE);
    }

    private static Location at(long offset, int partition) {
        return new Location(new Place(1, offset).packed(), partition);
    }

    /** @param state null for a tombstone */
    private static ConsumerRecord<byte[], byte[]> record(LaneKey lane, Location row, @Nullable RowState state) {
        byte[] value = state == null
                ? null
                : new StoredRowPrefix(row.place(), state)
                        .writeTo(new ByteWriter(16))
                        .toBytes()
                        .array();
        return new ConsumerRecord<>(
                "changelog", row.partition(), 0, lane.rowKey(row.place()).array(), value);
    }
}
