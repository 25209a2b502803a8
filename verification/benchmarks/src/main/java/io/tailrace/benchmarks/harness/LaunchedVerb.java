package io.tailrace.benchmarks.harness;

import io.tailrace.embedded.harness.Wait;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A verb that runs through {@code ./tailrace}, and so with the JVM options that a user gets. Not thread-safe. */
public final class LaunchedVerb implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final String name;
    private final Path log;
    private final Process process;
    private final Thread stopOnExit;

    /** @param log the file that takes its output; the verb runs in the same directory */
    public LaunchedVerb(Path log, String... arguments) throws IOException {
        this.name = "tailrace " + String.join(" ", arguments);
        this.log = log;
        ProcessBuilder builder = new ProcessBuilder(Checkout.launcher().toString())
                .directory(log.resolveSibling(".").toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.command().addAll(List.of(arguments));
        this.process = builder.start();
        this.stopOnExit = new Thread(process::destroy);
        Runtime.getRuntime().addShutdownHook(stopOnExit);
    }

    /** Lets the launcher build the checkout if it must, so that no measurement includes the build. */
    public static void build(Path log) throws IOException, InterruptedException {
        try (LaunchedVerb version = new LaunchedVerb(log, "--version")) {
            if (version.process.waitFor() != 0) {
                throw version.failure("failed");
            }
        }
    }

    /** Waits for a sign that the verb is ready. Fails if it ends first. */
    public void awaitReady(Wait.Condition<IOException> isReady) throws IOException {
        if (!Wait.until(TIMEOUT, 50, () -> !process.isAlive() || isReady.holds())) {
            throw failure("was not ready in time");
        }
        requireAlive();
    }

    public String output() throws IOException {
        return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
    }

    /** The CPU time of the JVM, which has replaced the launcher's shell. */
    public Duration cpuTime() throws IOException {
        requireAlive();
        return process.info().totalCpuDuration().orElseThrow();
    }

    /** Stops the verb with SIGTERM, so that it also stops its servers. */
    @Override
    public void close() {
        process.destroy();
        process.onExit()
                .completeOnTimeout(process, TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join()
                .destroyForcibly();
        Runtime.getRuntime().removeShutdownHook(stopOnExit);
    }

    private void requireAlive() throws IOException {
        if (!process.isAlive()) {
            throw failure("ended with code " + process.exitValue());
        }
    }

    private IllegalStateException failure(String problem) throws IOException {
        return new IllegalStateException("`%s` %s; its output:%n%s".formatted(name, problem, output()));
    }
}
