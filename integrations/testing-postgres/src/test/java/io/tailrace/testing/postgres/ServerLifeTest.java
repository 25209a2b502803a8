package io.tailrace.testing.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("servers")
@Tag("long")
class ServerLifeTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Under root, the failing {@code unshare} is what a container has. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void serverEndsWithAKilledJvm(boolean hasNamespaces, @TempDir Path programs) throws Exception {
        if (!hasNamespaces) {
            Path unshare = Files.writeString(programs.resolve("unshare"), "#!/bin/sh\nexit 1\n");
            assertThat(unshare.toFile().setExecutable(true)).isTrue();
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var command = new ProcessBuilder(java, "-cp", JavaProcess.CLASS_PATH, Child.class.getName());
        command.environment().put("PATH", programs + ":" + System.getenv("PATH"));
        Path errors = programs.resolve("errors");
        Process child = command.redirectError(errors.toFile()).start();
        try (var output = child.inputReader(StandardCharsets.UTF_8)) {
            String url = output.readLine();
            assertThat(url).as(Files.readString(errors)).startsWith("jdbc:");
            try (Connection connection = DriverManager.getConnection(url);
                    Statement statement = connection.createStatement();
                    ResultSet row = statement.executeQuery("SHOW data_directory")) {
                row.next();
                Path data = Path.of(row.getString(1));
                assertThat(data).exists();

                child.toHandle().destroyForcibly();

                assertThat(Wait.until(TIMEOUT, 20, () -> Files.notExists(data))).isTrue();
                assertThat(connection.isValid(0)).isFalse();
            }
        } finally {
            child.destroyForcibly();
        }
    }

    static final class Child {
        public static void main(String[] arguments) throws IOException {
            String url = TestDatabase.empty().jdbcUrl();
            System.gc();
            System.out.println(url);
            System.in.transferTo(System.err);
        }
    }
}
