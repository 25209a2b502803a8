package io.tailrace.contract.redact;

import io.tailrace.contract.retry.ErrorDetails;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Masks one row's secret values in error messages, which often quote their input. Both the decoded and the literal JSON
 * form of a value are masked. Immutable.
 *
 * <p>A database quotes values in forms that cannot be recognized: shortened, escaped or in hexadecimal. So for a row with
 * secrets, the parts of a database's error that quote values are removed whole. Tailrace's own connections never ask for
 * these parts, but an application's connections do.
 */
public final class SecretMask {

    public static final String REDACTED = "[redacted]";

    /** Hides nothing: the row has no secrets. */
    public static final SecretMask NONE = new SecretMask(List.of(), false, false);

    /** Masks the entire text, for a row whose secrets cannot be identified. */
    static final SecretMask ALL = new SecretMask(List.of(), true, true);

    /** Shorter values often occur inside words and numbers, so they are masked only as whole words. */
    private static final int MIN_SUBSTRING_LENGTH = 4;

    /** With more secret values, the entire text is masked instead of searched. */
    static final int MAX_VALUES = 1_000;

    /** In characters; far more than is stored of any message. */
    private static final int MAX_SEARCH_LENGTH = 256 * 1024;

    /** A library may quote only the start of a long value. From this length on, such a start is recognized. */
    private static final int MIN_START_LENGTH = 16;

    /** PostgreSQL's JDBC driver writes the failed statement of a batch with its parameters, in the JVM's language. */
    private static final Pattern BATCH_STATEMENT = Pattern.compile(
            "((?:Batch entry|バッチ|Пакетный запрос|배치 항목) \\S+ ).*?(?= (?:was aborted|はアボートしました|прерван|이\\(가\\) 중단되었습니다): |\\z)",
            Pattern.DOTALL);

    /** The start of what follows a database's message, and quotes values. */
    private static final Pattern QUOTED_VALUES = Pattern.compile(String.join(
            "|",
            // The JDBC driver indents the labels of a server's fields, and translates them. JSON escapes the line
            // break.
            "(\\n|\\\\n) {2}[^\\s\"][^\\n\":]{0,30}(: |\\uFF1A)",
            // Other drivers, such as that of a webhook's server, label them as libpq does, or not at all.
            "(DETAIL|CONTEXT): |Failing row contains ",
            // JDBI appends the statement's arguments.
            " \\[statement:\""));

    private final List<String> values;
    private final boolean masksAll;
    private final boolean rowHasSecrets;

    private SecretMask(List<String> values, boolean masksAll, boolean rowHasSecrets) {
        this.values = values;
        this.masksAll = masksAll;
        this.rowHasSecrets = rowHasSecrets;
    }

    static SecretMask of(Collection<String> secrets) {
        return of(secrets, true);
    }

    private static SecretMask of(Collection<String> secrets, boolean rowHasSecrets) {
        // Check before dropping blank values: collection stops above this limit, so secrets may be missing.
        if (secrets.size() > MAX_VALUES) {
            return ALL;
        }
        // Longest first: masking a shorter value inside a longer one would expose the rest of the longer one.
        List<String> values = secrets.stream()
                .filter(value -> !value.isBlank())
                .distinct()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList();
        return values.isEmpty() ? NONE : new SecretMask(values, false, rowHasSecrets);
    }

    /** Whether there is nothing to hide. */
    public boolean isEmpty() {
        return values.isEmpty() && !masksAll;
    }

    /** Returns a mask that also hides values which are not the row's, such as a webhook's password. */
    public SecretMask and(Collection<String> secrets) {
        return masksAll
                ? this
                : of(Stream.concat(values.stream(), secrets.stream()).toList(), rowHasSecrets);
    }

    /** Returns a mask that also hides what a function makes of each value. */
    public SecretMask andRewritten(UnaryOperator<String> rewrite) {
        return and(values.stream()
                .map(rewrite)
                .filter(value -> !values.contains(value))
                .toList());
    }

    /** Returns the positions of all characters that belong to a secret. The text must be short. */
    public BitSet find(String text) {
        BitSet secret = new BitSet();
        secret.set(0, text.length(), masksAll);
        for (String value : values) {
            for (int found = text.indexOf(value); found >= 0; found = text.indexOf(value, found + 1)) {
                int end = found + value.length();
                if (value.length() >= MIN_SUBSTRING_LENGTH || isWholeWord(text, found, end)) {
                    secret.set(found, end);
                }
            }
        }
        return secret;
    }

    /** Masks the secrets in a text. Call this before truncating the text, because a partial secret is not recognized. */
    public String apply(String text) {
        if (masksAll) {
            return text.isEmpty() ? text : REDACTED;
        }
        String masked = truncate(text);
        for (String value : values) {
            masked = value.length() < MIN_SUBSTRING_LENGTH ? maskWord(masked, value) : masked.replace(value, REDACTED);
        }
        // Last, because a secret that is cut in two would not be recognized.
        return rowHasSecrets ? withoutQuotedValues(withoutStarts(masked)) : masked;
    }

    /** Masks the values that a library has shortened, or has written as an SQL literal. */
    private String withoutStarts(String text) {
        String masked = text;
        for (String value : values) {
            if (value.length() > MIN_START_LENGTH) {
                masked = maskStarts(masked, value);
            }
            if (value.length() >= MIN_SUBSTRING_LENGTH && value.contains("'")) {
                masked = maskStarts(masked, value.replace("'", "''"));
            }
        }
        return masked;
    }

    private static String maskStarts(String text, String value) {
        String start = value.substring(0, Math.min(value.length(), MIN_START_LENGTH));
        if (!text.contains(start)) {
            return text;
        }
        StringBuilder out = new StringBuilder();
        int from = 0;
        for (int found = text.indexOf(start); found >= 0; found = text.indexOf(start, from)) {
            out.append(text, from, found).append(REDACTED);
            from = found;
            while (from < text.length()
                    && from - found < value.length()
                    && text.charAt(from) == value.charAt(from - found)) {
                from++;
            }
        }
        return out.append(text, from, text.length()).toString();
    }

    private static String withoutQuotedValues(String text) {
        String withoutStatement = BATCH_STATEMENT.matcher(text).replaceAll("$1" + REDACTED);
        Matcher fields = QUOTED_VALUES.matcher(withoutStatement);
        return fields.find()
                ? withoutStatement.substring(0, fields.start()).stripTrailing() + " " + REDACTED
                : withoutStatement;
    }

    /** Truncates a very long text to bound the search. Only the start of a message is stored anyway. */
    private String truncate(String text) {
        if (values.isEmpty() || text.length() <= MAX_SEARCH_LENGTH) {
            return text;
        }
        // The first part of a secret that spans the cut would not be recognized.
        return values.stream().anyMatch(value -> spansCut(text, value))
                ? REDACTED
                : text.substring(0, MAX_SEARCH_LENGTH);
    }

    private static boolean spansCut(String text, String value) {
        int reach = value.length() - 1;
        return text.substring(
                        Math.max(0, MAX_SEARCH_LENGTH - reach), Math.min(text.length(), MAX_SEARCH_LENGTH + reach))
                .contains(value);
    }

    /** Returns the masked details of an exception and its causes. */
    public ErrorDetails detailsOf(Throwable error) {
        return ErrorDetails.of(error, this::apply);
    }

    /** Returns the masked details of an expected failure, without a stack trace. */
    public ErrorDetails detailsOf(String errorClass, String message) {
        return ErrorDetails.of(errorClass, apply(message));
    }

    private static String maskWord(String text, String word) {
        StringBuilder out = new StringBuilder(text.length());
        int from = 0;
        for (int found = text.indexOf(word); found >= 0; found = text.indexOf(word, found + 1)) {
            int end = found + word.length();
            if (isWholeWord(text, found, end) && found >= from) {
                out.append(text, from, found).append(REDACTED);
                from = end;
            }
        }
        return out.append(text, from, text.length()).toString();
    }

    private static boolean isWholeWord(String text, int start, int end) {
        return (start == 0 || !Character.isLetterOrDigit(text.charAt(start - 1)))
                && (end == text.length() || !Character.isLetterOrDigit(text.charAt(end)));
    }
}
