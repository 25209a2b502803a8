package io.tailrace.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.runtime.config.ConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests secret files that can be read only once or are temporarily empty. */
class SecretFilesTest {

    @TempDir
    Path directory;

    @Test
    void keepsEmbeddedSecretWhileFileIsRewritten() throws Exception {
        Path file = Files.writeString(directory.resolve("secret"), "one");
        KafkaConfig kafka = kafka(file);

        Files.writeString(file, "");
        assertThat(kafka.currentProperties()).containsValue("password=one;");
        Files.writeString(file, "two");
        assertThat(kafka.currentProperties()).containsValue("password=two;");
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void readsNamedPipeOnce() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        Process writer = new ProcessBuilder("sh", "-c", "echo one > \"$0\"", pipe.toString()).start();
        try {
            assertThat(kafka(pipe).currentProperties()).containsValue("password=one;");
            assertThat(kafka(pipe).properties()).as("after a reload").containsValue("password=one;");
        } finally {
            writer.destroyForcibly();
        }
    }

    private static KafkaConfig kafka(Path secret) {
        return ConfigFile.read("f.yml", """
                namespace: a
                source: {database: a, user: a}
                kafka:
                  bootstrap-servers: 127.0.0.1:1
                  properties:
                    sasl.jaas.config: password=${file:%s};
                """.formatted(secret)).kafka();
    }
}
