package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.name.TableNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the database settings under the configuration key {@code source} or {@code sources}. */
final class SourceConfigReader {

    private static final String SOURCE_KEY = "source";
    private static final String SOURCES_KEY = "sources";

    private SourceConfigReader() {}

    /** If both keys are present, reads both so that all their problems are reported together. */
    static Value<List<SourceConfig>> read(ConfigSection root) {
        if (!root.has(SOURCES_KEY)) {
            return readSingle(root);
        }
        if (!root.has(SOURCE_KEY)) {
            return readList(root);
        }
        root.report(SOURCES_KEY, "cannot be combined with source; move that source into this list");
        readSingle(root);
        readList(root);
        return Value.missing();
    }

    private static Value<List<SourceConfig>> readSingle(ConfigSection root) {
        Value<SourceConfig> source = readSource(root.section(SOURCE_KEY));
        return root.build(() -> List.of(source.get()));
    }

    private static Value<List<SourceConfig>> readList(ConfigSection root) {
        List<Value<SourceConfig>> sources = new ArrayList<>();
        Map<String, SourceConfig> parsed = new LinkedHashMap<>();
        for (ConfigSection element : root.requiredList(SOURCES_KEY, "lists no source")) {
            Value<SourceConfig> source = readSource(element);
            sources.add(source);
            if (source.orNull() != null) {
                parsed.put(element.path(), source.get());
            }
        }
        Map<String, String> conflicts = SourceConflicts.find(parsed);
        conflicts.forEach(root::report);
        return sources.isEmpty() || !conflicts.isEmpty()
                ? Value.missing()
                : root.build(() -> sources.stream().map(Value::get).toList());
    }

    private static Value<SourceConfig> readSource(ConfigSection section) {
        Value<String> user = section.value(ConfigKeys.SOURCE_USER);
        Map<String, Secret> properties = readProperties(section);
        if (user.orNull() != null && section.mayChange("user")) {
            // Secret stores may rotate the user together with the password.
            properties.put("user", section.secret("user", user.get()));
        }
        boolean isRemote =
                !AddressParser.isLoopback(section.value(ConfigKeys.SOURCE_HOST).orElse("localhost"));
        // A factory of the user's own has its own authorities.
        if (isRemote && !section.has("sslmode") && !properties.containsKey("sslfactory")) {
            properties.putIfAbsent("sslrootcert", Secret.of("system"));
        }
        String defaultMode = isRemote || properties.containsKey("sslrootcert") ? "verify-full" : "prefer";
        ConfigSection tablesSection = section.section("tables");
        Value<TableNames> tables = tablesSection.build(() -> new TableNames(
                tablesSection.get(ConfigKeys.SOURCE_SCHEMA),
                tablesSection.get(ConfigKeys.SOURCE_OUTBOX),
                tablesSection.get(ConfigKeys.SOURCE_INTERNAL_COMMAND)));
        return section.build(() -> new SourceConfig(
                section.get(ConfigKeys.SOURCE_NAME, section.get(ConfigKeys.SOURCE_DATABASE)),
                section.get(ConfigKeys.SOURCE_HOST),
                section.get(ConfigKeys.SOURCE_PORT),
                section.get(ConfigKeys.SOURCE_DATABASE),
                user.get(),
                section.secret("password", section.get(ConfigKeys.SOURCE_PASSWORD)),
                section.derive(
                        ConfigKeys.SOURCE_SSL_MODE,
                        effectiveSslMode(section.get(ConfigKeys.SOURCE_SSL_MODE, defaultMode), properties)),
                tables.get(),
                properties));
    }

    private static Map<String, Secret> readProperties(ConfigSection source) {
        Map<String, Secret> properties = new HashMap<>();
        ConfigSection propertiesSection = source.section("properties");
        Map<String, String> texts = propertiesSection.strings();
        texts.forEach((name, text) -> {
            DriverProperties.validate(name, texts.keySet())
                    .ifPresent(problem -> propertiesSection.report(name, problem));
            properties.put(name, propertiesSection.secret(name, text));
        });
        for (ConfigKey<String> key : ConfigKeys.SOURCE_TLS) {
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
    private static String effectiveSslMode(String mode, Map<String, Secret> properties) {
        Secret rootCertificate = properties.get("sslrootcert");
        if (rootCertificate == null || mode.equals("disable")) {
            return mode;
        }
        if (mode.equals("allow") || mode.equals("prefer")) {
            throw new IllegalArgumentException(
                    "sslrootcert has no effect with sslmode " + mode + ": set sslmode to verify-full or verify-ca");
        }
        boolean system = rootCertificate.reveal().equals("system");
        // Public authorities issue certificates to any party, so the host name must be verified too.
        return system ? "verify-full" : mode.equals("require") ? "verify-ca" : mode;
    }
}
