package io.tailrace.system.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.system.fixture.RepositoryFiles;
import io.tailrace.testkit.RealParts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps servers and child JVMs out of {@code mvn test}, which leaves out the tests with the tag {@code servers}. */
class ServersTagTest {

    /** The classes that start a server or a JVM. */
    private static final Set<String> STARTERS = Set.of(
            "EmbeddedPostgres",
            "SpringTests",
            "EmbeddedBroker",
            "EmbeddedStack",
            "BrokerCluster",
            "BrokerJvm",
            "BrokerProcess",
            "LimitedBroker",
            "ChildJvm",
            "JavaProcess",
            "RegistryServer",
            "EngineProof",
            "RouterProof",
            "CommandsProof",
            "ClusterProof");

    private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");

    private static final Pattern TAGGED = Pattern.compile("(?m)^@(RealParts|Tag\\(\"servers\"\\))$");

    private static final Pattern COMMENT_LINE = Pattern.compile("(?m)^ *(/\\*|\\*|//).*");

    /** Matches a class name, unless it begins a string. */
    private static final Pattern CLASS_NAME = Pattern.compile("(?<!\")\\b[A-Z]\\w+");

    @Test
    void realPartsCarriesTheTag() {
        assertThat(RealParts.class.getAnnotationsByType(Tag.class))
                .extracting(Tag::value)
                .containsExactly("servers");
    }

    /** Reads the sources, because the tests of other modules are not on the class path. */
    @Test
    void classesThatStartServersAreTagged() throws IOException {
        List<String> tagged = new ArrayList<>();
        List<String> untagged = new ArrayList<>();
        String pom = Files.readString(RepositoryFiles.path("pom.xml"));
        for (MatchResult module : MODULE.matcher(pom).results().toList()) {
            Map<String, String> sources = testSources(module.group(1));
            for (String name : usersOfStarters(sources)) {
                if (name.endsWith("Test")) {
                    boolean hasTag =
                            TAGGED.matcher(sources.getOrDefault(name, "")).find();
                    (hasTag ? tagged : untagged).add(module.group(1) + ": " + name);
                }
            }
        }

        assertThat(untagged)
                .as("test classes that start a server or a JVM; annotate them with @Tag(\"servers\")")
                .isEmpty();
        assertThat(tagged).isNotEmpty();
    }

    /** Maps the simple name of each class in a module's tests to its source, without comments. */
    private static Map<String, String> testSources(String module) throws IOException {
        Map<String, String> sources = new HashMap<>();
        if (Files.isDirectory(RepositoryFiles.path(module + "/src/test"))) {
            for (Path file : RepositoryFiles.find(module + "/src/test", "\\w+\\.java")) {
                String name = String.valueOf(file.getFileName()).replace(".java", "");
                sources.merge(name, COMMENT_LINE.matcher(Files.readString(file)).replaceAll(""), String::concat);
            }
        }
        return sources;
    }

    /** Finds the classes that name a starter, directly or through the module's fixtures. */
    private static Set<String> usersOfStarters(Map<String, String> sources) {
        Map<String, Set<String>> named = new HashMap<>();
        sources.forEach((name, source) -> named.put(
                name,
                CLASS_NAME.matcher(source).results().map(MatchResult::group).collect(Collectors.toSet())));
        Set<String> users = new HashSet<>();
        Set<String> latest = STARTERS;
        while (!latest.isEmpty()) {
            Set<String> next = new HashSet<>();
            for (Map.Entry<String, Set<String>> entry : named.entrySet()) {
                if (!Collections.disjoint(entry.getValue(), latest) && users.add(entry.getKey())) {
                    next.add(entry.getKey());
                }
            }
            latest = next;
        }
        return users;
    }
}
