package io.tailrace.contract.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes a configuration key to a framework that has its own files and spellings.
 *
 * @param path such as {@code engine.poll-interval}; {@code []} denotes a list element, {@code *} a user-chosen name
 * @param choices the allowed values; empty unless they are a fixed set
 * @param defaultValue in file syntax; null if the key has no fixed default
 * @param description in Markdown
 */
public record KeyDefinition(
        String path,
        Kind kind,
        List<String> choices,
        @Nullable String defaultValue,
        String description) {

    /** The form of a key's value. */
    public enum Kind {
        TEXT,
        NUMBER,
        BOOLEAN,
        DURATION,
        SIZE,
        CHOICE,
        LIST
    }

    /** Returns all keys in the order of the reference page. */
    public static List<KeyDefinition> all() {
        return ConfigKeys.ALL.stream().map(KeyDefinition::of).toList();
    }

    private static KeyDefinition of(ConfigKey<?> key) {
        String value = key.defaultValue();
        boolean isFixed = value != null && !value.isEmpty() && !value.contains("${");
        // An IDE offers a default as a value to write down, which would replace the rule.
        String rule = isFixed && key.rule() != null ? " Without this setting: " + key.rule() + "." : "";
        return new KeyDefinition(
                key.path(),
                key.type().kind(),
                key.type().choices(),
                isFixed && key.rule() == null ? value : null,
                key.description() + rule);
    }
}
