package io.tailrace.executor.hold;

import java.util.HashSet;
import java.util.Set;

/**
 * Counts consecutive "unavailable" results of one command or event name and decides when to pause it. A success resets
 * the count. An ordinary failure does not, because a dependency that is down may also cause timeouts. Not thread-safe.
 */
final class Breaker {

    static final int OPENS_AFTER = 10;

    /** Several keys must be affected, because a single key may itself be at fault. */
    static final int LEAST_KEYS = 3;

    private int inARow;

    /** Holds at most {@link #LEAST_KEYS} keys. */
    private final Set<String> keys = new HashSet<>();

    /**
     * Counts one "unavailable" result.
     *
     * @param key the row's ordering key, or its id if it has none
     * @return whether the breaker opens, which also resets the count
     */
    boolean unavailable(String key) {
        inARow++;
        if (keys.size() < LEAST_KEYS) {
            keys.add(key);
        }
        if (inARow < OPENS_AFTER || keys.size() < LEAST_KEYS) {
            return false;
        }
        succeeded();
        return true;
    }

    void succeeded() {
        inARow = 0;
        keys.clear();
    }
}
