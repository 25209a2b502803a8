package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.InvalidValueException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Removes the keys whose value is {@code auto} from a configuration. Whatever then asks whether a key is stated finds
 * none, so the word cannot differ from leaving the key out. In free text it is an ordinary value.
 */
public final class AutoValues {
    static final String WORD = "auto";

    private final PlaceholderResolver placeholders;

    AutoValues(PlaceholderResolver placeholders) {
        this.placeholders = placeholders;
    }

    /** Changes a tree ahead of the reader, for code that fills in the keys which it lacks. */
    public static void removeFrom(Map<String, Object> root) {
        Function<String, Optional<String>> variables = name -> Optional.ofNullable(System.getenv(name));
        Map<String, Object> rest =
                new AutoValues(new PlaceholderResolver(new ConfigReader.WithoutFiles(variables))).without("", root);
        root.clear();
        root.putAll(rest);
    }

    /** @param prefix what the declared paths of this section's keys begin with */
    Map<String, Object> without(String prefix, Map<?, ?> section) {
        boolean hasChosenNames =
                ConfigKeys.ALL.stream().anyMatch(key -> key.path().startsWith(prefix + "*"));
        Map<String, Object> rest = new LinkedHashMap<>();
        section.forEach((name, node) -> {
            String path = prefix + (hasChosenNames ? "*" : name);
            if (node instanceof Map<?, ?> child && !child.isEmpty()) {
                Map<String, Object> kept = without(path + ".", child);
                // An entry exists even without keys, whereas a section such as retry must go with its last one.
                if (hasChosenNames || !kept.isEmpty()) {
                    rest.put(String.valueOf(name), kept);
                }
            } else if (node instanceof List<?> elements) {
                rest.put(
                        String.valueOf(name),
                        elements.stream()
                                .map(each -> each instanceof Map<?, ?> child ? without(path + "[].", child) : each)
                                // A customizer may add to a list.
                                .collect(Collectors.toCollection(ArrayList::new)));
            } else if (!isAuto(path, node)) {
                rest.put(String.valueOf(name), node);
            }
        });
        return rest;
    }

    private boolean isAuto(String path, @Nullable Object node) {
        try {
            return node instanceof String text
                    && !PlaceholderResolver.referencesFile(text)
                    && ConfigKeys.ALL.stream()
                            .anyMatch(
                                    key -> key.path().equals(path) && key.type().acceptsAuto())
                    && placeholders.resolve(text).equals(WORD);
        } catch (InvalidValueException reportedByTheReader) {
            return false;
        }
    }
}
