package io.tailrace.console.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Seeded random text survives an address and a pasted command line. */
class UserTextTest {

    private static final int[] ALPHABET =
            "ab '\"\\$`;&|<>()*?~#%=+/!{}\u00e9\ud83d\ude00".codePoints().toArray();

    @Test
    void addressesKeepTheirParameters() {
        for (String text : texts()) {
            Map<String, String> parameters = Map.of("key", text, "name", "x");
            assertThat(Request.decode(
                            URI.create(Ui.address("letters", parameters)).getRawQuery()))
                    .isEqualTo(parameters);
        }
    }

    @Test
    void shellReceivesTheArgumentsUnchanged(@TempDir Path directory) throws IOException {
        List<String> arguments = texts();
        Path script = Files.writeString(
                directory.resolve("pasted"), "tailrace() { printf '%s\\n' \"$@\"; }\n" + Ui.commandLine(arguments));

        Process shell = new ProcessBuilder("sh", script.toString())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();

        assertThat(shell.inputReader(StandardCharsets.UTF_8).lines()).containsExactlyElementsOf(arguments);
    }

    private static List<String> texts() {
        Random random = new Random(1);
        return Stream.generate(() -> random.ints(1 + random.nextInt(6), 0, ALPHABET.length)
                        .mapToObj(i -> Character.toString(ALPHABET[i]))
                        .collect(Collectors.joining()))
                .limit(1_000)
                .toList();
    }
}
