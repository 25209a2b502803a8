package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Translates the configuration of Debezium Server to the options of a connector that writes the same records. */
final class DebeziumServerOptions {

    static final String SOURCE = "debezium.source.";

    private static final String FORMAT = "debezium.format.";

    private static final Map<String, String> CONVERTERS = Map.of(
            "json", "JsonConverter",
            "jsonbytearray", "JsonConverter",
            "simplestring", "StringConverter",
            "binary", "BinaryDataConverter");

    private DebeziumServerOptions() {}

    /**
     * Returns other options unchanged.
     *
     * @throws StartRefused if the server does not write to Kafka
     */
    static Map<String, String> toConnector(Map<String, String> server) {
        if (!server.containsKey(SOURCE + ConnectorFile.CLASS)) {
            return server;
        }
        String sink = server.getOrDefault("debezium.sink.type", "");
        if (!sink.equals("kafka")) {
            throw new StartRefused(
                    "debezium.sink.type is '%s', and Tailrace publishes only to Kafka: move the consumers to Kafka first"
                            .formatted(sink));
        }
        Map<String, String> options = new TreeMap<>();
        copy(server, SOURCE, options, "");
        copy(server, "debezium.transforms", options, "transforms");
        copy(server, "debezium.predicates", options, "predicates");
        copy(server, "debezium.sink.kafka.producer.", options, "producer.override.");
        for (String use : List.of("key", "value", "header")) {
            String converter = use + ".converter";
            copy(server, FORMAT, options, converter + ".");
            copy(server, FORMAT + use + ".", options, converter + ".");
            String format = server.getOrDefault(FORMAT + use, "json").toLowerCase(Locale.ROOT);
            String byFormat = options.containsKey(converter + ".apicurio.registry.url")
                    ? "ExtJsonConverter"
                    : CONVERTERS.getOrDefault(format, format);
            options.put(converter, options.getOrDefault(converter + ".class", byFormat));
            // The server hands text to this serializer, which writes the bytes that the converter made.
            options.remove(
                    "producer.override." + use + ".serializer",
                    "org.apache.kafka.common.serialization.StringSerializer");
        }
        // Its Kafka sink passes on neither the partition nor the timestamp of a record.
        options.keySet().removeIf(key -> key.matches("transforms\\..*\\.table\\.field\\.event\\.timestamp"));
        options.replaceAll((key, value) -> key.endsWith(".additional.placement")
                ? Stream.of(value.split(","))
                        .filter(field -> !field.matches("(?i)[^:]*:partition\\b.*"))
                        .collect(Collectors.joining(","))
                : value);
        options.values().removeIf(String::isEmpty);
        return options;
    }

    private static void copy(Map<String, String> from, String prefix, Map<String, String> to, String newPrefix) {
        from.forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                to.put(newPrefix + key.substring(prefix.length()), value);
            }
        });
    }
}
