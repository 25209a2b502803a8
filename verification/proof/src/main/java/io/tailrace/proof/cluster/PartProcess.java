package io.tailrace.proof.cluster;

import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.JavaProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An instance of a part: a {@code tailrace run} process that keeps its name, port and files. Not thread-safe. */
final class PartProcess {

    private static final int HTTP_TIMEOUT_MILLIS = 5_000;

    /** {@code engine}, {@code router} or {@code executor}. */
    final String part;

    final String name;
    final int httpPort = LocalPorts.findFree();

    private final Function<PartProcess, JavaProcess> launcher;

    /** Null while the proof wants the instance to be down. */
    private @Nullable JavaProcess process;

    PartProcess(String part, String suffix, Function<PartProcess, JavaProcess> launcher) {
        this.part = part;
        this.name = part + "-" + suffix;
        this.launcher = launcher;
    }

    void start() {
        process = launcher.apply(this);
    }

    JavaProcess process() {
        return Objects.requireNonNull(process, () -> name + " is not running");
    }

    /** Returns the process for the caller to end. */
    JavaProcess release() {
        JavaProcess released = process();
        process = null;
        return released;
    }

    boolean hasEndedByItself() {
        return process != null && !process.isAlive();
    }

    /** Whether the readiness probe passes, which it also does for a standby. */
    boolean isReady() {
        return !readiness().isEmpty();
    }

    boolean isStandby() {
        return readiness().contains(" standby");
    }

    /** Returns the probe's report; empty unless the probe passes. */
    private String readiness() {
        try {
            HttpURLConnection http = (HttpURLConnection) URI.create("http://127.0.0.1:" + httpPort + "/health/ready")
                    .toURL()
                    .openConnection(Proxy.NO_PROXY);
            http.setConnectTimeout(HTTP_TIMEOUT_MILLIS);
            http.setReadTimeout(HTTP_TIMEOUT_MILLIS);
            try (InputStream body = http.getInputStream()) {
                return new String(body.readAllBytes(), StandardCharsets.UTF_8);
            } finally {
                http.disconnect();
            }
        } catch (IOException _) {
            return "";
        }
    }
}
