package io.tailrace.proof.load;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Counts how often each constant of an enum occurred. Thread-safe. */
public final class EnumCounts<E extends Enum<E>> {

    private final Map<E, Long> counts;

    public EnumCounts(Class<E> type) {
        counts = new EnumMap<>(type);
        EnumSet.allOf(type).forEach(constant -> counts.put(constant, 0L));
    }

    public synchronized void add(E constant) {
        counts.merge(constant, 1L, Long::sum);
    }

    public synchronized long total() {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    /** All counts by {@link #key}, in declaration order. */
    public synchronized Map<String, Long> byKey() {
        Map<String, Long> byKey = new LinkedHashMap<>();
        counts.forEach((constant, count) -> byKey.put(key(constant), count));
        return byKey;
    }

    /** The name in camel case. It is part of the released JSON output, so counted constants must keep their names. */
    public static String key(Enum<?> constant) {
        String name = constant.name().toLowerCase(Locale.ROOT);
        return Pattern.compile("_(.)")
                .matcher(name)
                .replaceAll(match -> match.group(1).toUpperCase(Locale.ROOT));
    }
}
