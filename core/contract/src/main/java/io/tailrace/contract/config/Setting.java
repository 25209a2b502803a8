package io.tailrace.contract.config;

import io.tailrace.contract.config.Origin.Kind;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One key with its value and origin, as the reader recorded it. No public method reveals a secret. Immutable. */
public final class Setting {
    private static final String MASK = "***";

    /** The properties of Kafka's clients that are known to hold no secret. */
    private static final Pattern PUBLIC_PROPERTY = Pattern.compile(
            "kafka\\.properties\\.(security\\.protocol|sasl\\.mechanism|.*\\.(ms|bytes|store\\.location))");

    private final String key;
    private final ConfigKey<?> declared;
    private final @Nullable Object parsed;
    private final @Nullable String text;
    private final Origin origin;

    /** @param text null if the value is not to be shown, or the key has none */
    Setting(String key, ConfigKey<?> declared, @Nullable Object parsed, @Nullable String text, Origin origin) {
        boolean isSecret = declared.isSecret() && !PUBLIC_PROPERTY.matcher(key).matches();
        this.key = key;
        this.declared = declared;
        this.parsed = parsed;
        this.text = isSecret && text != null && !text.isEmpty() ? MASK : text;
        this.origin = origin;
    }

    /** Hides a value that is secret because of its source, whatever its key. */
    Setting masked() {
        return new Setting(key, declared, parsed, MASK, origin);
    }

    Setting with(Object value, @Nullable String shown, Origin from) {
        Setting changed = new Setting(key, declared, value, shown, from);
        return isMasked() ? changed.masked() : changed;
    }

    boolean isMasked() {
        return MASK.equals(text);
    }

    /** Compares the parsed values, so that {@code 60s} does not differ from {@code 1m}. */
    boolean differsFrom(Setting other) {
        return !Objects.equals(parsed, other.parsed);
    }

    /** Returns the path with its names and indexes, such as {@code sources[1].host}. */
    public String key() {
        return key;
    }

    /** Returns the value that applies, in the file's syntax; empty if there is none to show. */
    public Optional<String> value() {
        return Optional.ofNullable(text);
    }

    public Origin origin() {
        return origin;
    }

    /** Like {@link #value}, but for a default it returns a text that changes nothing in a file, such as {@code auto}. */
    public String writable() {
        return origin.kind() == Kind.DEFAULT ? declared.neutralValue() : Objects.requireNonNullElse(text, "");
    }

    /** Returns the rule that decides a default, with its result if that is known, or else the place of the value. */
    public Optional<String> note() {
        String rule = declared.rule();
        if (origin.kind() != Kind.DEFAULT || rule == null) {
            return Optional.of(origin.place()).filter(place -> !place.isEmpty());
        }
        boolean isToldByRule = text == null || text.isEmpty() || rule.startsWith(text + ",");
        return Optional.of(rule.replace("`", "") + (isToldByRule ? "" : "; here " + text));
    }

    /** Returns, for example, {@code executor.workers=4 (file: tailrace.yml, line 7)}. */
    @Override
    public String toString() {
        return "%s=%s (%s)".formatted(key, Objects.requireNonNullElse(text, ""), origin);
    }
}
