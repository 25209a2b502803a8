package io.tailrace.cli.movein;

import io.tailrace.engine.movein.EventRouterConverter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The converters of keys, values and headers, as Kafka Connect takes them from connector and worker. */
final class ConverterOptions {

    private static final String JSON = "org.apache.kafka.connect.json.JsonConverter";
    private static final String BINARY = "io.debezium.converters.BinaryDataConverter";
    private static final String DELEGATE = ".delegate.converter.type";
    private static final String VALUE = "value.converter";

    /** The converters that ask a schema registry, also by the names of Debezium Server's formats. */
    private static final String REGISTRY = "(?i).*(avro|protobuf|jsonschema|extjson|confluent|apicurio|registry).*";

    /** The supported converters ignore other options, which may be credentials. */
    private static final String OPTIONS =
            "(\\.delegate\\.converter\\.type)?(\\.(schemas\\.enable|decimal\\.format|replace\\.null\\.with\\.default|converter\\.encoding))?";

    private static final List<String> CLASSES = List.of(
            JSON,
            BINARY,
            "org.apache.kafka.connect.storage.StringConverter",
            "org.apache.kafka.connect.storage.SimpleHeaderConverter",
            "org.apache.kafka.connect.converters.ByteArrayConverter");

    private final ConnectorOptions options;
    private final Map<String, String> converters = new TreeMap<>();
    private String droppedDelegate = "";

    ConverterOptions(ConnectorOptions options) {
        this.options = options;
        List.of("key.converter", "value.converter", "header.converter").forEach(this::read);
        List<String> missing = Stream.of("key.converter", "value.converter")
                .filter(name -> !converters.containsKey(name))
                .toList();
        if (!missing.isEmpty()) {
            options.problem(
                    "the Connect worker sets %s: pass its properties, KafkaConnect resource or Compose file with --worker. If it keeps the default of Debezium's image and of Strimzi, add%s"
                            .formatted(
                                    String.join(" and ", missing),
                                    String.join(
                                            "",
                                            missing.stream()
                                                    .map(" --set %s=JsonConverter"::formatted)
                                                    .toList())));
        }
    }

    /** The converters' classes and options, by Kafka Connect's keys. */
    Map<String, String> all() {
        return converters;
    }

    /** Whether records contain schemas, and with them names and parameters that other options change. */
    boolean embedSchemas() {
        return converters.entrySet().stream()
                .anyMatch(converter -> converter.getValue().equals(JSON)
                        && !"false".equalsIgnoreCase(converters.get(converter.getKey() + ".schemas.enable")));
    }

    /** Returns why a sample row could not be converted, for the operator. */
    String explain(RuntimeException failure) {
        String message = String.valueOf(failure.getMessage());
        return droppedDelegate.isEmpty() || !message.contains("requires a delegate")
                ? message
                : "the value is not one bytea column alone, so it goes to the delegate, and "
                        + refusal(VALUE + DELEGATE, droppedDelegate);
    }

    /** Kafka Connect takes a converter's options from where its class is named. */
    private void read(String name) {
        boolean isOwn = options.keys().contains(name);
        Map<String, String> classes = new TreeMap<>();
        for (String key : isOwn ? options.keys() : options.worker().keySet()) {
            if (key.matches(name + OPTIONS)) {
                String value = options.resolved(
                        key, isOwn ? options.raw(key) : options.worker().getOrDefault(key, ""));
                converters.put(key, value);
                if (key.equals(name) || key.endsWith(".type")) {
                    classes.put(key, value);
                    converters.put(key, className(value));
                }
            }
        }
        if (!isOwn) {
            options.keys().stream()
                    .filter(key -> key.matches(name + OPTIONS))
                    .forEach(key ->
                            options.note("%s has no effect in Kafka Connect, because the connector does not set %s"
                                    .formatted(key, name)));
        }
        // The connector confirms its last row with a logical message or a heartbeat. Both are structs.
        if (!name.startsWith("header")
                && converters
                        .getOrDefault(name + DELEGATE, converters.getOrDefault(name, ""))
                        .matches(".*(BinaryData|ByteArray)Converter")) {
            options.problem(
                    "%1$s would fail on Tailrace's logical messages: on the connector and in its file, set %1$s=%2$s and %1$s%3$s=%4$s"
                            .formatted(name, BINARY, DELEGATE, JSON));
        }
        classes.forEach(this::checkClass);
    }

    private void checkClass(String key, String given) {
        if (EventRouterConverter.isSupported(className(given))) {
            return;
        }
        if (key.equals(VALUE + DELEGATE) && BINARY.equals(converters.get(VALUE)) && given.matches(REGISTRY)) {
            // Finished bytes never reach the delegate. Without it, the sample row fails if its value is anything else.
            converters.keySet().removeIf(each -> each.startsWith(key));
            droppedDelegate = given;
            options.note(
                    "Tailrace passes the payload's bytes on without %s. Until you delete the connector, it needs that delegate and its registry for heartbeats and Tailrace's logical messages"
                            .formatted(given));
        } else {
            options.problem(refusal(key, given));
        }
    }

    private static String refusal(String key, String given) {
        String why;
        if (!given.matches(REGISTRY)) {
            why =
                    "Tailrace has the JSON, string and binary converters. Let the application write finished bytes, with BinaryDataConverter";
        } else if (key.startsWith(VALUE)) {
            why =
                    "it derives schemas from the rows and registers them as it goes. Let the application publish to Tailrace's outbox instead, with the subject's schema as the event's contract (contracts.directory) and the topic in contracts.registry.topics. Or let it write finished bytes, with BinaryDataConverter";
        } else {
            why =
                    "Tailrace does not encode keys or headers for a schema registry. First change the connector and its consumers to StringConverter; keys then move to other partitions";
        }
        return "%s=%s cannot be reproduced: %s".formatted(key, given, why);
    }

    /** Kafka Connect also accepts a class's simple name, with or without "Converter". */
    private static String className(String given) {
        return given.equals("io.debezium.converters.ByteBufferConverter")
                ? BINARY // its name in Debezium 1
                : CLASSES.stream()
                        .filter(full -> full.endsWith("." + given) || full.endsWith("." + given + "Converter"))
                        .findFirst()
                        .orElse(given);
    }
}
