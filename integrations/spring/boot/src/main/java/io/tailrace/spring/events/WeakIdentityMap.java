package io.tailrace.spring.events;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/** Keeps a value for as long as its key object lives. Equal objects are different keys. Thread-safe. */
final class WeakIdentityMap<V> {
    private final Map<Object, V> values = new ConcurrentHashMap<>();
    private final ReferenceQueue<Object> collected = new ReferenceQueue<>();

    Optional<V> get(@Nullable Object key) {
        return key == null || values.isEmpty() ? Optional.empty() : Optional.ofNullable(values.get(new Key(key, null)));
    }

    void merge(Object key, V value, BinaryOperator<V> withEarlier) {
        for (Object gone = collected.poll(); gone != null; gone = collected.poll()) {
            values.remove(gone);
        }
        values.merge(new Key(key, collected), value, withEarlier);
    }

    private static final class Key extends WeakReference<Object> {
        private final int hash;

        Key(Object key, @Nullable ReferenceQueue<Object> queue) {
            super(key, queue);
            hash = System.identityHashCode(key);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            Object key = get();
            return this == other || (key != null && other instanceof Key that && that.refersTo(key));
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }
}
