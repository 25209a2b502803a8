package io.tailrace.runtime.config;

import io.tailrace.contract.config.Origin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs several customizers in order, and labels each key with the last one that changed it. */
public record ConfigLayers(List<Layer> layers) implements ConfigCustomizer {

    /** @param origin returns the origin of a key that this customizer has set, by the key's path */
    public record Layer(ConfigCustomizer customizer, Function<String, Origin> origin) {

        /** Labels the keys with the customizer's class, or for a lambda with the class that contains it. */
        public static Layer inCode(ConfigCustomizer customizer) {
            String name = customizer.getClass().getName().replaceFirst("\\$\\$.*", "");
            return new Layer(customizer, _ -> new Origin(Origin.Kind.CODE, name));
        }
    }

    static ConfigLayers of(ConfigCustomizer customizer) {
        return customizer instanceof ConfigLayers given ? given : new ConfigLayers(List.of(Layer.inCode(customizer)));
    }

    @Override
    public void customize(Map<String, Object> root) {
        apply(root);
    }

    /** Returns the origins of the keys that have changed. */
    Map<String, Origin> apply(Map<String, Object> root) {
        Map<String, Origin> origins = new HashMap<>();
        for (Layer layer : layers) {
            Map<String, Object> before = leaves("", root, new HashMap<>());
            layer.customizer().customize(root);
            leaves("", root, new HashMap<>()).forEach((key, value) -> {
                if (!value.equals(before.get(key))) {
                    origins.put(key, layer.origin().apply(key));
                }
            });
        }
        return origins;
    }

    private static Map<String, Object> leaves(String path, @Nullable Object node, Map<String, Object> found) {
        if (node instanceof Map<?, ?> section) {
            section.forEach((name, child) -> leaves(path.isEmpty() ? "" + name : path + "." + name, child, found));
        } else if (node instanceof List<?> list && list.stream().anyMatch(Map.class::isInstance)) {
            for (int i = 0; i < list.size(); i++) {
                leaves(path + "[" + i + "]", list.get(i), found);
            }
        } else if (node != null) {
            found.put(path, node);
        }
        return found;
    }
}
