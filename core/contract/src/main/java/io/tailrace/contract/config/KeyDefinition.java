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
        boolean isFixed = key.inherited() == null && value != null && !value.isEmpty() && !value.contains("${");
        return new KeyDefinition(
                key.path(), kindOf(key.type()), key.type().choices(), isFixed ? value : null, key.description());
    }

    /** A type with a range shares the parser of the plain type. */
    private static Kind kindOf(ValueType<?> type) {
        Object parser = type.parser();
        if (parser.equals(ValueType.NUMBER.parser())) {
            return Kind.NUMBER;
        } else if (parser.equals(ValueType.BOOLEAN.parser())) {
            return Kind.BOOLEAN;
        } else if (parser.equals(ValueType.DURATION.parser())) {
            return Kind.DURATION;
        } else if (parser.equals(ValueType.SIZE.parser())) {
            return Kind.SIZE;
        } else if (type.equals(ValueType.NAMES) || type.equals(ValueType.PATHS)) {
            return Kind.LIST;
        }
        return type.choices().isEmpty() ? Kind.TEXT : Kind.CHOICE;
    }
}
