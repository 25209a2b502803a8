package io.tailrace.router.decide;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A cache of computed values that is cleared when it reaches its capacity. Most rows share a few names, but the number
 * of distinct names is unbounded. Thread-safe; a value may be computed twice.
 */
final class Remembered<K, V> {

    private final int room;
    private final Map<K, V> answers = new ConcurrentHashMap<>();

    Remembered(int room) {
        this.room = room;
    }

    V of(K question, Function<K, V> workOut) {
        V known = answers.get(question);
        if (known != null) {
            return known;
        }
        V answer = workOut.apply(question);
        if (answers.size() >= room) {
            answers.clear();
        }
        answers.put(question, answer);
        return answer;
    }
}
