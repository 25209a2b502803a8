package io.tailrace.kafka.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One user's share of an object that exists once in this process. The first user opens the object, and the last one
 * closes it. Thread-safe.
 */
public final class Shared<T> implements AutoCloseable {

    /** Guards itself and the counts of users. */
    private static final Map<Object, Entry<?>> ENTRIES = new HashMap<>();

    private static final class Entry<T> {

        private final Object key;
        private final Supplier<T> open;
        private final BiConsumer<T, Duration> close;
        private int users;
        private @Nullable T value;

        Entry(Object key, Supplier<T> open, BiConsumer<T, Duration> close) {
            this.key = key;
            this.open = open;
            this.close = close;
        }

        /** Has a lock of its own, because opening a client can wait for DNS or for a token. */
        synchronized T value() {
            if (value == null) {
                value = open.get();
            }
            return value;
        }

        synchronized void close(Duration timeout) {
            if (value != null) {
                close.accept(value, timeout);
            }
        }
    }

    private final Entry<T> entry;
    private final T value;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    private Shared(Entry<T> entry) {
        this.entry = entry;
        try {
            this.value = entry.value();
        } catch (RuntimeException | Error e) {
            release(entry, Duration.ZERO);
            throw e;
        }
    }

    /** @param key equal keys must stand for objects of one type; it may hold secrets, and is never printed */
    @SuppressWarnings("unchecked") // by the contract of the key
    static <T> Shared<T> acquire(Object key, Supplier<T> open, BiConsumer<T, Duration> close) {
        Entry<T> entry;
        synchronized (ENTRIES) {
            entry = (Entry<T>) ENTRIES.computeIfAbsent(key, _ -> new Entry<>(key, open, close));
            entry.users++;
        }
        return new Shared<>(entry);
    }

    /** Returns a share only if the object already has a user. */
    @SuppressWarnings("unchecked") // by the contract of the key
    static <T> Optional<Shared<T>> ifInUse(Object key) {
        Entry<T> entry;
        synchronized (ENTRIES) {
            entry = (Entry<T>) ENTRIES.get(key);
            if (entry == null) {
                return Optional.empty();
            }
            entry.users++;
        }
        return Optional.of(new Shared<>(entry));
    }

    /** Returns the object, which the caller must not close itself. */
    public T get() {
        return value;
    }

    /** Gives up this share, once. If it is the last, waits up to the timeout for the object's pending work. */
    public void close(Duration timeout) {
        if (isReleased.compareAndSet(false, true)) {
            release(entry, timeout);
        }
    }

    /** Gives up this share without waiting for pending work. */
    @Override
    public void close() {
        close(Duration.ZERO);
    }

    boolean isReleased() {
        return isReleased.get();
    }

    private static void release(Entry<?> entry, Duration timeout) {
        synchronized (ENTRIES) {
            if (--entry.users > 0) {
                return;
            }
            ENTRIES.remove(entry.key);
        }
        entry.close(timeout);
    }
}
