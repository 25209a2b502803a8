package io.tailrace.router.lane;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.StoredRow;
import io.tailrace.kafka.store.StoredRowPrefix;

/** Serializes lanes (per-key queues) and their waiting rows for the router's state stores. */
public final class LaneCodec {

    private static final int LANE_FORMAT_VERSION = 1;

    private LaneCodec() {}

    static Bytes lane(Lane lane) {
        return new ByteWriter(48)
                .writeByte(LANE_FORMAT_VERSION)
                .writeVarlong(lane.head().packed())
                .writeByte(lane.window().open() ? 1 : 0)
                .writeVarlong(lane.window().frontier().packed())
                .writeVarlong(lane.window().inFlight())
                .writeVarlong(lane.rows())
                .writeVarlong(lane.bytes())
                .writeVarlong(lane.wakeAt())
                .writeVarlong(lane.blockedSince())
                .toBytes();
    }

    /** A stored lane may end with two more numbers, which the limit of waiting rows used up to release 0.8. */
    static Lane lane(Bytes bytes) {
        ByteReader in = new ByteReader(bytes).readVersion(LANE_FORMAT_VERSION, "a lane");
        Place head = Place.unpacked(in.readVarlong());
        boolean open = in.readByte() == 1;
        Lane.DispatchWindow window = new Lane.DispatchWindow(open, Place.unpacked(in.readVarlong()), in.readVarint());
        return new Lane(head, window, in.readVarint(), in.readVarlong(), in.readVarlong(), in.readVarlong());
    }

    public static Bytes row(LaneRow row) {
        RowStatus status = row.status();
        return new StoredRow(
                        new StoredRowPrefix(row.place(), status.state()),
                        status.revision(),
                        status.notBefore(),
                        status.attempts(),
                        status.waits(),
                        status.rejectReason(),
                        row.record(),
                        status.waitingSince())
                .toBytes();
    }

    public static LaneRow row(Bytes bytes) {
        StoredRow row = StoredRow.read(new ByteReader(bytes));
        RowStatus status = new RowStatus(
                row.prefix().state(),
                row.revision(),
                row.notBefore(),
                row.attempts(),
                row.waits(),
                row.rejectReason(),
                row.waitingSince());
        return new LaneRow(row.prefix().place(), status, row.record());
    }
}
