package io.tailrace.router.state;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the keys and values of the index of due times. A key (position) is {@code instant, type, identity}, so
 * commands with the same due time sort in row order.
 */
final class DueCodec {

    private static final int FORMAT_VERSION = 1;
    private static final int LANE = 0;
    private static final int COMMAND = 1;

    private DueCodec() {}

    /** The fields of a command's position. */
    record Position(long at, Place seq, int revision, String rowId) {

        static Position of(Bytes position) {
            ByteReader in = new ByteReader(position);
            long at = in.readLong();
            in.readByte();
            return new Position(at, Place.unpacked(in.readLong()), in.readVarint(), in.readString());
        }
    }

    static Bytes position(LaneKey lane, long at) {
        return lane.writeTo(new ByteWriter(80).writeLong(at).writeByte(LANE)).toBytes();
    }

    static Bytes position(DueEntry.Command command) {
        return new ByteWriter(80)
                .writeLong(command.at())
                .writeByte(COMMAND)
                .writeLong(command.seq().packed())
                .writeVarlong(command.revision())
                .writeString(command.rowId())
                .toBytes();
    }

    /** Sorts before all positions of an instant. */
    static Bytes first(long instant) {
        return new ByteWriter(8).writeLong(instant).toBytes();
    }

    static long instant(Bytes position) {
        return new ByteReader(position).readLong();
    }

    /** @param record of a command; null for the timer of a lane */
    static Bytes value(@Nullable RawRecord record) {
        ByteWriter out = new ByteWriter(record == null ? 1 : 32 + record.sizeInBytes()).writeByte(FORMAT_VERSION);
        if (record != null) {
            record.writeTo(out);
        }
        return out.toBytes();
    }

    static DueEntry decode(Bytes position, Bytes value) {
        ByteReader in = new ByteReader(position);
        long at = in.readLong();
        if (in.readByte() == LANE) {
            return new DueEntry.LaneTimer(at, LaneKey.read(in));
        }
        Position fields = Position.of(position);
        RawRecord record = RawRecord.read(new ByteReader(value).readVersion(FORMAT_VERSION, "a scheduled command"));
        return new DueEntry.Command(at, fields.seq(), fields.revision(), fields.rowId(), record);
    }
}
