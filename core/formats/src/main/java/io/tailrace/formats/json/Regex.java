package io.tailrace.formats.json;

import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A pattern of JSON Schema. RE2/J matches it in linear time if it can. {@link Backtracker} takes the others,
 * such as those that look ahead. Both pay from the {@link Budget}. Thread-safe.
 */
final class Regex {

    private final RegexProgram backtracking;
    private final com.google.re2j.@Nullable Pattern linear;

    private Regex(RegexProgram backtracking, com.google.re2j.@Nullable Pattern linear) {
        this.backtracking = backtracking;
        this.linear = linear;
    }

    /** @throws IllegalArgumentException with the cause in one line */
    static Regex compile(String pattern) {
        RegexTranslator translated = RegexTranslator.translate(pattern);
        checkSyntax(translated);
        return new Regex(
                new RegexProgram(translated.text()),
                translated.suitsRe2() ? com.google.re2j.Pattern.compile(translated.text()) : null);
    }

    /** Whether a text is a pattern, without the extensions that a schema may use. */
    static boolean isEcma(String pattern) {
        try {
            RegexTranslator translated = RegexTranslator.translate(pattern);
            Budget.current().spend(translated.text().length());
            checkSyntax(translated);
            return !translated.hasExtensions();
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    boolean matches(String value) {
        Budget budget = Budget.current();
        if (linear != null && budget.affordsLinearMatch((value.length() + 1L) * linear.programSize())) {
            return linear.matcher(value).find();
        }
        return new Backtracker(backtracking, value, budget).find();
    }

    private static void checkSyntax(RegexTranslator translated) {
        try {
            Pattern.compile(translated.text());
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(e.getDescription(), e);
        }
    }
}
