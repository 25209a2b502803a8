package io.tailrace.contract.config;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One key of the configuration file. Reading, checking, suggestions and the reference page are all made from it.
 *
 * @param path from the top of the file, such as {@code engine.poll-interval}; {@code []} stands for the elements of a list, {@code *}
 *     for a name that the user chooses
 * @param byDefault as it would be written, placeholders included; null when the key is required
 * @param inherited for the reference page, if an absent key takes its value from another key; overrides {@code byDefault}
 * @param description for the reference page: what the key does, what special values mean
 */
record Key<T extends Comparable<? super T>>(
        String path,
        ValueType<T> type,
        @Nullable String byDefault,
        @Nullable String inherited,
        String description) {

    static <T extends Comparable<? super T>> Key<T> of(
            String path, ValueType<T> type, T byDefault, String description) {
        return new Key<>(path, type, type.writing().apply(byDefault), null, description);
    }

    Key<T> inheriting(@Nullable String from) {
        return new Key<>(path, type, byDefault, from, description);
    }

    /** The same key at another place, for settings that several sections share. */
    Key<T> at(String otherPath) {
        return new Key<>(otherPath, type, byDefault, inherited, description);
    }

    /** The last segment of the path. */
    String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    /** Checks a value that is passed to a configuration record. */
    void require(T value) {
        if (!type.allows().test(Objects.requireNonNull(value, path))) {
            throw new IllegalArgumentException("%s must be %s, is %s"
                    .formatted(path, type.range(), type.writing().apply(value)));
        }
    }
}
