package io.tailrace.system;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds a test configuration from dotted key paths, as an object for parts in this JVM or as YAML for child JVMs. Not
 * thread-safe.
 */
final class PipelineSettings {

    private final Map<String, Object> values = new LinkedHashMap<>();
    /** Route rules by pattern. */
    private final Map<String, Map<String, String>> routes = new LinkedHashMap<>();

    private final Map<String, Map<String, List<String>>> secrets = new LinkedHashMap<>();
    private final Map<String, String> kafkaProperties = new LinkedHashMap<>();

    private PipelineSettings() {}

    /** Returns test defaults: three partitions, one replica, short delays and no default route. */
    static PipelineSettings of(Stack stack, Path directory) {
        return new PipelineSettings()
                .with("namespace", stack.namespace())
                .with("source.host", "127.0.0.1")
                .with("source.port", Integer.toString(stack.postgres().port()))
                .with("source.database", stack.database())
                .with("source.user", "postgres")
                .with("source.sslmode", "disable")
                .with("kafka.bootstrap-servers", stack.bootstrapServers())
                .with("topics.partitions", "3")
                .with("topics.replication", "1")
                .with("topics.min-insync-replicas", "1")
                .with("engine.heartbeat-interval", "500ms")
                .with("router.routes.default", "none")
                .with("router.retry.base", "300ms")
                .with("router.retry.cap", "2s")
                .with("router.state-directory", directory.resolve("state").toString())
                .with("router.instance-id", "the-router")
                .with("executor.workers", "6")
                .with("executor.retry.base", "300ms")
                .with("executor.retry.cap", "2s")
                .with("http.enabled", "false");
    }

    PipelineSettings with(String path, String value) {
        values.put(path, value);
        return this;
    }

    /** Adds a subscription with short retry delays. */
    PipelineSettings subscription(String name, String... events) {
        String path = "subscriptions." + name;
        values.put(path + ".events", List.of(events));
        return with(path + ".retry.base", "200ms")
                .with(path + ".retry.cap", "200ms")
                .with(path + ".retry.max-attempts", "3");
    }

    /** Routes events that match the pattern to {@code <ns>.events.<context>}. */
    PipelineSettings route(String pattern) {
        return route(pattern, Map.of());
    }

    /** Adds a route with additional or overriding keys. Replaces an existing rule with the same pattern. */
    PipelineSettings route(String pattern, Map<String, String> keys) {
        Map<String, String> rule = new LinkedHashMap<>();
        rule.put("pattern", pattern);
        rule.put("topic", values.get("namespace") + ".events.{context}");
        rule.putAll(keys);
        routes.put(pattern, rule);
        return this;
    }

    /**
     * Sets the consumer session timeout. A short one detects killed executors sooner, but may evict live ones on a busy
     * machine.
     */
    PipelineSettings sessionTimeout(Duration timeout) {
        kafkaProperties.put("session.timeout.ms", Long.toString(timeout.toMillis()));
        kafkaProperties.put("heartbeat.interval.ms", Long.toString(timeout.toMillis() / 6));
        return this;
    }

    /** Marks paths as secret in the {@code events} or {@code commands} that match the pattern. */
    PipelineSettings secret(String of, String pattern, String... paths) {
        secrets.computeIfAbsent(of, none -> new LinkedHashMap<>()).put(pattern, List.of(paths));
        return this;
    }

    TailraceConfig config() {
        return ConfigReader.readOrThrow(tree());
    }

    /** Returns the configuration as flow-style YAML with double-quoted strings. */
    String yaml() {
        return yaml(tree());
    }

    private Map<String, Object> tree() {
        Map<String, Object> root = new LinkedHashMap<>();
        values.forEach((path, value) -> put(root, List.of(path.split("\\.")), value));
        put(root, List.of("router", "routes", "rules"), List.copyOf(routes.values()));
        secrets.forEach((of, paths) -> put(root, List.of("redact", of), paths));
        kafkaProperties.forEach((key, value) -> put(root, List.of("kafka", "properties", key), value));
        return root;
    }

    @SuppressWarnings("unchecked") // this method creates all inner nodes
    private static void put(Map<String, Object> node, List<String> path, Object value) {
        if (path.size() == 1) {
            node.put(path.get(0), value);
        } else {
            Object child = node.computeIfAbsent(path.get(0), key -> new LinkedHashMap<String, Object>());
            put((Map<String, Object>) child, path.subList(1, path.size()), value);
        }
    }

    private static String yaml(Object node) {
        if (node instanceof Map<?, ?> map) {
            List<String> entries = new ArrayList<>();
            map.forEach((key, value) -> entries.add(yaml(key) + ": " + yaml(value)));
            return "{" + String.join(", ", entries) + "}";
        }
        if (node instanceof List<?> list) {
            return "["
                    + String.join(
                            ", ", list.stream().map(PipelineSettings::yaml).toList()) + "]";
        }
        return "\"" + node.toString().replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
    }
}
