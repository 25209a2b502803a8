package io.tailrace.contract.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Generates the configuration reference page from the key definitions. */
public final class ConfigReference {

    private ConfigReference() {}

    /** Returns the page as Markdown, with a trailing newline. */
    public static String markdown() {
        StringBuilder page = new StringBuilder("""
                # Configuration keys

                `tailrace config reference` prints these keys. `*` stands for a name of your choice, `[]` for a list element.
                Durations are written as `250ms`, `10s`, `5m`, `2h` or `14d`, sizes as bytes, `64KiB`, `1MiB` or `2GiB`.
                """);
        keysBySection().forEach((section, keys) -> {
            page.append("\n## ").append(section).append("\n\n");
            page.append("| key | value | default | meaning |\n|---|---|---|---|\n");
            keys.forEach(key -> page.append(formatRow(key)));
        });
        return page.toString();
    }

    private static Map<String, List<ConfigKey<?>>> keysBySection() {
        Map<String, List<ConfigKey<?>>> sections = new LinkedHashMap<>();
        for (ConfigKey<?> key : ConfigKeys.ALL) {
            int dot = key.path().indexOf('.');
            sections.computeIfAbsent(dot < 0 ? key.path() : key.path().substring(0, dot), absent -> new ArrayList<>())
                    .add(key);
        }
        return sections;
    }

    private static String formatRow(ConfigKey<?> key) {
        String range = key.type().range().isEmpty() ? "" : "; " + key.type().range();
        return "| `%s` | %s | %s | %s |\n"
                .formatted(key.path(), key.type().displayName() + range, formatDefault(key), key.description());
    }

    private static String formatDefault(ConfigKey<?> key) {
        if (key.inherited() != null) {
            return key.inherited();
        }
        if (key.defaultValue() == null) {
            return key.path().contains("[]") || key.path().contains(".*.") ? "required in each" : "**required**";
        }
        return key.defaultValue().isEmpty() ? "none" : "`" + key.defaultValue() + "`";
    }
}
