package io.tailrace.proof.delivery;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Keeps the first few examples of each kind of violation. Not thread-safe. */
public final class ViolationExamples {

    public static final int LIMIT = 5;

    private final Map<String, List<String>> byKind = new TreeMap<>();

    public static List<String> first(List<String> all) {
        return all.stream().limit(LIMIT).toList();
    }

    public void add(String kind, String text) {
        List<String> kept = byKind.computeIfAbsent(kind, _ -> new ArrayList<>());
        if (kept.size() < LIMIT) {
            kept.add(kind + ": " + text);
        }
    }

    public List<String> all() {
        return byKind.values().stream().flatMap(List::stream).toList();
    }
}
