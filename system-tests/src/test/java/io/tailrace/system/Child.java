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
final class Child {

    static final String MAIN = "io.tailrace.cli.Tailrace";

    private static final String LISTENS = "Metrics and health on ";
    private static final Duration READY_WITHIN = Duration.ofSeconds(90);

    private final ChildJvm jvm;

    private Child(ChildJvm jvm) {
        this.jvm = jvm;
    }

    /** Starts the part without waiting for it. */
    static Child start(Stage stage, Path config) {
        return new Child(cli("run", stage.text(), "--config", config.toString()));
    }

    /** Starts the part with an additional class path entry. */
    static Child start(Stage stage, Path config, Path classes) {
        return new Child(java().classPath(classes)
                .arguments("run", stage.text(), "--config", config.toString())
                .start());
    }

    /** Runs the command line in a child JVM. */
    static ChildJvm cli(String... arguments) {
        return java().arguments(arguments).start();
    }

    private static ChildJvm.Builder java() {
        return ChildJvm.of(MAIN)
                // Tests wait for lines on the child's stderr, but this module's configuration logs to a file.
                .property("logback.configurationFile", "logback.xml")
                .heap("384m");
    }

    /** Waits until the HTTP listener is up. The part may not be ready yet. */
    void awaitStarted() {
        jvm.awaitLine(LISTENS, READY_WITHIN);
    }

    /** Waits until the readiness probe succeeds. */
    void awaitReady() {
        String line = jvm.awaitLine(LISTENS, READY_WITHIN);
        URI ready = URI.create(
                line.substring(line.indexOf(LISTENS) + LISTENS.length()).strip() + "/health/ready");
        await("readiness of " + ready)
                .pollInterval(Duration.ofMillis(50))
                .atMost(READY_WITHIN)
                .until(() -> status(ready) == 200);
    }

    /** Returns all console output so far. */
    String console() {
        return String.join("\n", jvm.output());
    }

    String show(String path) {
        String line = jvm.awaitLine(LISTENS, READY_WITHIN);
        URI uri = URI.create(
                line.substring(line.indexOf(LISTENS) + LISTENS.length()).strip() + path);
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
                .atMost(READY_WITHIN)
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

    private int status(URI uri) throws IOException {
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
