package io.tailrace.contract.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The Kafka cluster.
 *
 * @param bootstrapServers comma-separated {@code host:port}
 * @param properties for every client (security settings, mostly); values may be secret and are never printed
 * @param fromFiles the properties whose values name a file
 */
public record KafkaConfig(String bootstrapServers, Map<String, String> properties, Map<String, Secret> fromFiles) {

    public KafkaConfig {
        Objects.requireNonNull(bootstrapServers, "bootstrapServers");
        properties = Map.copyOf(properties);
        fromFiles = Map.copyOf(fromFiles);
    }

    /** With values that never change. */
    public KafkaConfig(String bootstrapServers, Map<String, String> properties) {
        this(bootstrapServers, properties, Map.of());
    }

    /** The properties with their files read again. */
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
