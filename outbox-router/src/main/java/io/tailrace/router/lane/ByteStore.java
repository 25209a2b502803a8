package io.tailrace.router.lane;

import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A key-value state store of one Kafka Streams task, sorted by the bytes of its keys. */
public interface ByteStore {

    /** Sorts before every key. */
    Bytes START = Bytes.of(new byte[0]);

    record Entry(Bytes key, Bytes value) {}

    /** Returns null to continue a scan. */
    interface Finder<T> {
        @Nullable
        T apply(Entry entry);
    }

    @Nullable
    Bytes get(Bytes key);

    void put(Bytes key, Bytes value);

    void delete(Bytes key);

    /** The first non-null result for the entries between two keys, both included. {@code read} must not write to the store. */
    <T> @Nullable T find(Bytes from, @Nullable Bytes to, Finder<T> read);

    /** Visits the entries between two keys, both included. {@code action} must not write to the store. */
    default void forEach(Bytes from, @Nullable Bytes to, Consumer<Entry> action) {
        find(from, to, entry -> {
            action.accept(entry);
            return null;
        });
    }

    /** Returns at most {@code limit} entries, starting at {@code key} inclusive. */
    default List<Entry> scanFrom(Bytes key, int limit) {
        List<Entry> entries = new ArrayList<>();
        find(key, null, entry -> {
            entries.add(entry);
            return entries.size() < limit ? null : entry;
        });
        return entries;
    }

    /** The smallest key after this one. */
    static Bytes after(Bytes key) {
        return Bytes.of(Arrays.copyOf(key.array(), key.length() + 1));
    }
}
