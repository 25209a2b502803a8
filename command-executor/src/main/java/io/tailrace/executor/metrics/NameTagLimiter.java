package io.tailrace.executor.metrics;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the {@code name} metric tag to {@value #MAX_NAMES} distinct values. Further names become {@value #OTHERS}, because
 * an event pattern can match any number of names. Thread-safe; a race may slightly exceed the limit.
 */
final class NameTagLimiter {

    static final int MAX_NAMES = 500;

    static final String OTHERS = "(others)";

    private final Set<String> known = ConcurrentHashMap.newKeySet();

    String label(String name) {
        if (known.contains(name)) {
            return name;
        }
        if (known.size() >= MAX_NAMES) {
            return OTHERS;
        }
        known.add(name);
        return name;
    }
}
