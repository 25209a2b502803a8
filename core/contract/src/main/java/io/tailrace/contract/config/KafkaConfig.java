package io.tailrace.contract.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Connection settings of the Kafka cluster.
 *
 * @param bootstrapServers comma-separated {@code host:port}
 * @param properties passed to every client; values may be secret and are never printed
 * @param fromFiles the properties whose values are read from files
 * @param markerBugWarning whether to warn about brokers that can drop transaction markers
 */
public record KafkaConfig(
        String bootstrapServers,
        Map<String, String> properties,
        Map<String, Secret> fromFiles,
        boolean markerBugWarning) {

    public KafkaConfig {
        Objects.requireNonNull(bootstrapServers, "bootstrapServers");
        properties = Map.copyOf(properties);
        fromFiles = Map.copyOf(fromFiles);
    }

    /** Creates settings that warn about brokers with the marker bug. */
    public KafkaConfig(String bootstrapServers, Map<String, String> properties, Map<String, Secret> fromFiles) {
        this(bootstrapServers, properties, fromFiles, true);
    }

    /** Creates settings without file-backed properties. */
    public KafkaConfig(String bootstrapServers, Map<String, String> properties) {
        this(bootstrapServers, properties, Map.of());
    }

    /** Returns the properties after rereading file-backed values. */
    public Map<String, String> currentProperties() {
        Map<String, String> current = new HashMap<>(properties);
        fromFiles.forEach((name, secret) -> current.put(name, secret.current()));
        return current;
    }

    @Override
    public String toString() {
        return "KafkaConfig[bootstrapServers=" + bootstrapServers + ", properties=" + properties.keySet() + "]";
    }
}
