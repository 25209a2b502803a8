package io.tailrace.kafka.store;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.record.Place;
import java.util.Arrays;

/**
 * The leading fields of a waiting row in the router's state store: its sequence number and state.
 */
public record StoredRowPrefix(Place place, RowState state) {

    private static final int FORMAT_VERSION = 1;

    /** Stored by index: add states only at the end. */
    private static final RowState[] STORED_STATES = {RowState.WAITING, RowState.DISPATCHED, RowState.STOPPED};

    /** Returns the topic to which Kafka Streams logs the waiting rows. */
    public static String changelog(Namespace namespace) {
        return namespace.routerApplicationId() + "-parked-changelog";
    }

    public ByteWriter writeTo(ByteWriter out) {
        int index = Arrays.asList(STORED_STATES).indexOf(state);
        if (index < 0) {
            throw new IllegalStateException(
                    "a row that has left its key's queue (state ABSENT) must be deleted, not stored; this is a bug in the router");
        }
        return out.writeByte(FORMAT_VERSION).writeVarlong(place.packed()).writeByte(index + 1);
    }

    public static StoredRowPrefix read(ByteReader in) {
        in.readVersion(FORMAT_VERSION, "a waiting row");
        return new StoredRowPrefix(
                Place.unpacked(in.readVarlong()), in.readEnum(STORED_STATES, "a waiting row has unknown state"));
    }
}
