package io.tailrace.router.lane;

import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A store in memory that records how it is used. */
public final class MemoryStore implements ByteStore {

    public final TreeMap<byte[], Bytes> entries = new TreeMap<>(Arrays::compareUnsigned);
    public final List<Bytes> scans = new ArrayList<>();
    int scanned;
    private int writes;

    public List<Bytes> values() {
        return List.copyOf(entries.values());
    }

    public int writes() {
        return writes;
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        return entries.get(key.array());
    }

    @Override
    public void put(Bytes key, Bytes value) {
        writes++;
        entries.put(key.array(), value);
    }

    @Override
    public void delete(Bytes key) {
        entries.remove(key.array());
    }

    @Override
    public <T> @Nullable T find(Bytes from, @Nullable Bytes to, Finder<T> read) {
        scans.add(from);
        var range =
                to == null ? entries.tailMap(from.array(), true) : entries.subMap(from.array(), true, to.array(), true);
        for (var entry : range.entrySet()) {
            scanned++;
            T found = read.apply(new Entry(Bytes.of(entry.getKey()), entry.getValue()));
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /** Returns an action that restores the present contents. */
    Runnable snapshot() {
        var copy = new TreeMap<>(entries);
        return () -> {
            entries.clear();
            entries.putAll(copy);
        };
    }
}
