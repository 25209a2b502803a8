package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.system.fixture.RepositoryFiles;
import io.tailrace.testkit.Stack;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Distributed Kafka Connect workers in child JVMs, configured by the files in {@code connect-config}. They load the
 * connector from the packaged plugin; their class path has only Kafka and its libraries. Not thread-safe.
 */
final class ConnectCluster implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(150);

    static final String CONNECTOR = "/connectors/tailrace-capture-shop";

    private static final Pattern WORKER_JARS = Pattern.compile(
            ".*/(org/apache/kafka/(connect-|kafka-clients)|org/eclipse/jetty/|org/glassfish/|jakarta/|javax/|com/sun/activation/"
                    + "|com/fasterxml/|io/github/classgraph/|org/apache/maven/|org/codehaus/plexus/|org/bitbucket/|io/swagger/"
                    + "|org/javassist/|org/apache/commons/commons-lang3/|at/yawk/lz4/).*");

    private final Stack stack;
    private final Path directory;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    /** The workers that respond, by the id in Connect's status. */
    private final Map<String, JavaProcess> workers = new LinkedHashMap<>();

    private final List<JavaProcess> started = new ArrayList<>();
    private final int metricsPort = LocalPorts.findFree();

    ConnectCluster(Stack stack, Path directory) throws IOException {
        this.stack = stack;
        this.directory = directory;
        Path archive = RepositoryFiles.path("integrations/connect/target/tailrace-connect.zip");
        assertThat(archive).as("the plugin, which `mvn package` builds").exists();
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve("plugins").resolve(entry.getName());
                if (!entry.isDirectory()) {
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
        }
    }

    /** Starts a worker on a new port, without waiting for it. */
    void addWorker() throws IOException {
        String id = "127.0.0.1:" + LocalPorts.findFree();
        Properties settings = new Properties();
        RepositoryFiles.properties("connect-config/worker.properties")
                .forEach((key, value) -> settings.put(key, value.replace("shop.", stack.namespace() + ".")));
        settings.putAll(Map.of(
                "bootstrap.servers",
                stack.bootstrapServers(),
                "listeners",
                "http://" + id,
                "plugin.path",
                directory.resolve("plugins").toString(),
                "plugin.discovery",
                "service_load",
                "offset.storage.partitions",
                "1",
                "status.storage.partitions",
                "1",
                "session.timeout.ms",
                "6000",
                "heartbeat.interval.ms",
                "500"));
        Path file = directory.resolve("worker-" + started.size() + ".properties");
        try (Writer writer = Files.newBufferedWriter(file)) {
            settings.store(writer, null);
        }
        JavaProcess worker = new JavaProcess(
                "worker " + id,
                workerClassPath(),
                List.of(
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                        "-Dorg.slf4j.simpleLogger.log.io.tailrace=info",
                        "org.apache.kafka.connect.cli.ConnectDistributed",
                        file.toString()),
                null);
        started.add(worker);
        workers.put(id, worker);
    }

    String metrics() throws IOException, InterruptedException {
        return http.send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + metricsPort + "/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Kafka's distribution has an older SLF4J and Jackson than this build. */
    private static String workerClassPath() {
        Stream<String> older = Stream.of(
                        "worker-logging/*",
                        "oldest-libraries/jackson-core.jar",
                        "oldest-libraries/jackson-databind.jar",
                        "oldest-libraries/jackson-annotations.jar")
                .map(name -> RepositoryFiles.path("verification/system-tests/target/" + name)
                        .toString());
        Stream<String> kafka = Pattern.compile(File.pathSeparator)
                .splitAsStream(JavaProcess.CLASS_PATH)
                .filter(WORKER_JARS.asMatchPredicate());
        return Stream.concat(older, kafka).collect(Collectors.joining(File.pathSeparator));
    }

    /** Returns a shipped request to create the connector, pointed at the test's servers. */
    ObjectNode connector(String file) throws IOException {
        ObjectNode request = (ObjectNode) RepositoryFiles.json("connect-config/" + file);
        request.withObjectProperty("config")
                .put("tailrace.namespace", stack.namespace())
                .put("tailrace.source.host", "127.0.0.1")
                .put("tailrace.source.port", Integer.toString(stack.postgres().port()))
                .put("tailrace.source.database", stack.database())
                .put("tailrace.source.user", "postgres")
                .put("tailrace.source.password", stack.postgres().password())
                .put("tailrace.kafka.bootstrap-servers", stack.bootstrapServers())
                .put("tailrace.engine.heartbeat-interval", "500ms")
                .put("tailrace.http.port", Integer.toString(metricsPort));
        return request;
    }

    /** Sends a request to the oldest worker, and repeats it while the cluster starts or rebalances. */
    HttpResponse<String> send(String method, String path, String body) {
        return await(method + " " + path)
                .pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .failFast(this::requireWorkersAlive)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(
                        () -> http.send(
                                HttpRequest.newBuilder(URI.create("http://"
                                                + workers.keySet().iterator().next() + path))
                                        .header("Content-Type", "application/json")
                                        .timeout(Duration.ofSeconds(30))
                                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                                        .build(),
                                HttpResponse.BodyHandlers.ofString()),
                        response -> response.statusCode() < 404 || wasCreatedByEarlierTry(response));
    }

    /** A request that timed out on a busy machine may still have created the connector. */
    private static boolean wasCreatedByEarlierTry(HttpResponse<String> response) {
        return response.statusCode() == 409 && response.body().contains("already exists");
    }

    /** Sends a request that must succeed. */
    void call(String method, String path, String body) {
        HttpResponse<String> response = send(method, path, body);
        if (!wasCreatedByEarlierTry(response)) {
            assertThat(response.statusCode()).as(response.body()).isLessThan(300);
        }
    }

    /** Waits until the task has this state on a worker that responds, and returns its status. */
    JsonNode awaitTask(String state) {
        return await("a task that is " + state)
                .atMost(TIMEOUT)
                .pollInSameThread()
                .until(this::task, task -> {
                    String actual = task.path("state").asText();
                    if (actual.equals("FAILED") && !state.equals(actual)) {
                        throw new AssertionError(task.path("trace").asText());
                    }
                    return actual.equals(state)
                            && workers.containsKey(task.path("worker_id").asText());
                });
    }

    JsonNode task() throws IOException {
        return new ObjectMapper()
                .readTree(send("GET", CONNECTOR + "/status", "").body())
                .at("/tasks/0");
    }

    /** Returns the worker of the running task, and sends it no further requests. */
    JavaProcess detachWorkerOfTask() {
        return Objects.requireNonNull(
                workers.remove(awaitTask("RUNNING").path("worker_id").asText()));
    }

    /** Returns a worker without the task, and sends it no further requests. */
    JavaProcess detachOtherWorker() {
        String busy = awaitTask("RUNNING").path("worker_id").asText();
        String other = workers.keySet().stream()
                .filter(id -> !id.equals(busy))
                .findFirst()
                .orElseThrow();
        return Objects.requireNonNull(workers.remove(other));
    }

    /** The output of all workers so far. */
    List<String> output() {
        return started.stream().flatMap(worker -> worker.output().stream()).toList();
    }

    private void requireWorkersAlive() {
        workers.values()
                .forEach(worker -> assertThat(worker.isAlive())
                        .as(() -> String.join("\n", worker.output()))
                        .isTrue());
    }

    @Override
    public void close() {
        started.forEach(JavaProcess::kill);
    }
}
