package io.tailrace.contract.config;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Builds configuration trees from key paths, in the form that a YAML parser returns. */
final class ConfigFixture {

    private ConfigFixture() {}

    static final Surroundings EMPTY_ENVIRONMENT = environment(Map.of(), Map.of());

    static Surroundings environment(Map<String, String> variables, Map<String, String> files) {
        return new Surroundings() {
            @Override
            public Optional<String> variable(String name) {
                return Optional.ofNullable(variables.get(name));
            }

            @Override
            public String file(String path) throws IOException {
                String content = files.get(path);
                if (content == null) {
                    throw new IOException(path);
                }
                return content;
            }
        };
    }

    /** Returns a tree with only the required keys. */
    static Map<String, Object> minimal() {
        return tree(
                "namespace", "shop",
                "source.database", "shop",
                "source.user", "app",
                "kafka.bootstrap-servers", "broker:9092");
    }

    static Map<String, Object> tree(Object... pathsAndValues) {
        Map<String, Object> tree = new HashMap<>();
        for (int i = 0; i < pathsAndValues.length; i += 2) {
            put(tree, (String) pathsAndValues[i], pathsAndValues[i + 1]);
        }
        return tree;
    }

    static Map<String, Object> minimalWith(Object... pathsAndValues) {
        Map<String, Object> tree = minimal();
        for (int i = 0; i < pathsAndValues.length; i += 2) {
            put(tree, (String) pathsAndValues[i], pathsAndValues[i + 1]);
        }
        return tree;
    }

    /** The required keys, with a list of sources. */
    static Map<String, Object> withSources(Object... sources) {
        Map<String, Object> tree = minimal();
        tree.remove("source");
        tree.put("sources", List.of(sources));
        return tree;
    }

    @SuppressWarnings("unchecked")
    private static void put(Map<String, Object> tree, String path, Object value) {
        int dot = path.indexOf('.');
        if (dot < 0) {
            tree.put(path, value);
            return;
        }
        put(
                (Map<String, Object>) tree.computeIfAbsent(path.substring(0, dot), _ -> new HashMap<>()),
                path.substring(dot + 1),
                value);
    }

    static TailraceConfig read(Map<String, Object> tree) {
        return read(tree, EMPTY_ENVIRONMENT);
    }

    static TailraceConfig read(Map<String, Object> tree, Surroundings environment) {
        return ConfigReader.read(tree, Map.of(), environment).match(config -> config, problems -> {
            throw new AssertionError(problems);
        });
    }

    static List<String> problems(Map<String, Object> tree) {
        return problems(tree, Map.of(), EMPTY_ENVIRONMENT);
    }

    static List<String> problems(Map<String, Object> tree, Map<String, Integer> lines, Surroundings environment) {
        return ConfigReader.read(tree, lines, environment)
                .match(
                        _ -> List.of(),
                        problems -> problems.stream().map(Problem::toString).toList());
    }
}
