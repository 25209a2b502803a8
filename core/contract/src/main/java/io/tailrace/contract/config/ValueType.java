package io.tailrace.contract.config;

import io.tailrace.contract.config.KeyDefinition.Kind;
import io.tailrace.contract.config.ValueType.InvalidValueException;
import io.tailrace.contract.route.PartitionKey;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses, formats and range-checks one type of configuration value, such as a duration or size.
 *
 * @param displayName the type's name in messages and on the reference page
 * @param parser throws {@link InvalidValueException} for invalid input, without quoting it
 * @param formatter formats defaults and range limits
 * @param range such as {@code 1 to 1000}; empty if all values are allowed
 */
record ValueType<T extends Comparable<? super T>>(
        Kind kind,
        String displayName,
        Parser<T> parser,
        Function<T, String> formatter,
        String range,
        Predicate<T> validator) {

    static final ValueType<String> TEXT = text(Kind.TEXT, "text");

    /** A text that may also be written as a list. */
    static final ValueType<String> COMMA_SEPARATED = new ValueType<>(Kind.TEXT, "text", text -> text, text -> text);

    /** The addresses of a registry, as a list or separated by commas. */
    static final ValueType<String> ADDRESSES =
            new ValueType<>(Kind.TEXT, "text", ContractsReader::parseUrls, text -> text);

    static final ValueType<Integer> NUMBER =
            new ValueType<>(Kind.NUMBER, "whole number", ValueType::parseNumber, String::valueOf);

    static final ValueType<Long> SIZE = new ValueType<>(Kind.SIZE, "size", ValueType::size, ValueType::size);

    static final ValueType<Duration> DURATION =
            new ValueType<>(Kind.DURATION, "duration", Durations::parse, Durations::format);

    static final ValueType<Boolean> BOOLEAN =
            new ValueType<>(Kind.BOOLEAN, "true or false", ValueType::parseBoolean, String::valueOf);

    static final ValueType<String> PATHS = text(Kind.LIST, "list of paths");

    static final ValueType<String> NAMES = text(Kind.LIST, "list of names");

    static final ValueType<PartitionKey> PARTITION_KEY = new ValueType<>(
            Kind.TEXT,
            "ordering-key, row-id, tenant-id, user-id, correlation-id or header:name",
            ValueType::parsePartitionKey,
            PartitionKey::text);

    private static final Pattern NUMBER_AND_UNIT = Pattern.compile("([0-9]{1,15})\\s*([A-Za-z]*)");

    private static final List<String> SIZE_UNITS = List.of("GiB", "MiB", "KiB");

    ValueType(Kind kind, String displayName, Parser<T> parser, Function<T, String> formatter) {
        this(kind, displayName, parser, formatter, "", _ -> true);
    }

    static ValueType<String> text(Kind kind, String displayName) {
        return new ValueType<>(kind, displayName, text -> text, text -> text);
    }

    /** In free text, {@code auto} could be a host or a password. */
    boolean acceptsAuto() {
        return kind != Kind.TEXT && kind != Kind.LIST;
    }

    ValueType<T> between(T min, T max) {
        Predicate<T> within = value -> value.compareTo(min) >= 0 && value.compareTo(max) <= 0;
        return new ValueType<>(
                kind, displayName, parser, formatter, formatter.apply(min) + " to " + formatter.apply(max), within);
    }

    /** Accepts the constants of an enum, written in lower case with hyphens. */
    static <E extends Enum<E>> ValueType<E> oneOf(Class<E> choices) {
        return choiceOf(List.of(choices.getEnumConstants()));
    }

    /** Accepts only the given constants. */
    static <E extends Enum<E>> ValueType<E> choiceOf(List<E> all) {
        List<String> names = all.stream().map(ValueType::toConfigName).toList();
        return new ValueType<>(
                Kind.CHOICE, String.join(" or ", names), new Choice<>(names, all), ValueType::toConfigName);
    }

    static ValueType<String> oneOf(List<String> names) {
        return new ValueType<>(Kind.CHOICE, String.join(", ", names), new Choice<>(names, names), text -> text);
    }

    /** @param advice says what to do about any other value */
    static ValueType<String> only(String name, String advice) {
        Choice<String> choice = new Choice<>(List.of(name), List.of(name), "must be " + name + "; " + advice);
        return new ValueType<>(Kind.CHOICE, name, choice, text -> text);
    }

    /** Returns the allowed texts; empty unless the type is a fixed choice. */
    List<String> choices() {
        return parser instanceof Choice<T> choice ? choice.names() : List.of();
    }

    private record Choice<V>(List<String> names, List<V> values, String refusal) implements Parser<V> {

        Choice(List<String> names, List<V> values) {
            this(names, values, "must be one of " + names);
        }

        @Override
        public V parse(String text) throws InvalidValueException {
            if (!names.contains(text)) {
                throw new InvalidValueException(refusal);
            }
            return values.get(names.indexOf(text));
        }
    }

    private static String toConfigName(Enum<?> choice) {
        return choice.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static Integer parseNumber(String text) throws InvalidValueException {
        try {
            return Integer.valueOf(text);
        } catch (NumberFormatException _) {
            throw new InvalidValueException("must be a whole number");
        }
    }

    private static Boolean parseBoolean(String text) throws InvalidValueException {
        return switch (text) {
            case "true", "True", "TRUE" -> true;
            case "false", "False", "FALSE" -> false;
            default -> throw new InvalidValueException("must be true or false");
        };
    }

    private static PartitionKey parsePartitionKey(String text) throws InvalidValueException {
        try {
            return PartitionKey.parse(text);
        } catch (IllegalArgumentException e) {
            throw new InvalidValueException(String.valueOf(e.getMessage()));
        }
    }

    private static Long size(String text) throws InvalidValueException {
        Matcher parts = NUMBER_AND_UNIT.matcher(text);
        if (!parts.matches()) {
            throw new InvalidValueException("must be a size: 512 (bytes), 64KiB, 1MiB or 2GiB");
        }
        long amount = Long.parseLong(parts.group(1));
        int shift = switch (parts.group(2)) {
            case "", "B" -> 0;
            case "KiB" -> 10;
            case "MiB" -> 20;
            case "GiB" -> 30;
            default -> throw new InvalidValueException("has a unit that is not KiB, MiB or GiB");
        };
        if (amount > Long.MAX_VALUE >> shift) {
            throw new InvalidValueException("is too large");
        }
        return amount << shift;
    }

    private static String size(Long bytes) {
        for (int i = 0; i < SIZE_UNITS.size(); i++) {
            long unit = 1L << (30 - 10 * i);
            if (bytes >= unit && bytes % unit == 0) {
                return bytes / unit + SIZE_UNITS.get(i);
            }
        }
        return bytes.toString();
    }

    interface Parser<T> {
        T parse(String text) throws InvalidValueException;
    }

    /** Thrown for an invalid configuration value. The message is printed after the key, as in "must be a list". */
    static final class InvalidValueException extends Exception {
        private static final long serialVersionUID = 1L;

        InvalidValueException(String problem) {
            super(problem, null, false, false);
        }

        String problem() {
            return String.valueOf(getMessage());
        }
    }
}
