package io.tailrace.runtime.config;

import io.tailrace.contract.config.Problem;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.reader.StreamReader;

/**
 * Converts YAML syntax errors to messages that suggest a fix. The parser's own messages are never shown, because they
 * quote the file and could reveal a secret.
 */
final class YamlAdvice {

    static final String QUOTE = "put the value in single quotes";

    private static final String INVISIBLE = "[\\p{Z}\\p{Cf}&&[^ ]]";

    /**
     * An invisible character in the indentation, after a colon or at the end of a line. Inside a value it may be
     * intended.
     */
    private static final Pattern MISPLACED = Pattern.compile("(?:^[ -]*|:)%1$s|%1$s$".formatted(INVISIBLE));

    private static final Pattern TYPOGRAPHIC = Pattern.compile("[“”„‘’‚«»].*[“”‘’«»\"']");

    /** Advice by substring of the parser's message. The first match wins. */
    private static final List<Map.Entry<String, String>> BY_MESSAGE = List.of(
            Map.entry("undefined alias", "* refers to an anchor that no &name above defines; define it, or " + QUOTE),
            Map.entry("'`'", "has a backtick; delete the Markdown around the text, or " + QUOTE),
            Map.entry("(TAB)", "has a tab; use spaces"),
            Map.entry("escape", "a backslash in double quotes begins an escape; " + QUOTE),
            Map.entry("quoted scalar", "has no closing quote; add it"),
            Map.entry("simple key", "is not a setting with a value; write name: value, with a space after the colon"),
            Map.entry(
                    "mapping values",
                    "has an unexpected colon; check the indentation and that the line above has a space after the colon, or "
                            + QUOTE),
            Map.entry(
                    "flow",
                    "[…] or {…} is not closed, or a value in it has brackets, as ${NAME} has; close it, or " + QUOTE),
            Map.entry("while scanning", "has a character that YAML reserves; " + QUOTE));

    private YamlAdvice() {}

    static Problem of(MarkedYAMLException error, String text) {
        String message = error.getContext() + " " + error.getProblem();
        // The scanner notices an unfinished token lines later; the parser's context is the whole section.
        Mark mark = message.startsWith("while scanning") && error.getContextMark() != null
                ? error.getContextMark()
                : error.getProblemMark();
        int line = mark == null ? 1 : mark.getLine() + 1;
        List<String> lines = text.lines().toList();
        for (int lineNumber = Math.max(1, line - 1); lineNumber <= Math.min(line, lines.size()); lineNumber++) {
            Optional<String> pasted = checkPastedCharacters(lines.get(lineNumber - 1));
            if (pasted.isPresent()) {
                return new Problem("", OptionalInt.of(lineNumber), pasted.get());
            }
        }
        String advice = BY_MESSAGE.stream()
                .filter(entry -> message.contains(entry.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse("does not continue the lines above; indent the settings of one section equally, or " + QUOTE);
        return new Problem("", OptionalInt.of(line), advice);
    }

    /** Diagnoses a parser error that has no position. */
    static Problem diagnoseText(String text) {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            OptionalInt control = lines.get(i)
                    .codePoints()
                    .filter(each -> !StreamReader.isPrintable(each))
                    .findFirst();
            if (control.isPresent()) {
                return new Problem(
                        "",
                        OptionalInt.of(i + 1),
                        "has the control character U+%04X; delete it".formatted(control.getAsInt()));
            }
        }
        return new Problem("", OptionalInt.empty(), "is too large or nested too deeply for a configuration");
    }

    /** Detects invisible characters and typographic quotes that were pasted into a key or an unquoted value. */
    static Optional<String> checkPastedCharacters(String text) {
        Matcher invisible = MISPLACED.matcher(text);
        if (invisible.find()) {
            int character = text.codePointBefore(invisible.end());
            return Optional.of("has the invisible character U+%04X (%s); type this line again with ordinary spaces"
                    .formatted(character, Character.getName(character)));
        }
        return TYPOGRAPHIC.matcher(text).matches()
                ? Optional.of("has typographic quotes; use straight ones (' or \")")
                : Optional.empty();
    }
}
