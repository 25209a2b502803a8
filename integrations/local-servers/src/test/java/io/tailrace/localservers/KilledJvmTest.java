package io.tailrace.localservers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("servers")
@Tag("long")
class KilledJvmTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** An IDE kills a process with its descendants, and {@code timeout} or a shell kills its whole group. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void serverEndsWithAKilledTreeOfProcesses(boolean keepsData, @TempDir Path directory) throws Exception {
        List<String> arguments = List.of(Child.class.getName(), keepsData ? directory.toString() : "");
        try (var child = new JavaProcess("owner", JavaProcess.CLASS_PATH, arguments, null)) {
            String[] started = child.awaitLine("jdbc:", TIMEOUT).split(" ", 2);
            Path data = Path.of(started[1]);
            Path pidFile = data.resolve("postmaster.pid");
            var server =
                    ProcessHandle.of(Long.parseLong(Files.readAllLines(pidFile).get(0)));
            try (Connection connection = DriverManager.getConnection(started[0])) {
                ProcessHandle.of(child.pid()).orElseThrow().descendants().forEach(ProcessHandle::destroyForcibly);
                child.kill();

                assertThat(Wait.until(TIMEOUT, 20, () -> Files.notExists(keepsData ? pidFile : data)))
                        .isTrue();
                assertThat(connection.isValid(0)).isFalse();
                assertThat(Files.exists(data.resolve("PG_VERSION"))).isEqualTo(keepsData);
            } finally {
                server.ifPresent(ProcessHandle::destroy);
            }
        }
    }

    static final class Child {
        public static void main(String[] arguments) throws IOException {
            EmbeddedPostgres.Builder builder = EmbeddedPostgres.builder();
            EmbeddedPostgres postgres = arguments[0].isEmpty()
                    ? builder.startForThisJvm()
                    : builder.dataDirectory(Path.of(arguments[0])).start();
            postgres.restart();
            System.out.println(postgres.jdbcUrlWithPassword("postgres") + " " + postgres.dataDirectory());
            System.in.transferTo(System.err);
        }
    }
}
