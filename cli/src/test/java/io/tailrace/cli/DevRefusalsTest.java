package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.runtime.GracefulShutdown;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("servers")
class DevRefusalsTest {

    @TempDir
    Path data;

    @Test
    void reportsPortInUseWithConfigKeyAndFile() throws IOException {
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CliResult result = dev(occupied.getLocalPort());
            assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
            assertThat(result.err())
                    .contains("Port " + occupied.getLocalPort() + " for Kafka is in use")
                    .contains("The port is set by kafka.bootstrap-servers in ", "tailrace.yml")
                    .doesNotContain("\tat ");
        }
    }

    @Test
    void refusesAnOwnFileThatNamesOtherServers() throws IOException {
        Path file = Files.writeString(data.resolve("own.yml"), """
                namespace: shop
                source: {host: db.invalid, database: shop, user: shop}
                kafka: {bootstrap-servers: "kafka.invalid:9092"}
                """);
        CliResult result = CliRunner.tailrace("dev", "--data=" + data, "--config=" + file);
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err()).contains("own.yml", "source.host", "source.user", "kafka.bootstrap-servers");
        assertThat(data.resolve("postgres")).doesNotExist();
        assertThat(CliRunner.tailrace("dev", "--data=" + data, "--config=" + file, "--kafka-port=19093")
                        .err())
                .contains("the file decides the ports");
    }

    @Test
    void rejectsKafkaPortZero() throws IOException {
        CliResult result = dev(0);
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err())
                .contains("kafka.bootstrap-servers must be 127.0.0.1:<port> with a port from 1 to 65535");
    }

    @Test
    void reportsUnusableDataDirectoryAsUserError() throws IOException {
        Path file = Files.createFile(data.resolve("file"));
        for (Path directory : List.of(file, file.resolve("below"))) {
            CliResult result = CliRunner.tailrace("dev", "--data", directory.toString());
            assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
            assertThat(result.err())
                    .contains(file.toString(), "ot a directory", "--data")
                    .doesNotContain("bug in");
        }
    }

    @Test
    void reportsFileErrorAsUserError() {
        StringWriter err = new StringWriter();
        CommandLine line = Tailrace.commandLine().setErr(new PrintWriter(err));
        new CliErrorHandler()
                .handleExecutionException(
                        new UncheckedIOException(new AccessDeniedException("/data")), line, line.parseArgs());
        assertThat(err.toString()).contains("/data: permission denied").doesNotContain("bug in");
    }

    @Test
    void rejectsHttpPortInUseBeforeStartingServers() throws IOException {
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Files.writeString(data.resolve("tailrace.yml"), """
                    namespace: dev
                    source: {port: %1$d, database: app, user: postgres}
                    kafka: {bootstrap-servers: "127.0.0.1:%1$d"}
                    http: {port: %1$d}
                    """.formatted(occupied.getLocalPort()));
            assertThat(CliRunner.tailrace("dev", "--data", data.toString()).err())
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
        CliResult result = CliRunner.tailrace("dev", "--data", data.toString());
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err()).contains("dev` runs one database", "keep one of them", "run --config");
    }

    @Test
    void runsCleanupWhenShutdownTimesOut() throws Exception {
        try (ChildJvm process = ChildJvm.of(HangingProcess.class).start()) {
            process.awaitLine("up", Duration.ofSeconds(30));
            process.terminate();
            assertThat(process.awaitExit(Duration.ofSeconds(20))).isEqualTo(ExitCodes.FAILED);
            assertThat(process.output()).anyMatch(line -> line.contains("last thing"));
        }
    }

    @Test
    void gracefulShutdownExitsWithVerbExitCode() throws Exception {
        try (ChildJvm process = ChildJvm.of(CooperativeProcess.class).start()) {
            process.awaitLine("up", Duration.ofSeconds(30));
            process.terminate();
            assertThat(process.awaitExit(Duration.ofSeconds(20))).isEqualTo(ExitCodes.OK);
        }
    }

    private CliResult dev(int kafkaPort) throws IOException {
        Files.writeString(data.resolve("tailrace.yml"), """
                namespace: dev
                source: {host: 127.0.0.1, port: 1, database: app, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "127.0.0.1:%d"}
                http: {port: 0}
                """.formatted(kafkaPort));
        return CliRunner.tailrace("dev", "--data", data.toString());
    }

    /** Exits when shutdown is requested. */
    static final class CooperativeProcess {
        public static void main(String[] arguments) throws InterruptedException {
            try (GracefulShutdown shutdown = GracefulShutdown.install()) {
                System.out.println("up");
                while (!shutdown.isRequestedWithin(Duration.ofSeconds(1))) {}
            }
            GracefulShutdown.exit(ExitCodes.OK);
        }
    }

    /** Ignores the shutdown request. */
    static final class HangingProcess {
        public static void main(String[] arguments) throws InterruptedException {
            GracefulShutdown shutdown = GracefulShutdown.install();
            shutdown.onStopTimeout(() -> System.out.println("last thing"));
            System.out.println("up");
            new CountDownLatch(1).await();
        }
    }
}
