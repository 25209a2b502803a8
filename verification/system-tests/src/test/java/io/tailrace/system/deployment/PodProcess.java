package io.tailrace.system.deployment;

import com.fasterxml.jackson.databind.JsonNode;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.testkit.ChildJvm;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM that is started, probed and stopped as the kubelet would do it with a workload's pod. Its volumes are
 * directories below its own root, to which the paths in arguments and configuration are redirected. Not thread-safe.
 */
final class PodProcess {

    /** The status of a request that was not answered. */
    static final int NO_ANSWER = -1;

    private static final Pattern ADDRESS = Pattern.compile("Metrics and health on (\\S+)\\R");

    private static final Pattern ABSOLUTE_PATH = Pattern.compile("(?<=^|file:|\")/");

    private static final List<String> JVM_OPTIONS = List.of("-Xmx384m", "-Dlogback.configurationFile=logback.xml");

    private final KubernetesWorkload workload;
    private final String name;
    private final Path root;
    private final Process process;
    private @Nullable String address;
    private @Nullable CompletableFuture<Boolean> killed;

    /**
     * @param node the directory for all pods and persistent volumes
     * @param files the contents of the ConfigMap or Secret, by volume type and file name
     */
    PodProcess(KubernetesWorkload workload, String name, Path node, Map<String, Map<String, String>> files)
            throws IOException {
        this.workload = workload;
        this.name = name;
        this.root = Files.createTempDirectory(node, name);
        for (JsonNode mount : workload.container().required("volumeMounts")) {
            mount(mount, node, files);
        }
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(ChildJvm.QUICK_START);
        command.addAll(JVM_OPTIONS);
        command.add("-Djava.io.tmpdir=" + belowRoot("/tmp"));
        command.add(ChildPart.MAIN_CLASS);
        workload.container().required("args").forEach(argument -> command.add(belowRoot(argument.asText())));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(root.resolve("log").toFile());
        builder.environment().clear();
        builder.environment().put("CLASSPATH", JavaProcess.CLASS_PATH);
        for (JsonNode variable : workload.container().path("env")) {
            boolean isPodName =
                    variable.at("/valueFrom/fieldRef/fieldPath").asText().equals("metadata.name");
            String value = isPodName ? name : variable.required("value").asText();
            builder.environment().put(variable.required("name").asText(), value);
        }
        this.process = builder.start();
    }

    private void mount(JsonNode mount, Path node, Map<String, Map<String, String>> files) throws IOException {
        Path path = Path.of(belowRoot(mount.required("mountPath").asText()));
        JsonNode volume = KubernetesWorkload.namesake(workload.pod().path("volumes"), mount)
                .orElse(null);
        if (volume == null) {
            Path claim = node.resolve(mount.required("name").asText() + "-" + name);
            Files.createDirectories(path.getParent());
            Files.createSymbolicLink(path, Files.createDirectories(claim));
            return;
        }
        Files.createDirectories(path);
        for (Map.Entry<String, Map<String, String>> type : files.entrySet()) {
            if (volume.has(type.getKey())) {
                for (Map.Entry<String, String> file : type.getValue().entrySet()) {
                    Files.writeString(path.resolve(file.getKey()), belowRoot(file.getValue()));
                }
            }
        }
    }

    private String belowRoot(String text) {
        return ABSOLUTE_PATH.matcher(text).replaceAll(Matcher.quoteReplacement(root + "/"));
    }

    String name() {
        return name;
    }

    boolean isReady() throws IOException {
        return probe("readinessProbe") == 200;
    }

    /** Returns the HTTP status of one of the container's probes. */
    int probe(String probe) throws IOException {
        Matcher logged = ADDRESS.matcher(address == null ? log() : "");
        if (logged.find()) {
            address = logged.group(1);
        }
        if (address == null) {
            return NO_ANSWER;
        }
        JsonNode settings = workload.container().required(probe);
        URI uri = URI.create(address + settings.requiredAt("/httpGet/path").asText());
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
        connection.setReadTimeout(1000 * settings.required("timeoutSeconds").asInt());
        try {
            return connection.getResponseCode();
        } catch (IOException _) {
            return NO_ANSWER;
        } finally {
            connection.disconnect();
        }
    }

    /** Fails if the process has ended by itself, or if a probe that restarts containers reports a failure. */
    void assertNeedsNoRestart() throws IOException {
        if (killed == null && (!process.isAlive() || probe("startupProbe") > 200 || probe("livenessProbe") > 200)) {
            throw new AssertionError(name + " would be restarted:\n" + log());
        }
    }

    /** Sends SIGTERM, and SIGKILL after the grace period. Does not wait. */
    void terminate() {
        process.destroy();
        killed = process.onExit()
                .thenApply(_ -> false)
                .orTimeout(workload.gracePeriod().toSeconds(), TimeUnit.SECONDS)
                .exceptionally(_ -> {
                    process.destroyForcibly();
                    return true;
                });
    }

    /** After {@link #terminate}, waits for the end of the process or of its grace period. */
    boolean neededKill() {
        return killed != null && killed.join();
    }

    int awaitExit(Duration timeout) throws IOException, InterruptedException {
        if (!process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS)) {
            throw new AssertionError(name + " did not end:\n" + log());
        }
        return process.exitValue();
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }

    String log() throws IOException {
        return Files.readString(root.resolve("log"));
    }
}
