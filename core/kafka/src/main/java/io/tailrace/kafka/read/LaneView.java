package io.tailrace.kafka.read;

import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.LaneKey;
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
 * chooses the rows, what is kept of each, and how the changelog is read. For whole lanes of any length, the
 * operations have {@code LaneIndex}. Not thread-safe.
 *
 * @param <T> the value kept in memory for each row
 */
public final class LaneView<T> {

    /**
     * Identifies a row within its lane. A place alone does not, because places repeat across partitions, and the lane
     * of a destination has the same key in all of them.
     *
     * @param packedPlace {@link Place#packed}, which spares each of millions of rows an object
     * @param partition of the changelog, which is also that of the raw topic unless growth has moved the row
     */
    public record Location(long packedPlace, int partition) implements Comparable<Location> {

        private static final Comparator<Location> ORDER =
                Comparator.comparingLong(Location::packedPlace).thenComparingInt(Location::partition);

        public Place place() {
            return Place.unpacked(packedPlace);
        }

        @Override
        public int compareTo(Location other) {
            return ORDER.compare(this, other);
        }
    }

    /** Decodes a record's key. If the key is corrupt, it throws an exception whose message suits the caller's users. */
    public interface KeyReader {
        <K> K read(ConsumerRecord<byte[], byte[]> record, Function<ByteReader, K> decoder);
    }

    private final KeyReader keys;
    private final BiPredicate<LaneKey, Place> filter;
    private final Function<ConsumerRecord<byte[], byte[]>, T> decoder;
    private final int maxRows;
    private final Map<LaneKey, NavigableMap<Location, T>> lanes = new HashMap<>();
    private int rows;

    /** @param decoder never gets a tombstone */
    public LaneView(
            KeyReader keys,
            BiPredicate<LaneKey, Place> filter,
            Function<ConsumerRecord<byte[], byte[]>, T> decoder,
            int maxRows) {
        this.keys = keys;
        this.filter = filter;
        this.decoder = decoder;
        this.maxRows = maxRows;
    }

    /**
     * Applies the next record of a partition.
     *
     * @return false if its row was left out, because the view is full
     */
    public boolean apply(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return true;
        }
        LaneKey key = keys.read(record, LaneKey::read);
        Place place = keys.read(record, LaneKey::placeOf);
        if (!filter.test(key, place)) {
            return true;
        }
        Location location = new Location(place.packed(), record.partition());
        remove(key, location);
        if (record.value() == null) {
            return true;
        }
        if (rows >= maxRows) {
            return false;
        }
        T row = decoder.apply(record);
        lanes.computeIfAbsent(key, _ -> new TreeMap<>()).put(location, row);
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
