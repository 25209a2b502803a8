package io.tailrace.kafka;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.Map;

/** Builds configurations for tests that use only Kafka. */
public final class BrokerTestConfigs {
    private BrokerTestConfigs() {}

    public static TailraceConfig of(String namespace, KafkaConfig kafka, int partitions) {
        return ConfigReader.readOrThrow(Map.of(
                        "namespace", namespace,
                        "source", Map.of("database", "shop", "user", "tailrace", "sslmode", "disable"),
                        "kafka", Map.of("bootstrap-servers", "nowhere:9092"),
                        "topics",
                                Map.of(
                                        "partitions", partitions,
                                        "replication", "1",
                                        "min-insync-replicas", "1",
                                        "raw-retention", "14d",
                                        "auto-create", "false"),
                        "engine",
                                Map.of(
                                        "poll-interval", "10ms",
                                        "max-batch-size", "100",
                                        "max-queue-size", "1000",
                                        "max-queue-bytes", "16MiB"),
                        "router",
                                Map.of(
                                        "routes", Map.of("default", "none"),
                                        "commit-interval", "20ms",
                                        "state-directory", "unused",
                                        "instance-id", "test"),
                        "executor", Map.of("workers", 1, "stop-timeout", "10s", "on-missing-handler", "dead"),
                        "http", Map.of("enabled", false, "port", 0)))
                .with(kafka);
    }
}
