package io.tailrace.operations;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The rules for the blanks that a paste leaves around what an operator types, in the verbs and in the console. A name
 * cannot have blanks, so it is {@linkplain #trim trimmed}. A key or tenant can. So a search tries both {@linkplain
 * #spellings(String) spellings}, while an action takes it exactly, and {@linkplain #objection objects} if nothing has it.
 */
public final class TypedText {

    /** Blanks that are neither white space nor separators in Java: next line, and the three of zero width. */
    private static final String OTHER_BLANKS = "\u0085\u200B\u2060\uFEFF";

    private TypedText() {}

    /** Removes the outer blanks, which include tabs, line ends, no-break spaces and zero-width spaces. */
    public static String trim(String typed) {
        int start = 0;
        int end = typed.length();
        while (start < end && isBlank(typed.charAt(start))) {
            start++;
        }
        while (start < end && isBlank(typed.charAt(end - 1))) {
            end--;
        }
        return typed.substring(start, end);
    }

    private static boolean isBlank(char character) {
        return Character.isWhitespace(character)
                || Character.isSpaceChar(character)
                || OTHER_BLANKS.indexOf(character) >= 0;
    }

    /** Returns the text as it was typed, and then without its outer blanks if that leaves another text. */
    public static List<String> spellings(String typed) {
        String trimmed = trim(typed);
        return trimmed.equals(typed) || trimmed.isEmpty() ? List.of(typed) : List.of(typed, trimmed);
    }

    /** Returns the spellings of an optional criterion. An absent one has one spelling, which is absent too. */
    public static List<Optional<String>> spellings(Optional<String> typed) {
        return typed.isEmpty()
                ? List.of(typed)
                : spellings(typed.get()).stream().map(Optional::of).toList();
    }

    /**
     * Returns the spelling that the actions of a list must carry: the first one that a listed row has.
     *
     * @param found the keys or tenants of the rows that a search has found for the typed text
     */
    public static String stored(String typed, Stream<String> found) {
        List<String> candidates = spellings(typed);
        return found.filter(candidates::contains)
                .min(Comparator.comparingInt(candidates::indexOf))
                .orElse(typed);
    }

    /** Returns the {@link #spellings(String)} as the parameter of {@code = ANY (?::text[])}. */
    public static String[] spellingsForSql(String typed) {
        return spellings(typed).toArray(String[]::new);
    }

    /**
     * Returns why an action that has found no row is refused, instead of being reported as done. Even a malformed name
     * can be stored, so the caller looks for rows first.
     *
     * @param name trimmed; may be a pattern
     */
    public static Optional<String> objection(Optional<String> name, Optional<String> key, Optional<String> tenant) {
        return Stream.of(
                        name.flatMap(text -> impossibleName(text, RowName::command)),
                        key.flatMap(text -> outerBlanks("key", text)),
                        tenant.flatMap(text -> outerBlanks("tenant", text)))
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** Like {@link #objection}, for an action that selects only by name. */
    public static Optional<String> objectionToName(String name) {
        return impossibleName(name, RowName::command);
    }

    /** Returns why no valid name matches this name or pattern. */
    public static Optional<String> impossibleName(String name, Function<String, RowName.Verdict> parser) {
        return new NamePattern(name)
                .problem(parser)
                .map(cause -> "'%s' matches no valid name, because %s. Give a name, or a pattern such as billing.*"
                        .formatted(SafeText.of(name), SafeText.whole(cause)));
    }

    private static Optional<String> outerBlanks(String noun, String typed) {
        return trim(typed).equals(typed)
                ? Optional.empty()
                : Optional.of(
                        "The %s '%s' begins or ends with a blank, and no row was found for it. Without the blank it is another %1$s."
                                .formatted(noun, SafeText.of(typed)));
    }
}
