package io.tailrace.testkit;

import io.tailrace.localservers.Directories;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.JavaProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A real schema registry for all tests of this JVM: Apicurio, in memory, in a child JVM behind a {@link TcpProxy}.
 * Thread-safe.
 *
 * <p>It starts slowly, and Maven downloads 100 MB for its first start, so a test that uses it has the tags {@code
 * servers} and {@code long}. Tests share its subjects and ids, so each names subjects of its own. It checks no
 * compatibility until a test {@linkplain #requireCompatibility asks for that}.
 */
public final class RegistryServer {

    /** Maven could not resolve all artifacts of the newer releases. */
    private static final String VERSION = "2.3.1.Final";

    private static final String NAME = "apicurio-registry-app";
    private static final String API = "/apis/ccompat/v6";
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private static @Nullable RegistryServer shared;

    private final Path jar = install();
    private final int port = LocalPorts.findFree();
    private final TcpProxy proxy = TcpProxy.to("127.0.0.1", port);
    private JavaProcess process = start(jar, port);

    private RegistryServer() {}

    /** Returns the registry, which the first call starts. Ends an outage that an earlier test has left. */
    public static synchronized RegistryServer shared() {
        RegistryServer server = shared;
        if (server == null) {
            server = new RegistryServer();
            shared = server;
        }
        server.endOutage();
        return server;
    }

    /** Returns the address of the Confluent-compatible API, which never changes. */
    public URI url() {
        return URI.create("http://127.0.0.1:" + proxy.port() + API);
    }

    /** Resets all connections and refuses new ones. The registry keeps its schemas. */
    public void beginOutage() {
        proxy.refuse();
    }

    public void endOutage() {
        proxy.resume();
    }

    /** Restarts the registry without any schema, so that it gives out the same ids again. As slow as the first start. */
    public synchronized void restartEmpty() {
        process.kill();
        process = start(jar, port);
    }

    /** Makes a subject that has a version refuse further ones that are not backward compatible. */
    public void requireCompatibility(String subject) {
        call("PUT", "/config/" + subject, "{\"compatibility\":\"BACKWARD\"}");
    }

    /**
     * Calls the API as another client would, also during an outage, and returns the answer. Fails unless that is 2xx.
     *
     * @param path such as {@code /subjects/orders/versions}
     */
    public String call(String method, String path, @Nullable String json) {
        try {
            // Not java.net.http, whose first use in a JVM fixes the headers that webhooks may set.
            HttpURLConnection http = (HttpURLConnection)
                    URI.create("http://127.0.0.1:" + port + API + path).toURL().openConnection(Proxy.NO_PROXY);
            http.setRequestMethod(method);
            http.setReadTimeout((int) TIMEOUT.toMillis());
            http.setRequestProperty("Accept", "application/vnd.schemaregistry.v1+json");
            if (json != null) {
                http.setRequestProperty("Content-Type", "application/vnd.schemaregistry.v1+json");
                http.setDoOutput(true);
                try (OutputStream body = http.getOutputStream()) {
                    body.write(json.getBytes(StandardCharsets.UTF_8));
                }
            }
            try (InputStream answer = http.getInputStream()) {
                return new String(answer.readAllBytes(), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("The registry refused " + method + " " + path, e);
        }
    }

    private static JavaProcess start(Path jar, int port) {
        List<String> arguments = new ArrayList<>(ChildJvm.QUICK_START);
        arguments.addAll(List.of(
                "-Xmx256m", "-Dquarkus.http.host=127.0.0.1", "-Dquarkus.http.port=" + port, "-jar", jar.toString()));
        JavaProcess started = new JavaProcess("the registry", "", arguments, null);
        started.awaitLine("Listening on", TIMEOUT);
        return started;
    }

    /** Unpacks the archive into the root's target directory, unless it is there, and returns the jar to run. */
    private static Path install() {
        Path home = Repository.path("target/" + NAME + "-" + VERSION);
        Path jar = home.resolve(NAME + "-" + VERSION + "-runner.jar");
        if (Files.exists(jar)) {
            return jar;
        }
        try {
            Path staging = Files.createTempDirectory(Files.createDirectories(Repository.path("target")), NAME);
            try {
                download(staging);
                Path unpacked = Files.createDirectory(staging.resolve("unpacked"));
                run(staging, "tar", "xzf", NAME + "-" + VERSION + "-all.tar.gz", "-C", unpacked.toString());
                Files.move(unpacked, home, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Directories.delete(staging);
            }
        } catch (IOException e) {
            // Another JVM may have been faster.
            if (!Files.exists(jar)) {
                throw new UncheckedIOException("Cannot install the registry in " + home, e);
            }
        }
        return jar;
    }

    private static void download(Path directory) throws IOException {
        run(
                directory,
                "mvn",
                "-B",
                "-q",
                // Turns off the further repositories that Apicurio's pom names.
                "-DskipDefault",
                "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy",
                "-Dartifact=io.apicurio:" + NAME + ":" + VERSION + ":tar.gz:all",
                "-DoutputDirectory=" + directory);
    }

    private static void run(Path directory, String... command) throws IOException {
        Path log = directory.resolve("output.log");
        Process child = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            if (!child.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) || child.exitValue() != 0) {
                throw new IOException(command[0] + " failed: " + Files.readString(log));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while waiting for " + command[0], e);
        } finally {
            child.destroyForcibly();
        }
    }
}
