package io.tailrace.contract.config;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Declares one configuration key. Parsing, validation, suggestions, the reference page, {@code config show} and Spring's
 * metadata all follow from this declaration.
 *
 * @param path full path, such as {@code engine.poll-interval}; {@code []} denotes a list element, {@code *} a
 *     user-chosen name
 * @param defaultValue the default in file syntax, placeholders included; null if the key has none of its own
 * @param rule says what applies without the key, wherever stating the default would mean something else. It is printed
 *     in the default's place. A key with neither is required.
 * @param isSecret whether the value is never printed
 * @param description the text for the reference page
 */
public record ConfigKey<T extends Comparable<? super T>>(
        String path,
        ValueType<T> type,
        @Nullable String defaultValue,
        @Nullable String rule,
        boolean isSecret,
        String description) {

    /** The rule of a key for which nothing steps in. */
    static final String NOT_SET = "not set";

    static <T extends Comparable<? super T>> ConfigKey<T> of(
            String path, ValueType<T> type, T defaultValue, String description) {
        String text = type.formatter().apply(defaultValue);
        return new ConfigKey<>(path, type, text, text.isEmpty() ? NOT_SET : null, false, description);
    }

    /** Returns a copy without a default of its own. The reader supplies the value that the rule describes. */
    ConfigKey<T> inheriting(String from) {
        return new ConfigKey<>(path, type, null, from, isSecret, description);
    }

    /** Returns a copy whose default yields to something that a stated value would override. */
    ConfigKey<T> unless(String condition) {
        return describing(defaultValue + ", unless " + condition);
    }

    ConfigKey<T> describing(@Nullable String otherRule) {
        return new ConfigKey<>(path, type, defaultValue, otherRule, isSecret, description);
    }

    ConfigKey<T> secret() {
        return new ConfigKey<>(path, type, defaultValue, rule, true, description);
    }

    /** Returns a copy with another path, for settings that several sections share. */
    ConfigKey<T> withPath(String otherPath) {
        return new ConfigKey<>(otherPath, type, defaultValue, rule, isSecret, description);
    }

    /** The last segment of the path. */
    String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    /** Returns what a file may state without changing anything: the default, {@code auto}, or else an empty text. */
    String neutralValue() {
        if (rule == null) {
            return Objects.requireNonNullElse(defaultValue, "");
        }
        return type.acceptsAuto() && !rule.equals(NOT_SET) ? AutoValues.WORD : "";
    }

    /** Checks a value that is passed to a configuration record. */
    void validate(T value) {
        if (!type.validator().test(Objects.requireNonNull(value, path))) {
            throw new IllegalArgumentException("%s must be %s, is %s"
                    .formatted(path, type.range(), type.formatter().apply(value)));
        }
    }
}
