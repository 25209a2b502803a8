package io.tailrace.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.config.ConsoleConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsoleConfigTest {
    private static final String BASE = """
            namespace: shop
            source: {host: db.invalid, database: d, user: u}
            kafka: {bootstrap-servers: 'kafka.invalid:9092'}
            """;

    @Test
    void isOffLocalAndReadOnlyByDefault() {
        assertThat(ConfigFile.read("test", BASE).console())
                .isEqualTo(new ConsoleConfig(false, "127.0.0.1", 9480, true, false, Map.of()));
    }

    @Test
    void copiesKeepTheSettingsAndPrintNoPassword() {
        TailraceConfig config = ConfigFile.read(
                "test",
                BASE
                        + "console: {enabled: true, host: 0.0.0.0, port: 0, read-only: false, show-payloads: true, users: {on.call: s3cret}}");
        assertThat(config.of(config.source())
                        .with(config.router())
                        .subscribing(List.of())
                        .console())
                .isEqualTo(new ConsoleConfig(true, "0.0.0.0", 0, false, true, Map.of("on.call", Secret.of("s3cret"))));
        assertThat(config.toString()).doesNotContain("s3cret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {host: 0.0.0.0}                  | add console.users
            {host: 127.0.0.1.invalid}        | add console.users
            {users: {operator: ""}}          | is empty
            {users: {operator:s3cret}}       | with a space
            {users: {operator=s3cret}}       | with a space
            {users: {"operator:s3cret": x}}  | contains a colon
            {users: {operator: {password: s3cret, role: admin}}} | must be a single value
            """)
    void configCheckRefusesUnsafeSettings(String section, String advice, @TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), BASE + "console: " + section);
        var result = CliRunner.tailrace("config", "check", "--file-only", "-c", file.toString());
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err()).contains(advice).doesNotContain("s3cret");
    }
}
