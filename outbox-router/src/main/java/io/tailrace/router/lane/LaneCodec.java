package io.tailrace.router.lane;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.StoredRowPrefix;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.decode.RawRecord;
import org.jspecify.annotations.Nullable;

/** Serializes lanes (per-key queues), waiting rows and their records for the router's state stores. */
public final class LaneCodec {

    private static final int LANE_FORMAT_VERSION = 1;

    private static final int NO_REASON = 0;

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

    static Lane lane(Bytes bytes) {
        ByteReader in = new ByteReader(bytes).readVersion(LANE_FORMAT_VERSION, "a lane");
        Place head = Place.unpacked(in.readVarlong());
        boolean open = in.readByte() == 1;
        Lane.DispatchWindow window = new Lane.DispatchWindow(open, Place.unpacked(in.readVarlong()), in.readVarint());
        return new Lane(head, window, in.readVarint(), in.readVarlong(), in.readVarlong(), in.readVarlong());
    }

    public static Bytes row(LaneRow row) {
        RowStatus status = row.status();
        ByteWriter out = new ByteWriter(64 + row.record().sizeInBytes());
        new StoredRowPrefix(row.place(), status.state())
                .writeTo(out)
                .writeVarlong(status.revision())
                .writeVarlong(status.notBefore())
                .writeVarlong(status.attempts())
                .writeVarlong(status.waits());
        writeReason(out, status.rejectReason());
        writeRecord(out, row.record());
        if (status.waitingSince() != 0 || status.failed()) {
            // Appended after the original fields, so that an older release ignores them.
            out.writeVarlong(status.waitingSince()).writeByte(status.failed() ? 1 : 0);
        }
        return out.toBytes();
    }

    public static LaneRow row(Bytes bytes) {
        ByteReader in = new ByteReader(bytes);
        StoredRowPrefix prefix = StoredRowPrefix.read(in);
        int revision = in.readVarint();
        long notBefore = in.readVarlong();
        int attempts = in.readVarint();
        int waits = in.readVarint();
        Reason rejectReason = readReason(in);
        RawRecord record = readRecord(in);
        long since = in.isAtEnd() ? 0 : in.readVarlong();
        boolean failed = !in.isAtEnd() && in.readByte() == 1;
        RowStatus status =
                new RowStatus(prefix.state(), revision, notBefore, attempts, waits, rejectReason, since, failed);
        return new LaneRow(prefix.place(), status, record);
    }

    /** Stores the reason's text, which is stable across releases, and not its ordinal. */
    private static void writeReason(ByteWriter out, @Nullable Reason reason) {
        if (reason == null) {
            out.writeByte(NO_REASON);
        } else {
            out.writeByte(1).writeString(reason.text());
        }
    }

    private static @Nullable Reason readReason(ByteReader in) {
        return in.readByte() == NO_REASON ? null : Reason.of(in.readString()).orElse(Reason.MALFORMED);
    }

    /** Writes a record within a longer value. */
    public static void writeRecord(ByteWriter out, RawRecord record) {
        out.writeString(record.topic())
                .writeVarlong(record.partition())
                .writeVarlong(record.offset())
                .writeNullableBytes(record.key())
                .writeNullableBytes(record.value())
                .writeVarlong(record.headers().entries().size());
        for (Headers.Entry entry : record.headers().entries()) {
            out.writeString(entry.key()).writeNullableBytes(entry.value());
        }
    }

    public static RawRecord readRecord(ByteReader in) {
        String topic = in.readString();
        int partition = in.readVarint();
        long offset = in.readVarlong();
        Bytes key = in.readNullableBytes();
        Bytes value = in.readNullableBytes();
        Headers.Builder headers = Headers.builder();
        for (int left = in.readVarint(); left > 0; left--) {
            headers.add(in.readString(), in.readNullableBytes());
        }
        return new RawRecord(topic, partition, offset, key, value, headers.build());
    }
}
