package io.tailrace.router.state;

import io.tailrace.broker.store.ByteReader;
import io.tailrace.broker.store.ByteWriter;
import io.tailrace.broker.store.LaneKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.lane.LaneCodec;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the keys and values of the index of due times. A key (position) is {@code instant, type, identity}, so
 * commands with the same due time sort in row order.
 */
final class DueCodec {

    private static final int LAYOUT = 1;
    private static final int LANE = 0;
    private static final int COMMAND = 1;

    private DueCodec() {}

    /** The fields of a command's position. */
    record Position(long at, Place seq, int turn, String rowId) {

        static Position of(Bytes position) {
            ByteReader in = new ByteReader(position);
            long at = in.long8();
            in.byte1();
            return new Position(at, Place.unpacked(in.long8()), in.int4(), in.text());
        }
    }

    static Bytes position(LaneKey lane, long at) {
        return lane.writeTo(new ByteWriter(80).long8(at).byte1(LANE)).done();
    }

    static Bytes position(Due.Command command) {
        return new ByteWriter(80)
                .long8(command.at())
                .byte1(COMMAND)
                .long8(command.seq().packed())
                .varint(command.turn())
                .text(command.rowId())
                .done();
    }

    /** Sorts before all positions of an instant. */
    static Bytes first(long instant) {
        return new ByteWriter(8).long8(instant).done();
    }

    static long instant(Bytes position) {
        return new ByteReader(position).long8();
    }

    /** @param record of a command; null for the timer of a lane */
    static Bytes value(@Nullable RawRecord record) {
        ByteWriter out = new ByteWriter(record == null ? 1 : 32 + record.sizeInBytes()).byte1(LAYOUT);
        if (record != null) {
            LaneCodec.writeRecord(out, record);
        }
        return out.done();
    }

    static Due due(Bytes position, Bytes value) {
        ByteReader in = new ByteReader(position);
        long at = in.long8();
        if (in.byte1() == LANE) {
            return new Due.Wake(at, LaneKey.read(in));
        }
        Position fields = Position.of(position);
        RawRecord record = LaneCodec.readRecord(new ByteReader(value).version(LAYOUT, "a scheduled command"));
        return new Due.Command(at, fields.seq(), fields.turn(), fields.rowId(), record);
    }
}
