package io.tailrace.broker.store;

import io.tailrace.contract.record.Place;
import java.util.Arrays;

/** The start of a stored waiting row. Only the router reads the rest. */
public record RowPrefix(Place place, RowState state) {

    private static final int LAYOUT = 1;

    /** Stored by position: add states only at the end. */
    private static final RowState[] STORED = {RowState.WAITING, RowState.RELEASED, RowState.HALTED};

    public ByteWriter writeTo(ByteWriter out) {
        int index = Arrays.asList(STORED).indexOf(state);
        if (index < 0) {
            throw new IllegalStateException("a row that is not on the lane is not stored; delete it");
        }
        return out.byte1(LAYOUT).varint(place.packed()).byte1(index + 1);
    }

    public static RowPrefix read(ByteReader in) {
        in.version(LAYOUT, "a parked row");
        return new RowPrefix(Place.unpacked(in.varint()), in.constant(STORED, "a row on a lane is in state"));
    }
}
