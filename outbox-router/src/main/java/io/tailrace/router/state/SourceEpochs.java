package io.tailrace.router.state;

import io.tailrace.contract.record.Place;
import io.tailrace.router.lane.ByteStore;
import java.util.HashMap;
import java.util.Map;

/**
 * Stores for each source database the highest epoch (a counter of raw topic recreations) among the commands that a
 * stream task has dispatched. For use by one stream thread at a time.
 */
public final class SourceEpochs {

    /** The default epoch, which is not stored. */
    private static final int FIRST = 1;

    private final HistorySection section;
    private final Map<String, Integer> highest = new HashMap<>();

    public SourceEpochs(ByteStore store) {
        this.section = new HistorySection(store, HistorySection.Section.EPOCHS);
        section.forEachValue(in -> highest.put(in.readString(), in.readVarint()));
    }

    /** Raises the epoch of {@code seq} to the highest of its source. */
    public Place current(String source, Place seq) {
        Integer epoch = highest.get(source);
        return epoch == null || epoch <= seq.epoch() ? seq : new Place(epoch, seq.offset());
    }

    /** Records that a command was dispatched. */
    public void recordDispatch(String source, Place seq) {
        if (seq.epoch() > highest.getOrDefault(source, FIRST)) {
            highest.put(source, seq.epoch());
            section.put(
                    section.key().writeString(source),
                    section.value().writeString(source).writeVarlong(seq.epoch()));
        }
    }
}
