package io.tailrace.executor.metric;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the {@code name} metric tag to {@value #MOST} distinct values. Further names become {@value #OTHERS}, because
 * an event pattern can match any number of names. Thread-safe; a race may slightly exceed the limit.
 */
final class Names {

    static final int MOST = 500;

    static final String OTHERS = "(others)";

    private final Set<String> known = ConcurrentHashMap.newKeySet();

    String label(String name) {
        if (known.contains(name)) {
            return name;
        }
        if (known.size() >= MOST) {
            return OTHERS;
        }
        known.add(name);
        return name;
    }
}
