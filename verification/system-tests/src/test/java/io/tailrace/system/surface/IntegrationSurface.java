package io.tailrace.system.surface;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.connect.CaptureConnector;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Lists the names that users write into their builds and settings, for the compatibility check: Maven artifacts, Spring
 * properties, the auto-configurations that an application can exclude, and the keys of the Connect plugin.
 */
final class IntegrationSurface {

    private static final Pattern LIBRARY =
            Pattern.compile("<dependency>\\s*<groupId>io\\.tailrace</groupId>\\s*<artifactId>([^<]+)");

    private IntegrationSurface() {}

    static Set<String> lines() throws IOException {
        Set<String> lines = new TreeSet<>();
        for (Path bom : RepositoryFiles.find("integrations/bom", "pom\\.xml")) {
            LIBRARY.matcher(Files.readString(bom))
                    .results()
                    .forEach(library -> lines.add("artifact io.tailrace:" + library.group(1) + ": in the BOM"));
        }
        for (Path metadata : RepositoryFiles.find("integrations/spring", "spring-configuration-metadata\\.json")) {
            for (JsonNode property :
                    new ObjectMapper().readTree(metadata.toFile()).path("properties")) {
                lines.add("Spring property " + property.path("name").asText() + ": exists");
            }
        }
        for (Path imports : RepositoryFiles.find("integrations/spring", ".*\\.AutoConfiguration\\.imports")) {
            Files.readAllLines(imports).forEach(name -> lines.add("auto-configuration " + name + ": exists"));
        }
        new CaptureConnector().config().names().forEach(key -> lines.add("connector key " + key + ": exists"));
        return lines;
    }
}
