package io.tailrace.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.localservers.EmbeddedBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
class MarkerBugWarningTest {

    @Test
    void configCheckWarnsUnlessAcknowledgedOrOffline(@TempDir Path directory) throws IOException {
        Path file;
        try (EmbeddedBroker broker = EmbeddedBroker.builder().withoutMarkerFix().start()) {
            file = KafkaPropertiesTest.writeConfig(directory, broker.bootstrapServers(), "");
            Path acknowledged = Files.writeString(
                    directory.resolve("acknowledged.yml"),
                    Files.readString(file).replace("kafka: {", "kafka: {marker-bug-warning: false, "));

            // On a busy machine, a check may report that the broker did not answer in time.
            await().atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .untilAsserted(() -> assertThat(warnings(file, "engine"))
                            .contains("can lose, double or block rows", "kafka.marker-bug-warning"));
            assertThat(warnings(acknowledged, "engine")).doesNotContain("Kafka");
            assertThat(warnings(file, "--file-only")).doesNotContain("Kafka");
        }
        assertThat(warnings(file, "engine")).contains("was not checked: it does not answer");
    }

    private static String warnings(Path file, String argument) {
        CliResult result = CliRunner.tailrace("config", "check", argument, "-c", file.toString());
        assertThat(result.exitCode()).isZero();
        return result.err();
    }
}
