package io.tailrace.router.lane;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.RowPrefix;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.decode.RawRecord;
import org.jspecify.annotations.Nullable;

/** Serializes lanes, waiting rows and their records for the router's state stores. */
public final class LaneCodec {

    private static final int LANE_LAYOUT = 1;

    private static final int NO_REASON = 0;

    private LaneCodec() {}

    public static Bytes lane(Lane lane) {
        return new ByteWriter(48)
                .byte1(LANE_LAYOUT)
                .varint(lane.head().packed())
                .byte1(lane.window().open() ? 1 : 0)
                .varint(lane.window().frontier().packed())
                .varint(lane.window().inFlight())
                .varint(lane.rows())
                .varint(lane.bytes())
                .varint(lane.wakeAt())
                .varint(lane.since())
                .done();
    }

    public static Lane lane(Bytes bytes) {
        ByteReader in = new ByteReader(bytes).version(LANE_LAYOUT, "a lane");
        Place head = Place.unpacked(in.varint());
        boolean open = in.byte1() == 1;
        Lane.Window window = new Lane.Window(open, Place.unpacked(in.varint()), in.int4());
        return new Lane(head, window, in.int4(), in.varint(), in.varint(), in.varint());
    }

    public static Bytes row(LaneRow row) {
        Standing standing = row.standing();
        ByteWriter out = new ByteWriter(64 + row.record().sizeInBytes());
        new RowPrefix(row.place(), standing.state())
                .writeTo(out)
                .varint(standing.turn())
                .varint(standing.notBefore())
                .varint(standing.attempts())
                .varint(standing.waits());
        writeReason(out, standing.burial());
        writeRecord(out, row.record());
        if (standing.since() != 0 || standing.failed()) {
            // Appended after the original fields, so that an older release ignores them.
            out.varint(standing.since()).byte1(standing.failed() ? 1 : 0);
        }
        return out.done();
    }

    public static LaneRow row(Bytes bytes) {
        ByteReader in = new ByteReader(bytes);
        RowPrefix prefix = RowPrefix.read(in);
        int turn = in.int4();
        long notBefore = in.varint();
        int attempts = in.int4();
        int waits = in.int4();
        Reason burial = readReason(in);
        RawRecord record = readRecord(in);
        long since = in.isAtEnd() ? 0 : in.varint();
        boolean failed = !in.isAtEnd() && in.byte1() == 1;
        Standing standing = new Standing(prefix.state(), turn, notBefore, attempts, waits, burial, since, failed);
        return new LaneRow(prefix.place(), standing, record);
    }

    /** Stores the reason's text, which is stable across releases, and not its ordinal. */
    private static void writeReason(ByteWriter out, @Nullable Reason reason) {
        if (reason == null) {
            out.byte1(NO_REASON);
        } else {
            out.byte1(1).text(reason.text());
        }
    }

    private static @Nullable Reason readReason(ByteReader in) {
        return in.byte1() == NO_REASON ? null : Reason.of(in.text()).orElse(Reason.MALFORMED);
    }

    /** Writes a record within a longer value. */
    public static void writeRecord(ByteWriter out, RawRecord record) {
        out.text(record.topic())
                .varint(record.partition())
                .varint(record.offset())
                .nullable(record.key())
                .nullable(record.value())
                .varint(record.headers().entries().size());
        for (Headers.Entry entry : record.headers().entries()) {
            out.text(entry.key()).nullable(entry.value());
        }
    }

    public static RawRecord readRecord(ByteReader in) {
        String topic = in.text();
        int partition = in.int4();
        long offset = in.varint();
        Bytes key = in.nullable();
        Bytes value = in.nullable();
        Headers.Builder headers = Headers.builder();
        for (int left = in.int4(); left > 0; left--) {
            headers.add(in.text(), in.nullable());
        }
        return new RawRecord(topic, partition, offset, key, value, headers.build());
    }
}
