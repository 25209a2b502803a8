package io.tailrace.contract.name;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Selects command or event names by their text, where {@code *} stands for any text: {@code billing.*},
 * {@code send-*}, {@code *}. A text without {@code *} selects only itself. No valid name contains {@code *}, so a name
 * is never mistaken for a pattern.
 */
public record NamePattern(String text) {

    /** Orders patterns so that the one with the most characters besides {@code *} comes first, then the shorter. */
    public static final Comparator<String> MOST_SPECIFIC_FIRST = Comparator.<String>comparingInt(
                    pattern -> -pattern.replace("*", "").length())
            .thenComparingInt(String::length)
            .thenComparing(Comparator.naturalOrder());

    /** Returns the most specific of the texts that has a {@code *} and matches the name. */
    public static Optional<String> bestWildcard(Collection<String> texts, String name) {
        if (texts.isEmpty()) {
            return Optional.empty();
        }
        return texts.stream()
                .filter(text -> text.indexOf('*') >= 0 && new NamePattern(text).matches(name))
                .min(MOST_SPECIFIC_FIRST);
    }

    /** Returns the name itself if it is among the texts, else {@link #bestWildcard}. */
    public static Optional<String> best(Collection<String> texts, String name) {
        return texts.contains(name) ? Optional.of(name) : bestWildcard(texts, name);
    }

    /** Returns an SQL condition that equals {@link #matches}, for two SQL expressions of type text. */
    public static String sqlMatches(String pattern, String name) {
        return name + " LIKE replace(replace(replace(replace(" + pattern
                + ", '!', '!!'), '%', '!%'), '_', '!_'), '*', '%') ESCAPE '!'";
    }

    /** Matches the literal parts between the wildcards from left to right. */
    public boolean matches(String name) {
        String[] parts = text.split("\\*", -1);
        if (parts.length == 1) {
            return name.equals(text);
        }
        int from = parts[0].length();
        for (int i = 1; i < parts.length - 1; i++) {
            int found = name.indexOf(parts[i], from);
            if (found < 0) {
                return false;
            }
            from = found + parts[i].length();
        }
        String last = parts[parts.length - 1];
        return name.startsWith(parts[0]) && name.endsWith(last) && from + last.length() <= name.length();
    }

    /** Returns why no valid name matches. A wildcard is tried as part of a segment, and across a dot. */
    public Optional<String> problem(Function<String, RowName.Verdict> parser) {
        return Stream.of("a", "a.a")
                        .anyMatch(any ->
                                parser.apply(text.replace("*", any)).name().isPresent())
                ? Optional.empty()
                : parser.apply(text.replace("*", "a")).match(_ -> Optional.empty(), Optional::of);
    }

    /** Whether some text matches both. With a wildcard in each, only their beginnings and ends can contradict. */
    public boolean overlaps(NamePattern other) {
        if (!text.contains("*") || !other.text.contains("*")) {
            return matches(other.text) || other.matches(text);
        }
        return (head().startsWith(other.head()) || other.head().startsWith(head()))
                && (tail().endsWith(other.tail()) || other.tail().endsWith(tail()));
    }

    /** Whether two patterns overlap, and only the alphabet would decide between them. */
    public boolean tiesWith(NamePattern other) {
        return text.contains("*")
                && text.length() == other.text.length()
                && text.replace("*", "").length() == other.text.replace("*", "").length()
                && overlaps(other);
    }

    private String head() {
        return text.substring(0, text.indexOf('*'));
    }

    private String tail() {
        return text.substring(text.lastIndexOf('*') + 1);
    }

    /** Returns the pattern for SQL's LIKE with its default escape character. */
    public String like() {
        return text.replace("\\", "\\\\")
                .replace("_", "\\_")
                .replace("%", "\\%")
                .replace('*', '%');
    }
}
