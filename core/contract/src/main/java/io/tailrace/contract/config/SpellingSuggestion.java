package io.tailrace.contract.config;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the known name closest to a misspelled one, for "did you mean" hints. */
public final class SpellingSuggestion {

    private static final Pattern LIST_INDEX = Pattern.compile("\\[\\d+]");

    private SpellingSuggestion() {}

    /**
     * Returns the closest known key or section path, or empty if none is close enough.
     *
     * @param known paths with {@code []} for list elements; the suggestion gets the index of the unknown path
     */
    public static Optional<String> of(String unknown, List<String> known) {
        Matcher element = LIST_INDEX.matcher(unknown);
        String index = element.find() ? element.group() : "[]";
        String normalized = toKebabCase(element.replaceAll("[]"));
        // Try in order: a typo, the right key in the wrong section, a loosely similar key, a key with "name" added.
        return nearest(normalized, known, _ -> 2)
                .or(() -> known.stream()
                        .filter(path -> lastSegment(path).equals(lastSegment(normalized)))
                        .findFirst())
                .or(() -> nearest(normalized, known, path -> lastSegment(path).length() / 3))
                .or(() -> known.stream()
                        .filter(path -> normalized.matches(Pattern.quote(path) + "-?name"))
                        .findFirst())
                .map(path -> path.replace("[]", index));
    }

    /** Returns the known name that differs only by a typo, by case or by its separators. */
    static Optional<String> ofName(String unknown, List<String> known) {
        return known.stream()
                .filter(name -> distance(toKebabCase(unknown), toKebabCase(name)) <= Math.min(2, name.length() / 4))
                .findFirst();
    }

    /** Whether the texts are equal but for at most one added, missing or wrong character, or one swapped pair. */
    public static boolean isOneSlipFrom(String text, String word) {
        // The text may be huge and come from another service, and a distance costs the product of both lengths.
        return Math.abs(text.length() - word.length()) <= 1 && distance(text, word) <= 1;
    }

    private static Optional<String> nearest(String normalized, List<String> known, ToIntFunction<String> maxDistance) {
        return known.stream()
                .filter(path -> distance(normalized, path) <= maxDistance.applyAsInt(path))
                .min(Comparator.comparingInt(path -> distance(normalized, path)));
    }

    /** Converts {@code pollInterval} and {@code poll_interval} to {@code poll-interval}. */
    private static String toKebabCase(String path) {
        return path.replaceAll("([a-z0-9])([A-Z])", "$1-$2").replace('_', '-').toLowerCase(Locale.ROOT);
    }

    private static String lastSegment(String path) {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    /** Returns the Levenshtein distance, counting a swap of adjacent characters as one edit. */
    static int distance(String a, String b) {
        int[][] edits = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    edits[i][j] = i + j;
                    continue;
                }
                int replaced = edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                int min = Math.min(replaced, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
                boolean swapped =
                        i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1);
                edits[i][j] = swapped ? Math.min(min, edits[i - 2][j - 2] + 1) : min;
            }
        }
        return edits[a.length()][b.length()];
    }
}
