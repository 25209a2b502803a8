package io.tailrace.cli.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.testkit.HangUpSignal;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests both meanings of SIGHUP, on a pseudo-terminal from util-linux's {@code script}. */
@EnabledOnOs(OS.LINUX)
@Tag("servers")
class ReloadSignalTest {

    private static final Path SCRIPT = Path.of("/usr/bin/script");

    @Test
    void reloadsWhileTerminalIsOpenAndStopsWhenItCloses(@TempDir Path directory) throws Exception {
        assumeTrue(Files.isExecutable(SCRIPT), "script is not installed");
        Path log = Files.createFile(directory.resolve("log"));
        ProcessBuilder builder = new ProcessBuilder(
                        SCRIPT.toString(), "-qc", "exec \"$JAVA\" \"$MAIN\" \"$LOG\"", "/dev/null")
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.command().addAll(0, HangUpSignal.RESTORING_WRAPPER);
        builder.environment()
                .putAll(Map.of(
                        "SHELL",
                        "/bin/sh",
                        "JAVA",
                        System.getProperty("java.home") + "/bin/java",
                        "CLASSPATH",
                        JavaProcess.CLASS_PATH,
                        "MAIN",
                        Service.class.getName(),
                        "LOG",
                        log.toString()));
        Process terminal = builder.start();
        List<ProcessHandle> started = List.of();
        try {
            awaitLines(log, "started");
            started = terminal.children().toList();
            new ProcessBuilder("kill", "-HUP", Long.toString(started.get(0).pid()))
                    .start()
                    .waitFor();
            awaitLines(log, "started", "reload");

            terminal.destroyForcibly();

            awaitLines(log, "started", "reload", "stopped");
        } finally {
            terminal.destroyForcibly();
            started.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static void awaitLines(Path log, String... expected) throws IOException {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> Files.readAllLines(log).size() >= expected.length);
        assertThat(Files.readAllLines(log)).containsExactly(expected);
    }

    /** Waits for signals like {@code tailrace run}. It reports to a file, which outlives the terminal. */
    static final class Service {

        private Service() {}

        public static void main(String[] arguments) throws Exception {
            try (GracefulShutdown shutdown = GracefulShutdown.install();
                    PrintStream log = new PrintStream(arguments[0], StandardCharsets.UTF_8)) {
                ReloadSignal.install(() -> log.println("reload"));
                log.println("started");
                shutdown.awaitRequest();
                log.println("stopped");
            }
        }
    }
}
