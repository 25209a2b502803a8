package io.tailrace.router.past;

import io.tailrace.contract.record.Place;
import io.tailrace.router.store.ByteReader;
import io.tailrace.router.store.ByteWriter;
import java.util.HashMap;
import java.util.Map;

/** The highest epoch in which a task has dispatched a command, by source. For use by one stream thread at a time. */
public final class Epochs {

    static final int ROOM = 6;

    private static final int LAYOUT = 1;

    /** Is not stored. */
    private static final int FIRST = 1;

    private final PastStore store;
    private final Map<String, Integer> highest = new HashMap<>();

    Epochs(PastStore store) {
        this.store = store;
        store.each(ROOM, value -> {
            ByteReader in = new ByteReader(value).version(LAYOUT, "an epoch");
            highest.put(in.text(), in.int4());
        });
    }

    /** Raises the epoch of {@code seq} to the highest of its source. */
    public Place current(String source, Place seq) {
        Integer epoch = highest.get(source);
        return epoch == null || epoch <= seq.epoch() ? seq : new Place(epoch, seq.offset());
    }

    /** Records that a command was dispatched. */
    public void dispatched(String source, Place seq) {
        if (seq.epoch() > highest.getOrDefault(source, FIRST)) {
            highest.put(source, seq.epoch());
            store.put(
                    new ByteWriter(64).byte1(ROOM).text(source).done(),
                    new ByteWriter(64)
                            .byte1(LAYOUT)
                            .text(source)
                            .varint(seq.epoch())
                            .done());
        }
    }
}
