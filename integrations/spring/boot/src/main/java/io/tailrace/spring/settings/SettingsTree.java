package io.tailrace.spring.settings;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and changes the maps and lists of a configuration. It copies nested ones, which may be immutable. Stateless. */
public final class SettingsTree {
    private SettingsTree() {}

    /** Returns the value at a path of names and indexes, or null. */
    public static @Nullable Object get(@Nullable Object tree, List<?> path) {
        Object node = tree;
        for (Object step : path) {
            if (node instanceof List<?> list && step instanceof Integer index) {
                node = index < list.size() ? list.get(index) : null;
            } else {
                node = node instanceof Map<?, ?> map ? map.get(step) : null;
            }
        }
        return node;
    }

    /** Returns the value of a key, however the tree spells and nests its names, or null. */
    static @Nullable Object find(@Nullable Object tree, String key) {
        String wanted = PropertyNames.uniform(key);
        if (wanted.isEmpty()) {
            return tree;
        }
        if (tree instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> child : map.entrySet()) {
                String name = PropertyNames.uniform(String.valueOf(child.getKey()));
                Object found = wanted.startsWith(name) ? find(child.getValue(), wanted.substring(name.length())) : null;
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }

    /** Sets the value at a path, or removes it if the value is null. Skipped elements of a list are null. */
    public static void put(Map<String, Object> map, List<?> path, @Nullable Object value) {
        String name = path.getFirst().toString();
        Object changed = with(map.get(name), path.subList(1, path.size()), value);
        if (changed == null) {
            map.remove(name);
        } else {
            map.put(name, changed);
        }
        // The file may nest a name such as sasl.mechanism.
        List<String> nested = List.of(name.split("\\.", -1));
        if (nested.size() > 1 && changed instanceof String && get(map, nested) instanceof String) {
            put(map, nested, null);
        }
    }

    private static @Nullable Object with(@Nullable Object node, List<?> path, @Nullable Object value) {
        if (path.isEmpty() || (node == null && value == null)) {
            return value;
        }
        if (path.getFirst() instanceof Integer index) {
            List<@Nullable Object> list = new ArrayList<>();
            if (node instanceof List<?> given) {
                list.addAll(given);
            }
            while (list.size() <= index) {
                list.add(null);
            }
            list.set(index, with(list.get(index), path.subList(1, path.size()), value));
            return list;
        }
        Map<String, Object> map = new LinkedHashMap<>();
        if (node instanceof Map<?, ?> given) {
            given.forEach((name, child) -> map.put(String.valueOf(name), child));
        } else if (node != null) {
            // A value in the place of a section stays, so that it is reported.
            return node;
        }
        put(map, path, value);
        return map;
    }

    /**
     * Spells the names of a path as the tree does, because an environment variable has no case, dots, hyphens or stars. It
     * means a name rather than a pattern with the same letters.
     */
    static List<Object> spelledAsIn(Map<String, Object> tree, List<Object> path) {
        List<Object> spelled = new ArrayList<>();
        for (Object step : path) {
            Object known = step;
            if (get(tree, spelled) instanceof Map<?, ?> map && !map.containsKey(step)) {
                String text = step.toString();
                known = map.keySet().stream()
                        .map(String::valueOf)
                        .filter(name -> PropertyNames.uniform(name).equals(PropertyNames.uniform(text)))
                        .filter(name -> name.contains("*") || !text.contains("*"))
                        .min(Comparator.comparing(name -> name.contains("*")))
                        .map(Object.class::cast)
                        .orElse(step);
            }
            spelled.add(known);
        }
        return spelled;
    }
}
