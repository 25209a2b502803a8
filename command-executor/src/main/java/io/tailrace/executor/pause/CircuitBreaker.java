package io.tailrace.executor.pause;

import java.util.HashSet;
import java.util.Set;

/**
 * Counts consecutive timeouts and "unavailable" results of one command or event name and decides when to pause it. A
 * success resets the count. An ordinary failure does not, because a dependency that is down may cause those too.
 * Thread-safe.
 */
final class CircuitBreaker {

    static final int OPEN_THRESHOLD = 10;

    /** Several keys must be affected, because a single key may itself be at fault. */
    static final int MIN_KEYS = 3;

    private int consecutive;

    /** Holds at most {@link #MIN_KEYS} keys. */
    private final Set<String> keys = new HashSet<>();

    /**
     * Counts one "unavailable" result.
     *
     * @param key what may itself be at fault, such as the row's ordering key
     * @return whether the breaker opens, which also resets the count
     */
    synchronized boolean recordUnavailable(String key) {
        consecutive++;
        if (keys.size() < MIN_KEYS) {
            keys.add(key);
        }
        if (consecutive < OPEN_THRESHOLD || keys.size() < MIN_KEYS) {
            return false;
        }
        reset();
        return true;
    }

    synchronized void reset() {
        consecutive = 0;
        keys.clear();
    }
}
