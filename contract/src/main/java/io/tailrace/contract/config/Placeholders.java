package io.tailrace.contract.config;

import io.tailrace.contract.config.ValueType.Unreadable;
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
final class Placeholders {

    private static final Pattern FORM = Pattern.compile("\\$\\$\\{|\\$\\{([^}]*)}?");

    private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

    private static final String FILE = "file:";

    private final Surroundings surroundings;

    Placeholders(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    static boolean namesFile(String text) {
        return text.contains("${" + FILE);
    }

    /** Wraps a resolved value in a secret that can reread the files referenced by {@code text}. */
    Secret secret(String text, String filled) {
        if (!namesFile(text)) {
            return Secret.of(filled);
        }
        return new Secret(filled, () -> {
            try {
                return Optional.of(fill(text, false));
            } catch (Unreadable beingReplaced) {
                return Optional.empty();
            }
        });
    }

    String fill(String text) throws Unreadable {
        return fill(text, true);
    }

    private String fill(String text, boolean acceptsEmptyFile) throws Unreadable {
        Matcher found = FORM.matcher(text);
        StringBuilder filled = new StringBuilder();
        int end = 0;
        while (found.find()) {
            filled.append(text, end, found.start());
            end = found.end();
            String inner = found.group(1);
            if (inner == null) {
                filled.append("${");
            } else if (!found.group().endsWith("}")) {
                throw new Unreadable("has a '${' without its '}'");
            } else if (inner.startsWith(FILE)) {
                String content = file(inner.substring(FILE.length()));
                if (content.isEmpty() && !acceptsEmptyFile) {
                    throw new Unreadable("refers to an empty file, which may be in the middle of a rewrite");
                }
                filled.append(content);
            } else {
                filled.append(variable(inner));
            }
        }
        return filled.append(text, end, text.length()).toString();
    }

    private String variable(String inner) throws Unreadable {
        int otherwise = inner.indexOf(":-");
        String name = otherwise < 0 ? inner : inner.substring(0, otherwise);
        if (!NAME.matcher(name).matches()) {
            throw new Unreadable("has a placeholder that is neither ${NAME}, ${NAME:-otherwise} nor ${file:/path}");
        }
        String value = surroundings.variable(name).orElse("");
        if (!value.isEmpty()) {
            return value;
        }
        if (otherwise >= 0) {
            return inner.substring(otherwise + 2);
        }
        return surroundings
                .variable(name)
                .orElseThrow(
                        () -> new Unreadable("names the environment variable %s, which is not set".formatted(name)));
    }

    private String file(String path) throws Unreadable {
        try {
            // Editors and `echo` append a newline that is not part of the secret.
            return surroundings.file(path).replaceFirst("\\r?\\n\\z", "");
        } catch (IOException unreadable) {
            throw new Unreadable("names the file %s, which cannot be read (%s)"
                    .formatted(path, unreadable.getClass().getSimpleName()));
        }
    }
}
