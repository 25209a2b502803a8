package io.tailrace.cli.output;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Measures, cuts and wraps a line by the columns that it takes on a terminal. East Asian characters and emoji take two
 * columns, and combining marks none.
 */
public final class TextWidth {

    private static final String ELLIPSIS = "…";

    /** What a reader sees as one character, such as a letter with its accents. */
    private static final Pattern GRAPHEME = Pattern.compile("\\X");

    private static final Pattern INVISIBLE = Pattern.compile("[\\p{Mn}\\p{Me}\\p{Cf}]");

    /** Java lacks Unicode's East Asian width. FE0F turns a symbol into an emoji. */
    private static final Pattern WIDE = Pattern.compile("[\\u1100-\\u115F\\u2E80-\\uA4CF\\uA960-\\uA97F\\uAC00-\\uD7A3"
            + "\\uF900-\\uFAFF\\uFE0F-\\uFE19\\uFE30-\\uFE6F\\uFF01-\\uFF60\\uFFE0-\\uFFE6"
            + "\\x{1F18E}-\\x{1FAFF}\\x{20000}-\\x{3FFFD}"
            + "\\p{IsEmoji_Presentation}]");

    /** A suggested command counts as one word, because a shell would run its first half without the later options. */
    private static final Pattern SPACED_WORD =
            Pattern.compile("(?<! ) *+(?:`[^`]*`[^ ]*|[^ ]*\\btailrace [a-z-].*|[^ ]+)");

    private TextWidth() {}

    public static int of(String text) {
        return text.chars().allMatch(character -> character < 0x80)
                ? text.length()
                : graphemes(text).stream().mapToInt(TextWidth::ofGrapheme).sum();
    }

    public static String pad(String text, int width) {
        return text + " ".repeat(Math.max(0, width - of(text)));
    }

    /** Replaces the end of a text that is too wide with an ellipsis. */
    public static String cut(String text, int width) {
        return of(text) <= width ? text : String.join("", first(graphemes(text), width - 1)) + ELLIPSIS;
    }

    /** Like {@link #cut}, but keeps both ends, because keys and names often differ only at the end. */
    public static String cutMiddle(String text, int width) {
        if (of(text) <= width) {
            return text;
        }
        List<String> graphemes = new ArrayList<>(graphemes(text));
        String start = String.join("", first(graphemes, (width - 1) / 2));
        Collections.reverse(graphemes);
        List<String> end = first(graphemes, width - 1 - of(start));
        Collections.reverse(end);
        return start + ELLIPSIS + String.join("", end);
    }

    /** Breaks a line at spaces. A longer word stays whole, so that an id or a path can be copied. */
    public static List<String> wrap(String text, int width) {
        List<String> lines = new ArrayList<>();
        StringBuilder line = new StringBuilder();
        int used = 0;
        for (String spacedWord :
                SPACED_WORD.matcher(text).results().map(MatchResult::group).toList()) {
            boolean breaks = used > 0 && used + of(spacedWord) > width;
            if (breaks) {
                lines.add(line.toString());
                line.setLength(0);
                used = 0;
            }
            String word = breaks ? spacedWord.stripLeading() : spacedWord;
            line.append(word);
            used += of(word);
        }
        lines.add(line.toString());
        return lines;
    }

    private static List<String> first(List<String> graphemes, int width) {
        int count = 0;
        int left = width;
        while (count < graphemes.size() && ofGrapheme(graphemes.get(count)) <= left) {
            left -= ofGrapheme(graphemes.get(count));
            count++;
        }
        return graphemes.subList(0, count);
    }

    private static List<String> graphemes(String text) {
        return GRAPHEME.matcher(text).results().map(MatchResult::group).toList();
    }

    private static int ofGrapheme(String grapheme) {
        return WIDE.matcher(grapheme).find()
                ? 2
                : (int) INVISIBLE.matcher(grapheme).replaceAll("").codePoints().count();
    }
}
