package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CommandLines.Ran;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.runtime.Lifetime;
import io.tailrace.testkit.ChildJvm;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class DevRefusalsTest {

    @TempDir
    Path data;

    @Test
    void reportsPortInUseWithConfigKeyAndFile() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Ran ran = dev(taken.getLocalPort());
            assertThat(ran.exit()).isEqualTo(Exit.FAILED);
            assertThat(ran.err())
                    .contains("Port " + taken.getLocalPort() + " for Kafka is in use")
                    .contains("The port is set by kafka.bootstrap-servers in ", "tailrace.yml")
                    .doesNotContain("\tat ");
        }
    }

    @Test
    void rejectsKafkaPortZero() throws IOException {
        Ran ran = dev(0);
        assertThat(ran.exit()).isEqualTo(Exit.REFUSED);
        assertThat(ran.err()).contains("kafka.bootstrap-servers must be 127.0.0.1:<port> with a port from 1 to 65535");
    }

    @Test
    void reportsUnusableDataDirectoryAsUserError() throws IOException {
        Path file = Files.createFile(data.resolve("file"));
        for (Path directory : List.of(file, file.resolve("below"))) {
            Ran ran = CommandLines.tailrace("dev", "--data", directory.toString());
            assertThat(ran.exit()).isEqualTo(Exit.FAILED);
            assertThat(ran.err())
                    .contains(file.toString(), "ot a directory", "--data")
                    .doesNotContain("bug in");
        }
    }

    @Test
    void reportsFileErrorAsUserError() {
        StringWriter err = new StringWriter();
        CommandLine line = Tailrace.commandLine().setErr(new PrintWriter(err));
        new Failures()
                .handleExecutionException(
                        new UncheckedIOException(new AccessDeniedException("/data")), line, line.parseArgs());
        assertThat(err.toString()).contains("/data: permission denied").doesNotContain("bug in");
    }

    @Test
    void rejectsHttpPortInUseBeforeStartingServers() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Files.writeString(data.resolve("tailrace.yml"), """
                    namespace: dev
                    source: {port: %1$d, database: app, user: postgres}
                    kafka: {bootstrap-servers: "127.0.0.1:%1$d"}
                    http: {port: %1$d}
                    """.formatted(taken.getLocalPort()));
            assertThat(CommandLines.tailrace("dev", "--data", data.toString()).err())
                    .contains("set http.port");
            assertThat(data.resolve("postgres")).doesNotExist();
        }
    }

    @Test
    void rejectsMultipleSourcesWithAdvice() throws IOException {
        Files.writeString(data.resolve("tailrace.yml"), """
                namespace: dev
                sources:
                  - {host: 127.0.0.1, port: 1, database: a, user: postgres, sslmode: disable}
                  - {host: 127.0.0.1, port: 1, database: b, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "127.0.0.1:0"}
                """);
        Ran ran = CommandLines.tailrace("dev", "--data", data.toString());
        assertThat(ran.exit()).isEqualTo(Exit.REFUSED);
        assertThat(ran.err()).contains("dev` runs one database", "keep one of them", "run --config");
    }

    @Test
    void runsCleanupWhenShutdownTimesOut() throws Exception {
        try (ChildJvm stubborn = ChildJvm.of(Stubborn.class).start()) {
            stubborn.awaitLine("up", Duration.ofSeconds(30));
            stubborn.terminate();
            assertThat(stubborn.awaitExit(Duration.ofSeconds(20))).isEqualTo(Exit.FAILED);
            assertThat(stubborn.output()).anyMatch(line -> line.contains("last thing"));
        }
    }

    @Test
    void gracefulShutdownExitsWithVerbExitCode() throws Exception {
        try (ChildJvm obedient = ChildJvm.of(Obedient.class).start()) {
            obedient.awaitLine("up", Duration.ofSeconds(30));
            obedient.terminate();
            assertThat(obedient.awaitExit(Duration.ofSeconds(20))).isEqualTo(Exit.DONE);
        }
    }

    private Ran dev(int kafkaPort) throws IOException {
        Files.writeString(data.resolve("tailrace.yml"), """
                namespace: dev
                source: {host: 127.0.0.1, port: 1, database: app, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "127.0.0.1:%d"}
                http: {port: 0}
                """.formatted(kafkaPort));
        return CommandLines.tailrace("dev", "--data", data.toString());
    }

    /** Exits when shutdown is requested. */
    static final class Obedient {
        public static void main(String[] arguments) throws InterruptedException {
            try (Lifetime lifetime = Lifetime.begin()) {
                System.out.println("up");
                while (!lifetime.isAskedToEnd(Duration.ofSeconds(1))) {}
            }
            Lifetime.exit(Exit.DONE);
        }
    }

    /** Ignores the shutdown request. */
    static final class Stubborn {
        public static void main(String[] arguments) throws InterruptedException {
            Lifetime lifetime = Lifetime.begin();
            lifetime.beforeGivingUp(() -> System.out.println("last thing"));
            System.out.println("up");
            new CountDownLatch(1).await();
        }
    }
}
