package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import io.tailrace.runtime.config.TextFile;
import io.tailrace.runtime.config.YamlTree;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the options of connectors and Connect workers in a file: JSON, a script that sends JSON, properties, YAML for
 * Strimzi or Compose, or quoted assignments as in ksqlDB and Terraform. Nothing is run, and no placeholder is resolved.
 */
final class ConnectorFile {

    static final String CLASS = "connector.class";

    private static final String JSON_CONVERTER = "org.apache.kafka.connect.json.JsonConverter";

    private static final Pattern YAML_START =
            Pattern.compile("(?m)^(apiVersion|kind|services|spec|config|debezium):(\\s|$)");
    private static final Pattern WANTED_DOCUMENT = Pattern.compile(
            "(?i)connector|converter|KafkaConnect|config.storage.topic|debezium.(source|sink|format)|(?m:^debezium:)");
    private static final Pattern QUOTED_CLASS = Pattern.compile("(['\"])connector\\.class\\1\\s*=");
    private static final Pattern ASSIGNMENT = Pattern.compile(
            "(?:['\"]([\\w.-]+)['\"]|(\\w+))\\s*=\\s*(?:'((?:[^']|'')*+)'|\"((?:[^\"\\\\]|\\\\.)*+)\"|([^\\s,)]+))");
    private static final Pattern ASSIGNMENT_BLOCK = Pattern.compile(
            "(?is)CREATE\\s+\\w+\\s+CONNECTOR\\s+(?:IF\\s+NOT\\s+EXISTS\\s+)?[`\"]?([\\w-]+)[`\"]?\\s+WITH\\s*\\((.*?)\\)\\s*(?:;|\\z)");
    private static final Pattern HCL_BLOCK = Pattern.compile("(?s)=\\s*\\{\\s*\\n(.*?)\\n\\s*}");

    private final String name;
    private final Set<Map<String, String>> connectors = new LinkedHashSet<>();
    private final Set<Map<String, String>> workers = new LinkedHashSet<>();

    ConnectorFile(Path file) throws IOException {
        this.name = file.toString();
        String text = text(file).replaceAll("\r\n?", "\n");
        if (name.matches("(?i).*\\.ya?ml") && !text.stripLeading().startsWith("{")) {
            readYaml(text);
        } else {
            readText(text);
        }
    }

    /**
     * Returns the options of the only outbox connector, or of the one with the given name.
     *
     * @throws StartRefused if there is none, or the choice is not clear
     */
    Map<String, String> connector(@Nullable String wanted) {
        if (connectors.isEmpty()) {
            throw new StartRefused(
                    "%s has no connector.class: pass the file with the connector's options, or save the answer of Connect's GET /connectors/<name>"
                            .formatted(name));
        }
        List<Map<String, String>> named = connectors.stream()
                .filter(options -> wanted == null || wanted.equals(options.get("name")))
                .toList();
        List<Map<String, String>> chosen = prefer(prefer(named, "PostgresConnector"), "EventRouter");
        if (chosen.size() == 1) {
            return chosen.getFirst();
        }
        List<String> names = (chosen.isEmpty() ? connectors : chosen)
                .stream().map(options -> options.getOrDefault("name", "")).toList();
        if (!chosen.isEmpty() && (names.contains("") || Set.copyOf(names).size() < names.size())) {
            throw new StartRefused(
                    "%s has %d connectors that no name tells apart: copy the one that runs to a file of its own"
                            .formatted(name, names.size()));
        }
        throw new StartRefused("%s has the connectors %s: choose one with --name".formatted(name, names));
    }

    /** The worker's options, if the file has exactly one worker. */
    Optional<Map<String, String>> worker() {
        return workers.size() == 1 ? workers.stream().findFirst() : Optional.empty();
    }

    private static List<Map<String, String>> prefer(List<Map<String, String>> all, String className) {
        List<Map<String, String>> matching = all.stream()
                .filter(options -> options.values().stream().anyMatch(value -> value.endsWith(className)))
                .toList();
        return matching.isEmpty() ? all : matching;
    }

    private static String text(Path file) {
        try {
            return TextFile.read(file);
        } catch (IOException e) {
            throw new StartRefused("%s cannot be read: %s".formatted(file, TextFile.describeError(e)));
        }
    }

    private void readText(String text) {
        String code = text.replaceAll("(?m)^[ \\t]*(#|//|--\\s).*$", "");
        if (code.stripLeading().matches("(?s)(\\{|\\[\\s*\\{).*") || JsonInText.hasConnector(code)) {
            JsonInText.read(name, code).forEach(json -> walk(json, null));
        } else if (QUOTED_CLASS.matcher(code).find()) {
            readAssignments(code);
        } else if (YAML_START.matcher(code).find()) {
            readYaml(text);
        } else {
            readProperties(text);
        }
    }

    private void readProperties(String text) {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(text));
        } catch (IOException | IllegalArgumentException e) {
            throw new StartRefused(name + " is not a valid properties file: " + e.getMessage());
        }
        Map<String, String> options = flatten(properties);
        if (options.entrySet().stream()
                .anyMatch(option ->
                        option.getKey().endsWith(CLASS) && option.getValue().matches("[\"'].*"))) {
            throw new StartRefused(
                    name + " has values in quotes, which are part of a value in a properties file: remove them");
        }
        if (!add(options, null) && !options.isEmpty()) {
            workers.add(options);
        }
    }

    /** Other resources in the file are not parsed, so that their errors do not matter. */
    private void readYaml(String text) {
        long line = 0;
        for (String document : text.split("(?m)^(?=---(\\s|$))", -1)) {
            String code = document.replaceAll("(?m)^\\s*#.*$", "");
            if (WANTED_DOCUMENT.matcher(code).find()) {
                if (Pattern.compile("(?m)(^|:)\\s*\\{\\{").matcher(code).find()) {
                    throw new StartRefused(
                            name
                                    + " is a template: pass the output of helm template, or of kubectl get kafkaconnector -o yaml");
                }
                walk(YamlTree.parse(name, "\n".repeat((int) line) + document).root(), null);
            }
            line += document.chars().filter(character -> character == '\n').count();
        }
    }

    private void readAssignments(String code) {
        Matcher statement = ASSIGNMENT_BLOCK.matcher(code);
        while (statement.find()) {
            add(assignments(statement.group(2)), statement.group(1));
        }
        Matcher block = HCL_BLOCK.matcher(code);
        while (block.find()) {
            add(assignments(block.group(1)), null);
        }
    }

    private static Map<String, String> assignments(String text) {
        Map<String, String> options = new TreeMap<>();
        ASSIGNMENT.matcher(text).results().forEach(match -> {
            String key = match.group(1) == null ? match.group(2) : match.group(1);
            if (match.group(3) != null) {
                options.put(key, match.group(3).replace("''", "'"));
            } else if (match.group(4) != null) {
                options.put(key, match.group(4).replaceAll("\\\\([\"\\\\])", "$1"));
            } else {
                // Anything but a literal is an expression, which counts as a placeholder.
                String bare = match.group(5);
                options.put(key, bare.matches("true|false|-?\\d+") ? bare : "${" + bare + "}");
            }
        });
        return options;
    }

    /** @param connectorName the nearest name above this node */
    private void walk(@Nullable Object node, @Nullable String connectorName) {
        if (node instanceof Map<?, ?> map) {
            walkMap(map, connectorName);
        } else if (node instanceof List<?> list && !add(variables(list), null)) {
            list.forEach(element -> walk(element, connectorName));
        } else if (node instanceof String text && text.contains(CLASS)) {
            // A file in a ConfigMap, or a command that registers the connector.
            readText(text);
        }
    }

    private void walkMap(Map<?, ?> map, @Nullable String outerName) {
        Object ownName = map.get("metadata") instanceof Map<?, ?> metadata ? metadata.get("name") : map.get("name");
        String connectorName = ownName instanceof String text ? text : outerName;
        Map<?, ?> spec = map.get("spec") instanceof Map<?, ?> given ? given : Map.of();
        Map<String, String> config = flatten(spec.containsKey("configs") ? spec.get("configs") : spec.get("config"));
        if ("DebeziumServer".equals(map.get("kind"))) {
            throw new StartRefused(
                    name
                            + " is a resource of Debezium's operator: pass the ConfigMap with application.properties that it generates");
        } else if ("KafkaConnect".equals(map.get("kind"))) {
            if (spec.get("bootstrapServers") instanceof String servers) {
                config.put("bootstrap.servers", servers);
            }
            workers.add(withJsonConverters(config));
        } else if (spec.get("class") instanceof String connectorClass) {
            config.put(CLASS, connectorClass);
            add(config, connectorName);
        } else if (!add(flatten(map), connectorName)) {
            map.forEach((key, value) -> {
                // kubectl keeps an earlier copy of a resource in its annotations.
                if (!"metadata".equals(key) && !"status".equals(key)) {
                    walk(value, connectorName);
                }
            });
        }
    }

    /** Returns whether these are the options of a connector, or a worker's variables. */
    private boolean add(Map<String, String> given, @Nullable String connectorName) {
        Map<String, String> options = new TreeMap<>();
        given.forEach((key, value) -> options.put(optionName(key), value));
        if (options.containsKey(DebeziumServerOptions.SOURCE + CLASS)) {
            connectors.add(options);
        } else if (options.containsKey(CLASS)) {
            if (connectorName != null) {
                options.putIfAbsent("name", connectorName);
            }
            connectors.add(options);
        } else if (given.containsKey("CONFIG_STORAGE_TOPIC") || given.containsKey("CONNECT_CONFIG_STORAGE_TOPIC")) {
            workers.add(withJsonConverters(options));
        } else if (options.containsKey("key.converter") || options.containsKey("value.converter")) {
            workers.add(options);
        } else {
            return false;
        }
        return true;
    }

    /** Container images turn CONNECT_KEY_CONVERTER into key.converter. */
    private static String optionName(String key) {
        return key.matches("[A-Z][A-Z0-9_]*")
                ? key.replaceFirst("^CONNECT_", "").toLowerCase(Locale.ROOT).replace('_', '.')
                : key;
    }

    /** The defaults of Strimzi and of Debezium's image. */
    private static Map<String, String> withJsonConverters(Map<String, String> worker) {
        worker.putIfAbsent("key.converter", JSON_CONVERTER);
        worker.putIfAbsent("value.converter", JSON_CONVERTER);
        return worker;
    }

    /** Reads a list of environment variables, as Compose or Kubernetes write it. */
    private static Map<String, String> variables(List<?> list) {
        Map<String, String> variables = new TreeMap<>();
        for (Object element : list) {
            if (element instanceof String text && text.matches("(?s)[\\w.]+=.*")) {
                String[] nameAndValue = text.split("=", 2);
                variables.put(nameAndValue[0], nameAndValue[1].strip());
            } else if (element instanceof Map<?, ?> entry
                    && entry.get("name") instanceof String key
                    && (entry.containsKey("value") || entry.containsKey("valueFrom"))) {
                variables.put(key, entry.get("value") instanceof String value ? value.strip() : "${" + key + "}");
            }
        }
        return variables;
    }

    /** Joins the keys of nested maps by dots, and the elements of lists by commas. */
    private static Map<String, String> flatten(@Nullable Object node) {
        Map<String, String> flat = new TreeMap<>();
        if (node instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                if (value instanceof Map) {
                    flatten(value)
                            .forEach((inner, text) ->
                                    flat.put(inner.equals("~") ? key.toString() : key + "." + inner, text));
                } else if (value instanceof List<?> list) {
                    flat.put(key.toString(), list.stream().map(String::valueOf).collect(Collectors.joining(",")));
                } else if (value != null) {
                    flat.put(key.toString(), value.toString().strip());
                }
            });
        }
        return flat;
    }
}
