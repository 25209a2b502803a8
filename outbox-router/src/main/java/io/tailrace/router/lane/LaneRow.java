package io.tailrace.router.lane;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;

/** A row queued for a blocked key, with its position in the queue, its retry status and its Kafka record. */
public record LaneRow(Place place, RowStatus status, RawRecord record) {

    /** Creates a waiting row that has never been attempted. */
    public static LaneRow fresh(Place place, RawRecord record) {
        return new LaneRow(place, RowStatus.FRESH, record);
    }

    LaneRow with(RowStatus changed) {
        return new LaneRow(place, changed, record);
    }

    public LaneRow with(RawRecord other) {
        return new LaneRow(place, status, other);
    }

    public RowState state() {
        return status.state();
    }

    long bytes() {
        return record.sizeInBytes();
    }

    /** An event for this row at its current revision. */
    public LaneEvent event(LaneEvent.Kind kind) {
        return LaneEvent.of(kind, place, status.revision(), record);
    }
}
