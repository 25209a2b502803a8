package io.tailrace.spring.settings;

import io.tailrace.contract.config.KeyDefinition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.Environment;
import org.springframework.core.io.Resource;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Translates a value from Spring's spelling to that of the configuration file. Stateless. */
final class PropertyValues {
    private static final String FILE = "${file:";
    private static final String HIDDEN_FILE = "\0{file:";
    private static final Pattern PLAIN_SCALAR = Pattern.compile("[\\w.:+-]+");

    private PropertyValues() {}

    /** Undoes the conversions of Boot's YAML parser, which reads the password 0123 as 83 and the tenant no as false. */
    static String asWritten(KeyDefinition key, Object value, @Nullable Origin origin) {
        if (value instanceof Collection<?> elements) {
            return StringUtils.collectionToCommaDelimitedString(elements);
        }
        boolean isConverted = value instanceof Number || value instanceof Boolean;
        boolean isText = key.kind() == KeyDefinition.Kind.TEXT || key.kind() == KeyDefinition.Kind.LIST;
        return isConverted && isText && origin instanceof TextResourceOrigin place
                ? scalarAt(place).orElse(value.toString())
                : value.toString();
    }

    private static Optional<String> scalarAt(TextResourceOrigin origin) {
        Resource file = origin.getResource();
        TextResourceOrigin.Location at = origin.getLocation();
        if (file == null || at == null) {
            return Optional.empty();
        }
        try {
            return file.getContentAsString(StandardCharsets.UTF_8)
                    .lines()
                    .skip(at.getLine())
                    .findFirst()
                    .map(line -> PLAIN_SCALAR.matcher(line.substring(line.offsetByCodePoints(0, at.getColumn()))))
                    .filter(Matcher::lookingAt)
                    .map(MatchResult::group);
        } catch (IOException | IndexOutOfBoundsException changed) {
            return Optional.empty();
        }
    }

    /**
     * Resolves Spring's placeholders, and escapes the result so that Tailrace resolves only {@code ${file:/path}}. Spring
     * would take that path for a default value.
     *
     * @throws IllegalArgumentException if a placeholder has no value; the message may contain a secret
     */
    static String resolve(String text, Environment environment) {
        return environment
                .resolveRequiredPlaceholders(text.replace(FILE, HIDDEN_FILE))
                .replace("${", "$${")
                .replace(HIDDEN_FILE, FILE);
    }

    /** Leaves a value that is not in Spring's spelling to the configuration's own parser. */
    static String translate(KeyDefinition key, String text) {
        String word = text.strip();
        try {
            return switch (key.kind()) {
                case TEXT, LIST -> text;
                case NUMBER -> word;
                case BOOLEAN ->
                    word.matches("(?i)true|on|yes|1") ? "true" : word.matches("(?i)false|off|no|0") ? "false" : word;
                // Spring would read `retention.done: 30` as milliseconds, so a unit stays required.
                case DURATION ->
                    word.matches(".*[A-Za-z]|0")
                            ? DurationStyle.detectAndParse(word).toMillis() + "ms"
                            : word;
                case SIZE -> Long.toString(DataSize.parse(word).toBytes());
                case CHOICE ->
                    key.choices().stream()
                            .filter(choice -> PropertyNames.uniform(choice).equals(PropertyNames.uniform(word)))
                            .findFirst()
                            .orElse(word);
            };
        } catch (IllegalArgumentException | ArithmeticException otherSpelling) {
            return word;
        }
    }
}
