package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Substitutes the configured names for the placeholders in the schema's SQL files. {@code ${name}} becomes a quoted
 * identifier, and {@code ${name_text}} a string literal. Immutable.
 */
final class SqlTemplate {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([a-z_]+)}");

    /** The dollar quotes around function bodies and scripts. A name that contains one would end the body. */
    private static final List<String> BODY_QUOTES = List.of("$sql$", "$tailrace_file$", "$tailrace_script$");

    private final Map<String, String> values;

    private SqlTemplate(Map<String, String> values) {
        this.values = Map.copyOf(values);
    }

    static SqlTemplate of(TableNames tables) {
        return new SqlTemplate(Map.of())
                .with("schema", identifier(tables.schema()))
                .with("schema_text", literal(tables.schema()))
                .with("outbox", identifier(tables.schema()) + "." + identifier(tables.outbox()))
                .with("command", identifier(tables.schema()) + "." + identifier(tables.internalCommand()))
                .with("outbox_text", literal(tables.qualified(tables.outbox())))
                .with("command_text", literal(tables.qualified(tables.internalCommand())))
                .with("outbox_name_text", literal(tables.outbox()))
                .with("command_name_text", literal(tables.internalCommand()))
                .with("delivery_text", literal(tables.qualified("delivery")))
                .with("source_text", literal(tables.qualified(TableNames.SOURCE)))
                .with("outbox_columns", String.join(", ", CapturedColumns.OUTBOX))
                .with("command_columns", String.join(", ", CapturedColumns.COMMAND));
    }

    SqlTemplate with(Ownership ownership) {
        return with("publication", identifier(ownership.publication()))
                .with("publication_text", literal(ownership.publication()))
                .with("slot_text", literal(ownership.slot()))
                .with("namespace_text", literal(ownership.namespace()));
    }

    SqlTemplate withRole(String role) {
        return withName("role", role);
    }

    SqlTemplate withName(String placeholder, String name) {
        return with(placeholder, identifier(name)).with(placeholder + "_text", literal(name));
    }

    SqlTemplate with(String name, String sql) {
        Map<String, String> updated = new HashMap<>(values);
        updated.put(name, sql);
        return new SqlTemplate(updated);
    }

    /** @throws IllegalStateException if a placeholder has no value */
    String fill(String text) {
        return PLACEHOLDER.matcher(text).replaceAll(match -> {
            String value = values.get(match.group(1));
            if (value == null) {
                throw new IllegalStateException("the SQL placeholder ${" + match.group(1) + "} has no value");
            }
            return Matcher.quoteReplacement(value);
        });
    }

    String fillResource(String file) {
        return fill(readResource(file));
    }

    static String readResource(String file) {
        try (InputStream in = SqlTemplate.class.getResourceAsStream(file)) {
            if (in == null) {
                throw new IllegalStateException(
                        "resource " + file + " was not found in the package of " + SqlTemplate.class.getName());
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read resource " + file, e);
        }
    }

    static String literal(String text) {
        // An E'' literal does not depend on standard_conforming_strings.
        String doubled = text.replace("'", "''");
        return doubled.indexOf('\\') < 0 ? "'" + doubled + "'" : "E'" + doubled.replace("\\", "\\\\") + "'";
    }

    private static String identifier(String name) {
        if (BODY_QUOTES.stream().anyMatch(name::contains)) {
            throw new IllegalArgumentException("the name '" + name + "' may not contain "
                    + BODY_QUOTES.stream().collect(Collectors.joining(" or ")));
        }
        return TableNames.quoted(name);
    }
}
