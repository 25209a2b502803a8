package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.InvalidValueException;
import java.io.CharConversionException;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Substitutes environment variables and file contents in configuration values.
 *
 * <p>Supports {@code ${NAME}}, {@code ${NAME:-default}} and {@code ${file:/path}}; a doubled dollar sign escapes a
 * placeholder. Substitution is not recursive, so a secret may contain placeholder syntax.
 */
final class PlaceholderResolver {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\$\\{|\\$\\{([^}]*)}?");

    private static final Pattern VARIABLE_NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

    private static final String FILE_PREFIX = "file:";

    private final Surroundings environment;

    PlaceholderResolver(Surroundings environment) {
        this.environment = environment;
    }

    static boolean referencesFile(String text) {
        return text.contains("${" + FILE_PREFIX);
    }

    /** Wraps a resolved value in a secret that can reread the files referenced by {@code text}. */
    Secret secret(String text, String resolved) {
        if (!referencesFile(text)) {
            return Secret.of(resolved);
        }
        return new Secret(resolved, () -> {
            try {
                return Optional.of(resolve(text, false));
            } catch (InvalidValueException beingReplaced) {
                return Optional.empty();
            }
        });
    }

    String resolve(String text) throws InvalidValueException {
        return resolve(text, true);
    }

    private String resolve(String text, boolean acceptsEmptyFile) throws InvalidValueException {
        Matcher matcher = PLACEHOLDER.matcher(text);
        StringBuilder resolved = new StringBuilder();
        int copied = 0;
        while (matcher.find()) {
            resolved.append(text, copied, matcher.start());
            copied = matcher.end();
            String expression = matcher.group(1);
            if (expression == null) {
                resolved.append("${");
            } else if (!matcher.group().endsWith("}")) {
                throw new InvalidValueException("has a '${' without its '}'");
            } else if (expression.startsWith(FILE_PREFIX)) {
                String content = readFile(expression.substring(FILE_PREFIX.length()));
                if (content.isEmpty() && !acceptsEmptyFile) {
                    throw new InvalidValueException("refers to an empty file, which may be in the middle of a rewrite");
                }
                resolved.append(content);
            } else {
                resolved.append(resolveVariable(expression));
            }
        }
        return resolved.append(text, copied, text.length()).toString();
    }

    private String resolveVariable(String expression) throws InvalidValueException {
        int defaultIndex = expression.indexOf(":-");
        String name = defaultIndex < 0 ? expression : expression.substring(0, defaultIndex);
        if (!VARIABLE_NAME.matcher(name).matches()) {
            throw new InvalidValueException(
                    "has a placeholder that is neither ${NAME}, ${NAME:-otherwise} nor ${file:/path}");
        }
        String value = environment.variable(name).orElse("");
        if (!value.isEmpty()) {
            return value;
        }
        if (defaultIndex >= 0) {
            return expression.substring(defaultIndex + 2);
        }
        return environment
                .variable(name)
                .orElseThrow(() -> new InvalidValueException(
                        "names the environment variable %s, which is not set".formatted(name)));
    }

    private String readFile(String path) throws InvalidValueException {
        try {
            // Editors and `echo` append a newline that is not part of the secret.
            return environment.file(path).replaceFirst("\\r?\\n\\z", "");
        } catch (IOException e) {
            throw new InvalidValueException("names the file %s, which cannot be read (%s)"
                    .formatted(
                            path,
                            e instanceof CharConversionException
                                    ? e.getMessage()
                                    : e.getClass().getSimpleName()));
        }
    }
}
