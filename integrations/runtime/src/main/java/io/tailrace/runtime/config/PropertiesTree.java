package io.tailrace.runtime.config;

import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts flat property keys to the maps and lists that a YAML file would give. */
final class PropertiesTree {

    private static final Pattern SEGMENT = Pattern.compile("\\[([^\\[\\]]+)]|(?:^|\\.)([^.\\[\\]]+)");
    private static final Pattern INDEX = Pattern.compile("0|[1-9][0-9]{0,8}");
    private static final int MAX_DEPTH = 16;

    private final Map<String, PropertiesTree> children = new TreeMap<>();
    private final Map<Integer, PropertiesTree> items = new TreeMap<>();
    private @Nullable String value;

    private PropertiesTree() {}

    static Map<String, Object> of(Properties properties) {
        Map<String, String> flat = new TreeMap<>();
        properties.stringPropertyNames().forEach(key -> flat.put(key, properties.getProperty(key)));
        // Code may have put numbers or booleans, which stringPropertyNames omits.
        properties.forEach((key, value) -> flat.put(key.toString(), value.toString()));
        PropertiesTree root = new PropertiesTree();
        flat.forEach((key, value) -> root.find(key).value = value);
        return root.toMap("");
    }

    private PropertiesTree find(String key) {
        PropertiesTree node = this;
        Matcher segment = SEGMENT.matcher(key).useAnchoringBounds(false);
        for (int from = 0, depth = 0; from == 0 || from < key.length(); from = segment.end(), depth++) {
            if (depth == MAX_DEPTH || !segment.region(from, key.length()).lookingAt()) {
                throw new InvalidConfigException(
                        "'" + key + "' is not a key; write it like router.routes.rules[0].topic");
            }
            String bracketed = segment.group(1);
            if (bracketed != null && depth > 0 && INDEX.matcher(bracketed).matches()) {
                node = node.items.computeIfAbsent(Integer.valueOf(bracketed), _ -> new PropertiesTree());
                continue;
            }
            node = node.child(bracketed == null ? segment.group(2) : bracketed);
            // The names of Kafka's own properties contain dots.
            if ("properties".equals(segment.group(2)) && key.startsWith(".", segment.end())) {
                return node.child(key.substring(segment.end() + 1));
            }
        }
        return node;
    }

    private PropertiesTree child(String name) {
        return children.computeIfAbsent(name, _ -> new PropertiesTree());
    }

    private Map<String, Object> toMap(String prefix) {
        Map<String, Object> map = new TreeMap<>();
        children.forEach((name, child) -> map.put(name, child.toValue(prefix + name)));
        return map;
    }

    private Object toValue(String key) {
        if (children.isEmpty() && items.isEmpty()) {
            return Objects.requireNonNull(value);
        }
        if (value != null || (!children.isEmpty() && !items.isEmpty())) {
            throw new InvalidConfigException(
                    key
                            + " is set in conflicting forms: a property can have only one of a value, list items and further keys");
        }
        return items.isEmpty()
                ? toMap(key + ".")
                : items.values().stream().map(item -> item.toValue(key)).toList();
    }
}
