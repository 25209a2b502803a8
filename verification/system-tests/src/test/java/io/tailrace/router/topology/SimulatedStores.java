package io.tailrace.router.topology;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/**
 * Keeps the simulated router's state stores and changelogs across restarts. A write becomes durable when its
 * transaction commits.
 */
final class SimulatedStores implements Function<String, KeyValueBytesStoreSupplier> {

    /** Last record of a key in a changelog; a tombstone has no value. */
    private record ChangelogEntry(Optional<byte[]> value, long timeMillis) {}

    private record Write(String store, Bytes key, Optional<byte[]> value) {}

    /** Snapshot of a state directory: the stores by name, and the time in epoch milliseconds. */
    record DirectorySnapshot(Map<String, NavigableMap<Bytes, byte[]>> stores, long timeMillis) {}

    private final LongSupplier clock;
    private final Map<String, NavigableMap<Bytes, byte[]>> disk = new HashMap<>();
    private final Map<String, NavigableMap<Bytes, ChangelogEntry>> changelogs = new HashMap<>();
    private final List<Write> uncommitted = new ArrayList<>();
    private int largestWrite;

    SimulatedStores(LongSupplier clock) {
        this.clock = clock;
    }

    /** Bytes of the largest record since the last commit or abort. */
    int largestWrite() {
        return largestWrite;
    }

    int entryCount(String store) {
        return disk.getOrDefault(store, new TreeMap<>()).size();
    }

    void commit() {
        uncommitted.forEach(this::persist);
        abort();
    }

    void abort() {
        uncommitted.clear();
        largestWrite = 0;
    }

    private void persist(Write write) {
        NavigableMap<Bytes, byte[]> store = disk.computeIfAbsent(write.store(), _ -> new TreeMap<>());
        write.value().ifPresentOrElse(value -> store.put(write.key(), value), () -> store.remove(write.key()));
        changelogs
                .computeIfAbsent(write.store(), _ -> new TreeMap<>())
                .put(write.key(), new ChangelogEntry(write.value(), clock.getAsLong()));
    }

    /** Returns a copy of a store's committed entries. */
    NavigableMap<Bytes, byte[]> entries(String store) {
        return new TreeMap<>(disk.getOrDefault(store, new TreeMap<>()));
    }

    /** Writes to the changelog of a stopped router, which reads it at its next start. */
    void append(String store, Bytes key, Optional<byte[]> value) {
        persist(new Write(store, key, value));
    }

    DirectorySnapshot snapshot() {
        Map<String, NavigableMap<Bytes, byte[]>> stores = new HashMap<>();
        disk.forEach((name, store) -> stores.put(name, new TreeMap<>(store)));
        return new DirectorySnapshot(stores, clock.getAsLong());
    }

    /**
     * Restores the stores from a stale directory plus the changelogs, as Kafka Streams does. Expired tombstones are
     * missing from the changelogs, so their keys reappear.
     *
     * @param tombstoneMillis retention time of tombstones
     */
    void restoreFrom(DirectorySnapshot old, long tombstoneMillis) {
        long tombstoneCutoff = clock.getAsLong() - tombstoneMillis;
        disk.clear();
        old.stores().forEach((name, store) -> disk.put(name, new TreeMap<>(store)));
        changelogs.forEach((name, log) -> log.forEach((key, last) -> {
            NavigableMap<Bytes, byte[]> store = disk.computeIfAbsent(name, _ -> new TreeMap<>());
            if (last.value().isPresent()) {
                store.put(key, last.value().get());
            } else if (last.timeMillis() > tombstoneCutoff) {
                store.remove(key);
            }
        }));
    }

    @Override
    public KeyValueBytesStoreSupplier apply(String name) {
        return new KeyValueBytesStoreSupplier() {
            @Override
            public String name() {
                return name;
            }

            @Override
            public KeyValueStore<Bytes, byte[]> get() {
                return withTracking(name, Stores.inMemoryKeyValueStore(name).get());
            }

            @Override
            public String metricsScope() {
                return "in-memory";
            }
        };
    }

    /** Wraps a store so that it loads the committed entries on init and tracks every write. */
    @SuppressWarnings("unchecked")
    private KeyValueStore<Bytes, byte[]> withTracking(String name, KeyValueStore<Bytes, byte[]> store) {
        return (KeyValueStore<Bytes, byte[]>) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KeyValueStore.class}, (_, method, arguments) -> {
                    Object result;
                    try {
                        result = method.invoke(store, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                    switch (method.getName()) {
                        case "init" -> disk.getOrDefault(name, new TreeMap<>()).forEach(store::put);
                        case "put" ->
                            track(new Write(name, (Bytes) arguments[0], Optional.ofNullable((byte[]) arguments[1])));
                        case "delete" -> track(new Write(name, (Bytes) arguments[0], Optional.empty()));
                        default -> {}
                    }
                    return result;
                });
    }

    private void track(Write write) {
        uncommitted.add(write);
        largestWrite = Math.max(
                largestWrite,
                write.key().get().length
                        + write.value().map(value -> value.length).orElse(0));
    }
}
