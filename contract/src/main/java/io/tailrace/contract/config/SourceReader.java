package io.tailrace.contract.config;

import io.tailrace.contract.config.Section.Value;
import io.tailrace.contract.name.TableNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the database settings under the configuration key {@code source} or {@code sources}. */
final class SourceReader {

    private static final String ONE = "source";
    private static final String SEVERAL = "sources";

    private SourceReader() {}

    /** If both keys are present, reads both so that all their problems are reported together. */
    static Value<List<SourceConfig>> read(Section top) {
        if (!top.has(SEVERAL)) {
            return one(top);
        }
        if (!top.has(ONE)) {
            return several(top);
        }
        top.report(SEVERAL, "cannot be combined with source; move that source into this list");
        one(top);
        several(top);
        return Value.missing();
    }

    private static Value<List<SourceConfig>> one(Section top) {
        Value<SourceConfig> source = source(top.section(ONE));
        return top.make(() -> List.of(source.get()));
    }

    private static Value<List<SourceConfig>> several(Section top) {
        List<Value<SourceConfig>> sources = new ArrayList<>();
        Map<String, SourceConfig> readable = new LinkedHashMap<>();
        for (Section element : top.filledList(SEVERAL, "lists no source")) {
            Value<SourceConfig> source = source(element);
            sources.add(source);
            if (source.orNull() != null) {
                readable.put(element.path(), source.get());
            }
        }
        Map<String, String> conflicts = SourceConflicts.of(readable);
        conflicts.forEach(top::report);
        return sources.isEmpty() || !conflicts.isEmpty()
                ? Value.missing()
                : top.make(() -> sources.stream().map(Value::get).toList());
    }

    private static Value<SourceConfig> source(Section section) {
        Value<String> user = section.value(Keys.SOURCE_USER);
        Map<String, Secret> properties = properties(section);
        if (user.orNull() != null && section.namesFile("user")) {
            // Secret stores may rotate the user together with the password.
            properties.put("user", section.secret("user", user.get()));
        }
        Section below = section.section("tables");
        Value<TableNames> tables = below.make(() -> new TableNames(
                below.get(Keys.SOURCE_SCHEMA), below.get(Keys.SOURCE_OUTBOX), below.get(Keys.SOURCE_INTERNAL_COMMAND)));
        return section.make(() -> new SourceConfig(
                section.get(Keys.SOURCE_NAME, section.get(Keys.SOURCE_DATABASE)),
                section.get(Keys.SOURCE_HOST),
                section.get(Keys.SOURCE_PORT),
                section.get(Keys.SOURCE_DATABASE),
                user.get(),
                section.secret("password", section.get(Keys.SOURCE_PASSWORD)),
                sslMode(section.get(Keys.SOURCE_SSL_MODE), properties),
                tables.get(),
                properties));
    }

    private static Map<String, Secret> properties(Section source) {
        Map<String, Secret> properties = new HashMap<>();
        Section further = source.section("properties");
        Map<String, String> texts = further.texts();
        texts.forEach((name, text) -> {
            DriverProperties.problem(name, texts.keySet()).ifPresent(problem -> further.report(name, problem));
            properties.put(name, further.secret(name, text));
        });
        for (Key<String> key : Keys.SOURCE_TLS) {
            String name = key.name();
            String text = source.value(key).orNull();
            if (text != null && text.contains("-----BEGIN")) {
                source.report(name, "must be the path of a file, not its content");
            } else if (text != null && !text.isEmpty()) {
                properties.put(name, source.secret(name, text));
            }
        }
        return properties;
    }

    /**
     * As in libpq, {@code require} with a root certificate verifies the server. The driver would ignore the
     * certificate.
     */
    private static String sslMode(String mode, Map<String, Secret> properties) {
        Secret authority = properties.get("sslrootcert");
        if (authority == null || mode.equals("disable")) {
            return mode;
        }
        if (mode.equals("allow") || mode.equals("prefer")) {
            throw new IllegalArgumentException(
                    "sslrootcert has no effect with sslmode " + mode + ": set sslmode to verify-full or verify-ca");
        }
        boolean system = authority.reveal().equals("system");
        if (system && properties.containsKey("sslkey")) {
            throw new IllegalArgumentException(
                    "sslrootcert: system cannot be combined with sslkey: name the authority's PEM file");
        }
        // Public authorities issue certificates to any party, so the host name must be verified too.
        return system ? "verify-full" : mode.equals("require") ? "verify-ca" : mode;
    }
}
