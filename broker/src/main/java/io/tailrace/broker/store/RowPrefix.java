package io.tailrace.broker.store;

import io.tailrace.contract.record.Place;
import java.util.Arrays;

/**
 * The leading fields of a waiting row in the router's state store: its sequence number and state. Only the router
 * decodes the rest.
 */
public record RowPrefix(Place place, RowState state) {

    private static final int LAYOUT = 1;

    /** Stored by index: add states only at the end. */
    private static final RowState[] STORED = {RowState.WAITING, RowState.RELEASED, RowState.HALTED};

    public ByteWriter writeTo(ByteWriter out) {
        int index = Arrays.asList(STORED).indexOf(state);
        if (index < 0) {
            throw new IllegalStateException("a row in state ABSENT must be deleted, not stored");
        }
        return out.byte1(LAYOUT).varint(place.packed()).byte1(index + 1);
    }

    public static RowPrefix read(ByteReader in) {
        in.version(LAYOUT, "a waiting row");
        return new RowPrefix(Place.unpacked(in.varint()), in.constant(STORED, "a waiting row has unknown state"));
    }
}
