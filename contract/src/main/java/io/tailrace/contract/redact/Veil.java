package io.tailrace.contract.redact;

import io.tailrace.contract.retry.ErrorTrail;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Masks one row's secret values in error messages, which often quote their input. Both the decoded and the literal JSON
 * form of a value are masked. Immutable.
 */
public final class Veil {

    public static final String HIDDEN = "[redacted]";

    /** Hides nothing: the row has no secrets. */
    public static final Veil NONE = new Veil(List.of(), false);

    /** Masks the entire text, for a row whose secrets cannot be identified. */
    static final Veil WHOLE = new Veil(List.of(), true);

    /** Shorter values often occur inside words and numbers, so they are masked only as whole words. */
    private static final int SHORT = 4;

    /** With more secret values, the entire text is masked instead of searched. */
    static final int MOST_VALUES = 1_000;

    /** In characters; far more than is stored of any message. */
    private static final int MOST_SEARCHED = 256 * 1024;

    private final List<String> values;
    private final boolean isWhole;

    private Veil(List<String> values, boolean isWhole) {
        this.values = values;
        this.isWhole = isWhole;
    }

    static Veil of(Collection<String> secrets) {
        // Check before dropping blank values: collection stops above this limit, so secrets may be missing.
        if (secrets.size() > MOST_VALUES) {
            return WHOLE;
        }
        // Longest first: masking a shorter value inside a longer one would expose the rest of the longer one.
        List<String> values = secrets.stream()
                .filter(value -> !value.isBlank())
                .distinct()
                .sorted(Comparator.comparing(String::length).reversed())
                .toList();
        return values.isEmpty() ? NONE : new Veil(values, false);
    }

    /** Masks the secrets in a text. Call this before truncating the text, because a partial secret is not recognized. */
    public String over(String text) {
        if (isWhole) {
            return text.isEmpty() ? text : HIDDEN;
        }
        String hidden = searched(text);
        for (String value : values) {
            hidden = value.length() < SHORT ? withoutWord(hidden, value) : hidden.replace(value, HIDDEN);
        }
        return hidden;
    }

    /** Truncates a very long text to bound the search. Only the start of a message is stored anyway. */
    private String searched(String text) {
        if (values.isEmpty() || text.length() <= MOST_SEARCHED) {
            return text;
        }
        // The first part of a secret that spans the cut would not be recognized.
        return values.stream().anyMatch(value -> spansCut(text, value)) ? HIDDEN : text.substring(0, MOST_SEARCHED);
    }

    private static boolean spansCut(String text, String value) {
        int reach = value.length() - 1;
        return text.substring(Math.max(0, MOST_SEARCHED - reach), Math.min(text.length(), MOST_SEARCHED + reach))
                .contains(value);
    }

    /** Returns the masked details of an exception and its causes. */
    public ErrorTrail trailOf(Throwable error) {
        return ErrorTrail.of(error, this::over);
    }

    /** Returns the masked details of an expected failure, without a stack trace. */
    public ErrorTrail trailOf(String errorClass, String message) {
        return ErrorTrail.of(errorClass, over(message));
    }

    private static String withoutWord(String text, String word) {
        StringBuilder out = new StringBuilder(text.length());
        int from = 0;
        for (int found = text.indexOf(word); found >= 0; found = text.indexOf(word, found + 1)) {
            int end = found + word.length();
            boolean isAlone = (found == 0 || !Character.isLetterOrDigit(text.charAt(found - 1)))
                    && (end == text.length() || !Character.isLetterOrDigit(text.charAt(end)));
            if (isAlone && found >= from) {
                out.append(text, from, found).append(HIDDEN);
                from = end;
            }
        }
        return out.append(text, from, text.length()).toString();
    }
}
