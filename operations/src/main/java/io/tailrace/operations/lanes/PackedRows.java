package io.tailrace.operations.lanes;

import io.tailrace.operations.lanes.LaneIndex.Row;
import io.tailrace.operations.lanes.LaneIndex.Slot;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The rows of a {@link LaneIndex}, sorted by slot and packed into short arrays of numbers. Not thread-safe. */
final class PackedRows {

    /** Includes a row's share of its array and of the tree. */
    static final int BYTES_PER_ROW = 36;

    private static final int LONGS_PER_ROW = 4;
    private static final int MAX_LONGS = 64 * LONGS_PER_ROW;
    private static final int OFFSET_BITS = 48;
    private static final Slot LOWEST = new Slot(Long.MIN_VALUE, 0, 0);

    /** By the lowest slot that an array may hold. An array is replaced and never changed, so copies can share it. */
    private final NavigableMap<Slot, long[]> arrays;

    private long size;

    PackedRows() {
        arrays = new TreeMap<>(Map.of(LOWEST, new long[0]));
    }

    PackedRows(PackedRows other) {
        arrays = new TreeMap<>(other.arrays);
        size = other.size;
    }

    long size() {
        return size;
    }

    boolean contains(Slot slot) {
        return search(arrayOf(slot).getValue(), slot) >= 0;
    }

    void put(Row row) {
        Map.Entry<Slot, long[]> entry = arrayOf(row.slot());
        long[] before = entry.getValue();
        int found = search(before, row.slot());
        int at = found < 0 ? ~found : found;
        long[] after = Arrays.copyOf(before, before.length + (found < 0 ? LONGS_PER_ROW : 0));
        if (found < 0) {
            System.arraycopy(before, at, after, at + LONGS_PER_ROW, before.length - at);
            size++;
        }
        after[at] = row.slot().lane();
        after[at + 1] = row.slot().place();
        after[at + 2] = ((long) row.slot().partition() << OFFSET_BITS) | row.offset();
        after[at + 3] = row.traits();
        if (after.length > MAX_LONGS) {
            int half = MAX_LONGS / 2;
            arrays.put(slotAt(after, half), Arrays.copyOfRange(after, half, after.length));
            after = Arrays.copyOf(after, half);
        }
        arrays.put(entry.getKey(), after);
    }

    void remove(Slot slot) {
        Map.Entry<Slot, long[]> entry = arrayOf(slot);
        long[] before = entry.getValue();
        int at = search(before, slot);
        if (at < 0) {
            return;
        }
        size--;
        long[] after = Arrays.copyOf(before, before.length - LONGS_PER_ROW);
        System.arraycopy(before, at + LONGS_PER_ROW, after, at, after.length - at);
        if (after.length == 0 && !entry.getKey().equals(LOWEST)) {
            arrays.remove(entry.getKey());
        } else {
            arrays.put(entry.getKey(), after);
        }
    }

    /** Visits the rows in order, from the first of this lane or of the next one, until the visitor returns false. */
    void visitFrom(long lane, Predicate<Row> visitor) {
        Slot from = new Slot(lane, 0, 0);
        for (long[] array : arrays.tailMap(arrayOf(from).getKey(), true).values()) {
            int found = search(array, from);
            for (int at = found < 0 ? ~found : found; at < array.length; at += LONGS_PER_ROW) {
                if (!visitor.test(
                        new Row(slotAt(array, at), array[at + 2] & ((1L << OFFSET_BITS) - 1), array[at + 3]))) {
                    return;
                }
            }
        }
    }

    private Map.Entry<Slot, long[]> arrayOf(Slot slot) {
        return Objects.requireNonNull(arrays.floorEntry(slot));
    }

    /** Returns the index of the slot's first number, or else the complement of the index at which it belongs. */
    private static int search(long[] array, Slot slot) {
        int low = 0;
        int high = array.length / LONGS_PER_ROW;
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = slotAt(array, middle * LONGS_PER_ROW).compareTo(slot);
            if (order == 0) {
                return middle * LONGS_PER_ROW;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return ~(low * LONGS_PER_ROW);
    }

    private static Slot slotAt(long[] array, int at) {
        return new Slot(array[at], array[at + 1], (int) (array[at + 2] >>> OFFSET_BITS));
    }
}
