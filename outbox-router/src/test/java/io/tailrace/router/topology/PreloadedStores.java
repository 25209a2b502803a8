package io.tailrace.router.topology;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

/** Supplies in-memory state stores preloaded with another router's data, to simulate a restart or task migration. */
final class PreloadedStores implements Function<String, KeyValueBytesStoreSupplier> {

    private static final Set<String> READS = Set.of("get", "range", "all");

    /** The entries by store name. */
    final Map<String, Map<Bytes, byte[]>> contents = new HashMap<>();

    private int reads;

    /** The number of look-ups and scans in all stores. */
    int reads() {
        return reads;
    }

    Map<Bytes, byte[]> entriesOf(String store) {
        return contents.computeIfAbsent(store, _ -> new TreeMap<>());
    }

    void put(String store, Bytes key, byte[] value) {
        entriesOf(store).put(key, value);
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
                return preloadOnInit(Stores.inMemoryKeyValueStore(name).get(), contents.getOrDefault(name, Map.of()));
            }

            @Override
            public String metricsScope() {
                return "in-memory";
            }
        };
    }

    @SuppressWarnings("unchecked")
    private KeyValueStore<Bytes, byte[]> preloadOnInit(KeyValueStore<Bytes, byte[]> store, Map<Bytes, byte[]> entries) {
        return (KeyValueStore<Bytes, byte[]>) Proxy.newProxyInstance(
                PreloadedStores.class.getClassLoader(),
                new Class<?>[] {KeyValueStore.class},
                (_, method, arguments) -> {
                    if (READS.contains(method.getName())) {
                        reads++;
                    }
                    try {
                        Object result = method.invoke(store, arguments);
                        if (method.getName().equals("init")) {
                            entries.forEach(store::put);
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
