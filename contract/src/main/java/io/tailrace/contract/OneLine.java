package io.tailrace.contract;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Removes control characters from untrusted text before it is logged or printed. The result cannot forge a log line,
 * move the cursor or reverse the text direction.
 */
public final class OneLine {

    /** {@code \p{Cntrl}} covers only ASCII. The zero-width joiner and non-joiner are kept for words and emoji. */
    private static final String CONTROLS = "\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\u200C\u200D]";

    private static final Pattern CONTROL = Pattern.compile("[" + CONTROLS + "]");

    private static final Pattern RUN_OF_CONTROLS = Pattern.compile("[" + CONTROLS + "]+");

    private static final Pattern WITHIN_LINES = Pattern.compile("[" + CONTROLS + "&&[^\n\t]]");

    private static final int LONGEST = 100;

    private OneLine() {}

    /** Sanitizes and truncates an id, key or name; returns an empty string for null. */
    public static String of(@Nullable String text) {
        if (text == null) {
            return "";
        }
        String head = text.length() > LONGEST ? text.substring(0, LONGEST) + "…" : text;
        return CONTROL.matcher(head).replaceAll("?");
    }

    /** Sanitizes a message into a single line, without truncating it. */
    public static String whole(String text) {
        return RUN_OF_CONTROLS.matcher(text).replaceAll(" ");
    }

    /** Sanitizes a stack trace or document, keeping line feeds and tabs. */
    public static String lines(String text) {
        return WITHIN_LINES.matcher(text).replaceAll(" ");
    }
}
