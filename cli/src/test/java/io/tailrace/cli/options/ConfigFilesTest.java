package io.tailrace.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests YAML features, encodings and common typing and pasting errors in configuration files. */
class ConfigFilesTest {

    private static final String VALID_CONFIG = """
            namespace: shop
            kafka:
              bootstrap-servers: 127.0.0.1:1
            source:
              database: café
              user: app
            """;

    @TempDir
    Path directory;

    @Test
    void anchorsAndMergeKeysAreResolved() {
        TailraceConfig config = ConfigFile.read("f.yml", """
                ---
                namespace: &db shop
                x-first: &first {user: *db, port: 1}
                x-second: &second {user: other, database: b, password: !!str 0123}
                sources:
                  - {port: 2, <<: *first, database: a}
                  - <<: [*first, *second]
                kafka: {bootstrap-servers: "127.0.0.1:1"}
                ---
                # nothing
                """);
        assertThat(config.sources())
                .extracting(each ->
                        each.user() + ":" + each.password().reveal() + "@" + each.port() + "/" + each.database())
                .containsExactly("shop:@2/a", "shop:0123@1/b");
    }

    @Test
    void byteOrderMarkAndLineEndsAreRead() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "\uFEFFs3cret\r\n");
        String text = VALID_CONFIG + "  password: ${file:" + secret + "}\n";
        for (String saved : List.of(text, "\uFEFF" + text.replace("\n", "\r\n"), text.replace('\n', '\r'))) {
            TailraceConfig config = ConfigFile.read(Files.writeString(file(), saved));
            assertThat(config.source().database()).isEqualTo("café");
            assertThat(config.source().password().reveal()).isEqualTo("s3cret");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ISO-8859-1", "UTF-16", "x-UTF-16LE-BOM", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void otherEncodingsAreRefused(String encoding) throws IOException {
        Files.writeString(file(), VALID_CONFIG, Charset.forName(encoding));
        assertThatThrownBy(() -> ConfigFile.read(file())).hasMessageContaining("save the file as UTF-8");
    }

    @Test
    void secretInUtf16IsRefusedAlthoughItsBytesAreValidUtf8() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "s3cret", StandardCharsets.UTF_16LE);
        Files.writeString(file(), VALID_CONFIG + "  password: ${file:" + secret + "}\n");
        assertThatThrownBy(() -> ConfigFile.read(file())).hasMessageContaining("save the file as UTF-8");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--- {http: {port: 1}}|second YAML document",
                "  password: *s3cret|anchor",
                "  password: &s3cret|single quotes",
                "  password: !s3cret x|tag",
                "  password: !!s3cret x|tag",
                "  password: @s3cret|single quotes",
                "  password: s3cret: x|single quotes",
                "  password: \"s3cret\\q\"|backslash",
                "  password: 's3cret|closing quote",
                "  password:s3cret|space after the colon",
                "  password: {{ s3cret }}|template",
                "  password: “s3cret”|typographic",
                "  password: s3cret\u200B|U+200B",
                "  password: s3cret\u0007|U+0007",
                "  password:\u00A0s3cret|U+00A0",
                "\u00A0\u00A0password: s3cret|U+00A0",
                "\tpassword: s3cret|tab",
                " password: s3cret|indent",
                "  <<: s3cret|<<: *name",
                "  user: s3cret|twice",
                "```|Markdown",
                "http: {port: ${PORT}}|single quotes",
                "http: &a {port: *a}|itself",
                "http: &a {<<: *a}|itself"
            })
    void syntaxErrorShowsLineAndFixButNoSecret(String lineAndAdvice) throws IOException {
        String[] parts = lineAndAdvice.split("\\|", -1);
        CliResult result = check(VALID_CONFIG + parts[0] + "\n", "-o", "json");
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.out()).contains("\"line\" : 7", parts[1]).doesNotContain("s3cret");
    }

    @Test
    void checkReportsStartupProblems() throws IOException {
        String text =
                VALID_CONFIG.replace("kafka:\n", "kafka:\n  properties: {linger.ms: s3cret}\n") + """
                router:
                  state-directory: %s/state
                executor:
                  webhooks:
                    notify: {url: "http://127.0.0.1:1/", headers: {X-Token: "s3cret\\u20AC"}}
                """.formatted(file());
        CliResult result = check(text);
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err())
                .contains(
                        "line 3: kafka.properties.linger.ms",
                        "line 9: router.state-directory",
                        "line 12: executor.webhooks.notify")
                .doesNotContain("s3cret");
        assertThat(check(text, "--file-only").err()).contains("webhooks").doesNotContain("state-directory");
    }

    @Test
    void checkCreatesNoDirectory() throws IOException {
        assertThat(check(VALID_CONFIG + "router: {state-directory: " + directory + "/a/b}")
                        .exitCode())
                .isZero();
        assertThat(directory.toFile().list()).containsExactly("tailrace.yml");
    }

    private CliResult check(String text, String... options) throws IOException {
        List<String> line = new ArrayList<>(
                List.of("config", "check", "-c", Files.writeString(file(), text).toString()));
        line.addAll(List.of(options));
        return CliRunner.tailrace(line.toArray(String[]::new));
    }

    private Path file() {
        return directory.resolve("tailrace.yml");
    }
}
