package io.tailrace.router.topology;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Builds Tailrace configurations with short intervals for router tests. */
public final class RouterTestConfigs {

    private RouterTestConfigs() {}

    public static TailraceConfig of(
            String namespace,
            String bootstrapServers,
            int partitions,
            RoutesConfig routes,
            RetryPolicy retry,
            Path state) {
        return of(namespace, bootstrapServers, partitions, routes, retry, state, true);
    }

    public static TailraceConfig of(
            String namespace,
            String bootstrapServers,
            int partitions,
            RoutesConfig routes,
            RetryPolicy retry,
            Path state,
            boolean autoCreate) {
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
                                        "auto-create", autoCreate,
                                        "history", "false"),
                        "engine", Map.of("poll-interval", "10ms", "max-batch-size", 4096, "max-queue-size", 32768),
                        "executor", Map.of("workers", 4, "stop-timeout", "10s", "on-missing-handler", "dead"),
                        "http", Map.of("enabled", false, "port", 0)))
                .with(new KafkaConfig(bootstrapServers, Map.of()))
                .with(new RouterConfig(routes, retry, Optional.empty(), 1, state, "router-1", false));
    }
}
