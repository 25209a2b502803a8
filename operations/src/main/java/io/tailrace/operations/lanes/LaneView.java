package io.tailrace.operations.lanes;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.StoredValues;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The rows that wait in the router's lanes, rebuilt by applying the records of its changelog in order. The caller
 * chooses the rows, what is kept of each, and how the changelog is read. For whole lanes of any length, use {@link
 * LaneIndex}. Not thread-safe.
 *
 * @param <T> the value kept in memory for each row
 */
public final class LaneView<T> {

    /**
     * Identifies a row within its lane. A place alone does not, because places repeat across partitions, and the lane
     * of a destination has the same key in all of them.
     *
     * @param partition of the changelog, which is also that of the raw topic unless growth has moved the row
     */
    public record Location(Place place, int partition) implements Comparable<Location> {

        private static final Comparator<Location> ORDER =
                Comparator.comparing(Location::place).thenComparingInt(Location::partition);

        @Override
        public int compareTo(Location other) {
            return ORDER.compare(this, other);
        }
    }

    private final BiPredicate<LaneKey, Place> filter;
    private final Function<ConsumerRecord<byte[], byte[]>, T> decoder;
    private final int maxRows;
    private final Map<LaneKey, NavigableMap<Location, T>> lanes = new HashMap<>();
    private int rows;

    /** @param decoder never gets a tombstone */
    public LaneView(
            BiPredicate<LaneKey, Place> filter, Function<ConsumerRecord<byte[], byte[]>, T> decoder, int maxRows) {
        this.filter = filter;
        this.decoder = decoder;
        this.maxRows = maxRows;
    }

    /** Creates a view without a limit, which keeps of each row only whether it stops its key. */
    public static LaneView<Boolean> of(BiPredicate<LaneKey, Place> filter) {
        return new LaneView<>(filter, LaneIndex::stopsKey, Integer.MAX_VALUE);
    }

    /**
     * Applies the next record of a partition.
     *
     * @return false if its row was left out, because the view is full
     * @throws OperationFailedException if the record is corrupt
     */
    public boolean apply(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return true;
        }
        LaneKey key = StoredValues.changelogKey(record, LaneKey::read);
        Location location = new Location(StoredValues.changelogKey(record, LaneKey::placeOf), record.partition());
        if (!filter.test(key, location.place())) {
            return true;
        }
        remove(key, location);
        if (record.value() == null) {
            return true;
        }
        if (rows >= maxRows) {
            return false;
        }
        T row = decoder.apply(record);
        lanes.computeIfAbsent(key, any -> new TreeMap<>()).put(location, row);
        rows++;
        return true;
    }

    private void remove(LaneKey key, Location location) {
        NavigableMap<Location, T> lane = lanes.get(key);
        if (lane != null && lane.remove(location) != null) {
            rows--;
            if (lane.isEmpty()) {
                lanes.remove(key);
            }
        }
    }

    public void clear() {
        lanes.clear();
        rows = 0;
    }

    /** Returns the rows of a lane in order, or none. The caller must not change them. */
    public NavigableMap<Location, T> lane(LaneKey key) {
        return lanes.getOrDefault(key, Collections.emptyNavigableMap());
    }

    /** Returns the lanes that have rows. The caller must not change them. */
    public Map<LaneKey, NavigableMap<Location, T>> lanes() {
        return Collections.unmodifiableMap(lanes);
    }
}
