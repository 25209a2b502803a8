package io.tailrace.contract.config;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Defines one configuration key: path, type, default and description. Parsing, validation, suggestions and the
 * reference page all use this definition.
 *
 * @param path full path, such as {@code engine.poll-interval}; {@code []} denotes a list element, {@code *} a
 *     user-chosen name
 * @param defaultValue the default in file syntax, placeholders included; null if the key is required
 * @param inherited the reference page's text if the default comes from another key; takes precedence over the default
 * @param description the text for the reference page
 */
record ConfigKey<T extends Comparable<? super T>>(
        String path,
        ValueType<T> type,
        @Nullable String defaultValue,
        @Nullable String inherited,
        String description) {

    static <T extends Comparable<? super T>> ConfigKey<T> of(
            String path, ValueType<T> type, T defaultValue, String description) {
        return new ConfigKey<>(path, type, type.formatter().apply(defaultValue), null, description);
    }

    ConfigKey<T> inheriting(@Nullable String from) {
        return new ConfigKey<>(path, type, defaultValue, from, description);
    }

    /** Returns a copy with another path, for settings that several sections share. */
    ConfigKey<T> withPath(String otherPath) {
        return new ConfigKey<>(otherPath, type, defaultValue, inherited, description);
    }

    /** The last segment of the path. */
    String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    /** The default of a key that has one without placeholders. */
    T parsedDefault() {
        try {
            return type.parser().parse(Objects.requireNonNull(defaultValue, path));
        } catch (ValueType.InvalidValueException e) {
            throw new IllegalStateException("bug in Tailrace: the default of " + path + " is invalid", e);
        }
    }

    /** Checks a value that is passed to a configuration record. */
    void validate(T value) {
        if (!type.validator().test(Objects.requireNonNull(value, path))) {
            throw new IllegalArgumentException("%s must be %s, is %s"
                    .formatted(path, type.range(), type.formatter().apply(value)));
        }
    }
}
