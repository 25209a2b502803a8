package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class PortChoiceTest {
    @TempDir
    Path data;

    @Test
    void firstStartOfDevWritesTheGivenPorts() throws IOException {
        DevConfig.readOrCreate(data, ports("--postgres-port=1", "--kafka-port=2", "--http-port=3", "--console-port=4"));

        TailraceConfig config = DevConfig.readOrCreate(data, ports());
        assertThat(config.source().port()).isEqualTo(1);
        assertThat(DevConfig.kafkaPort(config)).isEqualTo(2);
        assertThat(config.http().port()).isEqualTo(3);
        assertThat(config.console().port()).isEqualTo(4);
        assertThatThrownBy(() -> DevConfig.readOrCreate(data, ports("--postgres-port=5")))
                .hasMessageContaining("to use 5, set source.port in " + data);
    }

    @Test
    void refusesImpossiblePorts() {
        assertThatThrownBy(ports("--kafka-port=0")::requireValid).hasMessageContaining("1 to 65535");
        assertThatThrownBy(ports("--kafka-port=7", "--http-port=7")::requireValid)
                .hasMessageContaining("twice");
    }

    @Test
    void applicationLeavesOnlyThePortThatIsTaken() throws IOException {
        String settings = "{\"namespace\": \"dev\", \"source\": {\"database\": \"app\", \"user\": \"postgres\"}}";
        TailraceConfig first = ConfigFile.read(ApplicationConfig.write(data, settings));
        try (ServerSocket taken = new ServerSocket(first.source().port(), 1, InetAddress.getLoopbackAddress())) {
            TailraceConfig second = ConfigFile.read(ApplicationConfig.write(data, settings));
            assertThat(second.source().port()).isNotEqualTo(taken.getLocalPort());
            assertThat(DevConfig.kafkaPort(second)).isEqualTo(DevConfig.kafkaPort(first));
        }
    }

    private static DevPorts ports(String... arguments) {
        return CommandLine.populateCommand(new DevPorts(), arguments);
    }
}
