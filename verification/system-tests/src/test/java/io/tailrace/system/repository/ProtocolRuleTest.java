package io.tailrace.system.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.system.fixture.RepositoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Keeps each format and word that the parts share in one place. It reads the sources, because the compiler copies a
 * constant into every class that uses it.
 */
class ProtocolRuleTest {

    /** The command line and the console are left out: they have verbs and buttons named like the protocol's words. */
    private static final List<String> DIRECTORIES =
            List.of("core", "cdc-engine", "outbox-router", "command-executor", "integrations/testing");

    private static final List<Source> SOURCES = new ArrayList<>();

    private record Source(String name, String text) {

        boolean has(String regex) {
            return Pattern.compile(regex).matcher(text).find();
        }
    }

    @BeforeAll
    static void readMainSources() throws IOException {
        for (String directory : DIRECTORIES) {
            for (Path file : RepositoryFiles.find(directory, ".*\\.java")) {
                if (file.toString().contains(Path.of("src", "main").toString())) {
                    SOURCES.add(new Source(file.getFileName().toString().replace(".java", ""), Files.readString(file)));
                }
            }
        }
    }

    @Test
    void onlyHeadersColumnParsesTheColumn() {
        assertThat(SOURCES.stream()
                        .filter(source -> source.has("new HeaderRules\\(")
                                || (source.has("import com\\.fasterxml")
                                        && source.has("headersJson|\"headers\"|headers}? column|readHeaders")))
                        .map(Source::name))
                .as("classes that parse a row's headers; use HeadersColumn")
                .containsExactly("HeadersColumn");
    }
}
