package io.tailrace.contract.name;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed event or command name, such as {@code sales.order-placed.v2}. A name consists of dot-separated segments of
 * the form {@code [A-Za-z][A-Za-z0-9_-]*}, has at most 200 characters, and may end in {@code .vN}. It is never
 * interpreted as a class name.
 *
 * @param text the full name as stored in the row
 * @param segments the segments without the version suffix, at least one
 * @param suffixVersion N of a {@code .vN} suffix
 */
public record RowName(String text, List<String> segments, OptionalInt suffixVersion) {

    /** The maximum length in characters. */
    public static final int MAX_LENGTH = 200;

    /** First segments of events whose default topic could be confused with Tailrace's internal topics. */
    public static final Set<String> RESERVED_FIRST_SEGMENTS =
            Set.of("dlq", "retry", "redelivery", "raw", "audit", "tailrace");

    /** A command's name selects no topic, so only Tailrace's own names are reserved. */
    private static final Set<String> RESERVED_FOR_COMMANDS = Set.of("tailrace");

    private static final Pattern SEGMENT = Pattern.compile("[A-Za-z][A-Za-z0-9_-]*");

    private static final Pattern VERSION = Pattern.compile("v([1-9][0-9]{0,9})");

    private static final int MAX_CACHED_NAMES = 4_096;

    /** The client, the router and the executor each ask for a row's name, some of them several times. */
    private static final BoundedCache<String, Verdict> EVENTS = new BoundedCache<>(MAX_CACHED_NAMES);

    private static final BoundedCache<String, Verdict> COMMANDS = new BoundedCache<>(MAX_CACHED_NAMES);

    public RowName {
        segments = List.copyOf(segments);
    }

    /** Parses an event name, which needs at least two segments before any version suffix. */
    public static Verdict event(String text) {
        return parseOnce(text, EVENTS, name -> parse(name, 2, RESERVED_FIRST_SEGMENTS));
    }

    /** Parses a command name, which may have a single segment, and may begin with any but {@code tailrace}. */
    public static Verdict command(String text) {
        return parseOnce(text, COMMANDS, name -> parse(name, 1, RESERVED_FOR_COMMANDS));
    }

    /** Returns the name without its version suffix. */
    public String unversioned() {
        return String.join(".", segments);
    }

    /** Returns the first segment, which selects the topic of the default route. */
    public String context() {
        return segments.getFirst();
    }

    /**
     * Resolves a row's version: the explicit version, else the name's suffix, else 1.
     *
     * @param explicit the row's {@code event_version}; empty if null
     * @return the version; empty if the explicit version differs from the suffix or is below 1
     */
    public OptionalInt version(OptionalInt explicit) {
        if (explicit.isEmpty()) {
            return OptionalInt.of(suffixVersion.orElse(1));
        }
        boolean contradicts = suffixVersion.isPresent() && suffixVersion.getAsInt() != explicit.getAsInt();
        return contradicts || explicit.getAsInt() < 1 ? OptionalInt.empty() : explicit;
    }

    /** A text that is too long is not cached, because it can have any size. */
    private static Verdict parseOnce(
            String text, BoundedCache<String, Verdict> cache, Function<String, Verdict> parser) {
        return text.length() > MAX_LENGTH ? parser.apply(text) : cache.get(text, parser);
    }

    private static Verdict parse(String text, int minSegments, Set<String> reserved) {
        if (text.isEmpty()) {
            return new Invalid("the name is empty");
        }
        if (text.length() > MAX_LENGTH) {
            return new Invalid(
                    "the name has %d characters, at most %d are allowed".formatted(text.length(), MAX_LENGTH));
        }
        List<String> all = List.of(text.split("\\.", -1));
        for (String segment : all) {
            if (!SEGMENT.matcher(segment).matches()) {
                return new Invalid("segment '%s' must begin with a letter and hold only A-Z, a-z, 0-9, '_' and '-'"
                        .formatted(segment));
            }
        }
        OptionalInt suffix = all.size() > 1 ? parseVersion(all.getLast()) : OptionalInt.empty();
        List<String> nameSegments = suffix.isPresent() ? all.subList(0, all.size() - 1) : all;
        if (nameSegments.size() < minSegments) {
            return new Invalid("an event name needs at least two segments, such as 'sales.order-placed'");
        }
        if (reserved.contains(nameSegments.getFirst())) {
            return new Invalid("first segment '%s' is reserved".formatted(nameSegments.getFirst()));
        }
        return new Valid(new RowName(text, nameSegments, suffix));
    }

    /** Returns empty unless the segment is {@code vN} with a positive int; it then counts as an ordinary segment. */
    private static OptionalInt parseVersion(String segment) {
        Matcher version = VERSION.matcher(segment);
        long number = version.matches() ? Long.parseLong(version.group(1)) : 0;
        return number < 1 || number > Integer.MAX_VALUE ? OptionalInt.empty() : OptionalInt.of((int) number);
    }

    /** The result of parsing a name: the name or an error message. */
    public sealed interface Verdict {

        /** Applies {@code valid} to the name, or {@code invalid} to the error message. */
        <T> T match(Function<RowName, T> valid, Function<String, T> invalid);

        /** Returns the name, or empty if it is invalid. */
        default Optional<RowName> name() {
            return match(Optional::of, _ -> Optional.empty());
        }
    }

    private record Valid(RowName value) implements Verdict {
        @Override
        public <T> T match(Function<RowName, T> valid, Function<String, T> invalid) {
            return valid.apply(value);
        }
    }

    private record Invalid(String problem) implements Verdict {
        @Override
        public <T> T match(Function<RowName, T> valid, Function<String, T> invalid) {
            return invalid.apply(problem);
        }
    }
}
