package io.tailrace.system;

import static org.awaitility.Awaitility.await;

import io.tailrace.testkit.ChildJvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/** An engine, router or executor that runs in a child JVM, started through the command line. Not thread-safe. */
final class ChildPart {

    static final String MAIN_CLASS = "io.tailrace.cli.Tailrace";

    private static final String LISTENER_LOG_PREFIX = "Metrics and health on ";
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(90);

    private final ChildJvm jvm;

    private ChildPart(ChildJvm jvm) {
        this.jvm = jvm;
    }

    /** Starts the part without waiting for it. */
    static ChildPart start(PipelineStage stage, Path config) {
        return new ChildPart(cli("run", stage.cliName(), "--config", config.toString()));
    }

    /** Starts the part with an additional class path entry. */
    static ChildPart start(PipelineStage stage, Path config, Path classes) {
        return new ChildPart(java().classPath(classes)
                .arguments("run", stage.cliName(), "--config", config.toString())
                .start());
    }

    /** Runs the command line in a child JVM. */
    static ChildJvm cli(String... arguments) {
        return java().arguments(arguments).start();
    }

    private static ChildJvm.Builder java() {
        return ChildJvm.of(MAIN_CLASS)
                // Tests wait for lines on the child's stderr, but this module's configuration logs to a file.
                .property("logback.configurationFile", "logback.xml")
                .heap("384m");
    }

    /** Waits until the HTTP listener is up. The part may not be ready yet. */
    void awaitStarted() {
        jvm.awaitLine(LISTENER_LOG_PREFIX, READY_TIMEOUT);
    }

    /** Waits until the readiness probe succeeds. */
    void awaitReady() {
        String line = jvm.awaitLine(LISTENER_LOG_PREFIX, READY_TIMEOUT);
        URI ready = URI.create(line.substring(line.indexOf(LISTENER_LOG_PREFIX) + LISTENER_LOG_PREFIX.length())
                        .strip() + "/health/ready");
        await("readiness of " + ready)
                .pollInterval(Duration.ofMillis(50))
                .atMost(READY_TIMEOUT)
                .until(() -> httpStatus(ready) == 200);
    }

    /** Returns all console output so far. */
    String console() {
        return String.join("\n", jvm.output());
    }

    String httpGet(String path) {
        String line = jvm.awaitLine(LISTENER_LOG_PREFIX, READY_TIMEOUT);
        URI uri = URI.create(line.substring(line.indexOf(LISTENER_LOG_PREFIX) + LISTENER_LOG_PREFIX.length())
                        .strip()
                + path);
        try (InputStream in = uri.toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until {@code count} console lines contain the text, and returns the last of them. */
    String awaitLine(int count, String text) {
        return await(count + " lines with \"" + text + "\"")
                .pollInterval(Duration.ofMillis(50))
                .atMost(READY_TIMEOUT)
                .until(
                        () -> jvm.output().stream()
                                .filter(line -> line.contains(text))
                                .toList(),
                        lines -> lines.size() >= count)
                .get(count - 1);
    }

    /** Sends SIGHUP. */
    void hangUp() {
        jvm.hangUp();
    }

    /** Sends SIGKILL. */
    void kill() {
        jvm.kill();
    }

    private int httpStatus(URI uri) throws IOException {
        if (!jvm.isAlive()) {
            throw new AssertionError("The child process exited unexpectedly:\n" + String.join("\n", jvm.output()));
        }
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }
}
