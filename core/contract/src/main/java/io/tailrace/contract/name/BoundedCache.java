package io.tailrace.contract.name;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A cache of computed values that is cleared when it reaches its capacity. Most rows share a few names, but the number
 * of distinct names is unbounded. Thread-safe; a value may be computed twice.
 */
public final class BoundedCache<K, V> {

    private final int capacity;
    private final Map<K, V> values = new ConcurrentHashMap<>();

    public BoundedCache(int capacity) {
        this.capacity = capacity;
    }

    public V get(K key, Function<K, V> loader) {
        V cached = values.get(key);
        if (cached != null) {
            return cached;
        }
        V value = loader.apply(key);
        if (values.size() >= capacity) {
            values.clear();
        }
        values.put(key, value);
        return value;
    }
}
