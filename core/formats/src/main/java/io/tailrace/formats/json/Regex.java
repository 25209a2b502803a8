package io.tailrace.formats.json;

import com.networknt.schema.regex.RegularExpression;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A pattern of JSON Schema. RE2/J matches it in linear time if it can. The JDK's matcher, which backtracks, takes the
 * others, such as those that look ahead, and pays for each character that it reads from the {@link Budget}. Thread-safe.
 */
final class Regex implements RegularExpression {

    private final Pattern backtracking;
    private final com.google.re2j.@Nullable Pattern linear;

    private Regex(Pattern backtracking, com.google.re2j.@Nullable Pattern linear) {
        this.backtracking = backtracking;
        this.linear = linear;
    }

    /** @throws IllegalArgumentException with the cause in one line */
    static Regex compile(String pattern) {
        RegexTranslator translated = RegexTranslator.translate(pattern);
        return new Regex(
                compileBacktracking(translated),
                translated.suitsRe2() ? com.google.re2j.Pattern.compile(translated.text()) : null);
    }

    /** Whether a text is a pattern, without the extensions that a schema may use. */
    static boolean isEcma(String pattern) {
        try {
            RegexTranslator translated = RegexTranslator.translate(pattern);
            compileBacktracking(translated);
            return !translated.hasExtensions();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    @Override
    public boolean matches(String value) {
        Budget budget = Budget.current();
        if (linear != null && budget.affordsLinearMatch((value.length() + 1L) * linear.programSize())) {
            return linear.matcher(value).find();
        }
        budget.spend(1);
        try {
            return backtracking.matcher(new Metered(value, budget)).find();
        } catch (StackOverflowError e) {
            // The matcher recurses for each repetition of a group with alternatives.
            throw new Budget.ExhaustedException();
        }
    }

    private static Pattern compileBacktracking(RegexTranslator translated) {
        try {
            return Pattern.compile(translated.text());
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(e.getDescription(), e);
        }
    }

    private record Metered(String text, Budget budget) implements CharSequence {

        @Override
        public char charAt(int index) {
            // A whole step, because the matcher may backtrack far between two characters.
            budget.spend(1);
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
