package io.tailrace.localservers.harness;

import java.util.Map;
import java.util.TreeMap;

/** Builds a Tailrace configuration as nested maps, from dotted keys such as {@code source.port}. Not thread-safe. */
public final class ConfigTree {

    private final Map<String, Object> root = new TreeMap<>();

    /** Starts with the settings for embedded servers. The database's name is also the namespace. */
    public ConfigTree(int postgresPort, String database, String bootstrapServers) {
        set("namespace", database);
        set("source.host", "127.0.0.1");
        set("source.port", postgresPort);
        set("source.database", database);
        set("source.user", "postgres");
        set("kafka.bootstrap-servers", bootstrapServers);
        set("topics.replication", 1);
        set("topics.min-insync-replicas", 1);
    }

    @SuppressWarnings("unchecked")
    public ConfigTree set(String name, Object value) {
        String[] path = name.split("\\.", -1);
        Map<String, Object> section = root;
        for (int i = 0; i < path.length - 1; i++) {
            section = (Map<String, Object>) section.computeIfAbsent(path[i], _ -> new TreeMap<String, Object>());
        }
        section.put(path[path.length - 1], value);
        return this;
    }

    public Map<String, Object> root() {
        return root;
    }
}
