package io.tailrace.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.tailrace.testkit.Repository;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;

/** Reads files relative to the repository root, regardless of the working directory. */
public final class RepositoryFiles {

    private RepositoryFiles() {}

    static Path path(String name) {
        return Repository.path(name);
    }

    static JsonNode yaml(String name) throws IOException {
        return new YAMLMapper().readTree(path(name).toFile());
    }

    static JsonNode json(String name) throws IOException {
        return new ObjectMapper().readTree(path(name).toFile());
    }

    static Map<String, String> properties(String name) throws IOException {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(path(name))) {
            properties.load(reader);
        }
        Map<String, String> map = new HashMap<>();
        properties.forEach((key, value) -> map.put((String) key, (String) value));
        return map;
    }

    /** Finds files by name below a directory, without entering build output or hidden data directories. */
    public static List<Path> find(String directory, String names) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> entries = Files.list(path(directory))) {
            for (Path entry : entries.toList()) {
                String name = entry.getFileName().toString();
                if (Files.isRegularFile(entry) && name.matches(names)) {
                    found.add(entry);
                } else if (Files.isDirectory(entry) && !name.matches("target|node_modules|\\.(?!ci$).*")) {
                    found.addAll(find(entry.toString(), names));
                }
            }
        }
        return found;
    }
}
