package io.tailrace.connect;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.InvalidConfigException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.errors.ConnectException;

/** Reads and validates a connector's configuration: Tailrace's keys, and those of Connect that the guarantees depend on. */
final class ConnectorSettings {

    private static final String PREFIX = "tailrace.";

    private static final String BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter";

    private static final String INTERCEPTORS = "producer.override.interceptor.classes";

    private final Map<String, String> given = new TreeMap<>();

    ConnectorSettings(Map<String, String> properties) {
        properties.forEach((key, value) -> {
            // The REST interface accepts null values.
            if (value != null) {
                given.put(key, value);
            }
        });
    }

    /** Describes the usual keys to user interfaces. Any other key of Tailrace is accepted too. */
    static ConfigDef definition() {
        return new ConfigDef()
                .define(
                        PREFIX + "namespace",
                        ConfigDef.Type.STRING,
                        null,
                        Importance.HIGH,
                        "Prefix of topics and slots.")
                .define(PREFIX + "source.host", ConfigDef.Type.STRING, null, Importance.HIGH, "Host of the database.")
                .define(
                        PREFIX + "source.database",
                        ConfigDef.Type.STRING,
                        null,
                        Importance.HIGH,
                        "Name of the database.")
                .define(
                        PREFIX + "source.user",
                        ConfigDef.Type.STRING,
                        null,
                        Importance.HIGH,
                        "The engine's database role.")
                .define(
                        PREFIX + "source.password",
                        ConfigDef.Type.PASSWORD,
                        null,
                        Importance.HIGH,
                        "The role's password.")
                .define(
                        PREFIX + "kafka.bootstrap-servers",
                        ConfigDef.Type.STRING,
                        null,
                        Importance.HIGH,
                        "The worker's Kafka cluster.");
    }

    /** Returns one value for each key that is wrong. */
    List<ConfigValue> problems() {
        Map<String, ConfigValue> problems = new TreeMap<>();
        require(problems, "exactly.once.support", "required", "or rows could be written twice");
        require(problems, "transaction.boundary", "connector", "so that rows commit with their position");
        for (String converter : List.of("key.converter", "value.converter", "header.converter")) {
            require(problems, converter, BYTES, "because the router reads the records as they are");
        }
        if (!given.getOrDefault("transforms", "").isBlank()) {
            add(problems, "transforms", "must be empty, because the router reads the records as they are");
        }
        if (!given.getOrDefault("errors.tolerance", "none").strip().equalsIgnoreCase("none")) {
            add(problems, "errors.tolerance", "must be none, or rows could be skipped");
        }
        if (!given.getOrDefault(INTERCEPTORS, "").contains(ProducerObserver.class.getName())) {
            add(
                    problems,
                    INTERCEPTORS,
                    "must include " + ProducerObserver.class.getName() + ", which tells the task its transactional id");
        }
        try {
            if (read(Map.of()).sources().size() > 1) {
                add(problems, PREFIX + "sources", "must name one source; create a connector for each");
            }
        } catch (InvalidConfigException e) {
            e.problems().forEach(problem -> add(problems, PREFIX + problem.key(), problem.message()));
            if (e.problems().isEmpty()) {
                add(problems, PREFIX + "*", String.valueOf(e.getMessage()));
            }
        }
        return List.copyOf(problems.values());
    }

    /**
     * Returns Tailrace's configuration.
     *
     * @param overrides keys without the prefix
     * @throws ConnectException if there are {@linkplain #problems problems}
     */
    TailraceConfig config(Map<String, String> overrides) {
        List<ConfigValue> problems = problems();
        if (!problems.isEmpty()) {
            throw new ConnectException(problems.stream()
                    .flatMap(problem -> problem.errorMessages().stream())
                    .collect(Collectors.joining("; ")));
        }
        return read(overrides);
    }

    private TailraceConfig read(Map<String, String> overrides) {
        Properties properties = new Properties();
        given.forEach((key, value) -> {
            // The engine needs no contracts, and a REST client must not make the worker read a directory.
            if (key.startsWith(PREFIX) && !key.startsWith(PREFIX + "contracts.")) {
                // Only the worker's config providers may resolve placeholders: they limit what a REST client can read.
                properties.setProperty(key.substring(PREFIX.length()), value.replace("${", "$${"));
            }
        });
        // Connectors share a worker, so none takes the default port unasked.
        if (properties.stringPropertyNames().stream().noneMatch(key -> key.startsWith("http."))) {
            properties.setProperty("http.enabled", "false");
        }
        properties.putAll(overrides);
        return ConfigFile.read(properties);
    }

    private void require(Map<String, ConfigValue> problems, String key, String value, String reason) {
        if (!given.getOrDefault(key, "").strip().equalsIgnoreCase(value)) {
            add(problems, key, "must be " + value + ", " + reason);
        }
    }

    /** The message repeats the key, because Connect omits keys when it rejects a connector. */
    private static void add(Map<String, ConfigValue> problems, String key, String message) {
        problems.computeIfAbsent(key, ConfigValue::new).addErrorMessage(key + ": " + message);
    }
}
