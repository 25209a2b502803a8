package io.tailrace.localservers.harness;

import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Three Kafka nodes in child JVMs, each a broker and a controller, with Kafka's default timeouts. A node restarts on
 * the same ports and data. SIGTERM starts its controlled shutdown. Not thread-safe.
 */
public final class BrokerCluster implements AutoCloseable {

    public static final List<Integer> NODES = List.of(1, 2, 3);

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    private final Path directory;
    private final BiFunction<String, List<String>, JavaProcess> launcher;
    private final String clusterId = Uuid.randomUuid().toString();
    private final List<Integer> ports = freePorts();
    private final List<Integer> controllerPorts = freePorts();
    private final Map<Integer, JavaProcess> processes = new TreeMap<>();

    /**
     * Starts nothing yet.
     *
     * @param launcher runs this class in a child JVM, given a name for the process and the arguments
     */
    public BrokerCluster(Path directory, BiFunction<String, List<String>, JavaProcess> launcher) {
        this.directory = directory;
        this.launcher = launcher;
    }

    public String bootstrapServers() {
        return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
    }

    /** Returns at once, because a node becomes ready only when a majority runs. */
    public void start(int node) {
        String name = "broker-" + node;
        List<String> arguments = List.of(
                directory.resolve(name).toString(),
                ports.get(node - 1).toString(),
                clusterId,
                Integer.toString(node),
                controllerPorts.stream().map(String::valueOf).collect(Collectors.joining(",")));
        processes.put(node, launcher.apply(name, arguments));
    }

    /** Waits until the node takes requests. */
    public void awaitStarted(int node) {
        process(node).awaitLine(BrokerJvm.UP, START_TIMEOUT);
    }

    public JavaProcess process(int node) {
        return Objects.requireNonNull(processes.get(node), "the node was never started");
    }

    @Override
    public void close() {
        processes.values().forEach(JavaProcess::kill);
    }

    private static List<Integer> freePorts() {
        return NODES.stream().map(_ -> LocalPorts.findFree()).toList();
    }

    /** Arguments: the data directory, the port, the cluster's id, the node's id and all controller ports. */
    public static void main(String[] arguments) throws IOException {
        List<Integer> controllerPorts =
                Stream.of(arguments[4].split(",", -1)).map(Integer::valueOf).toList();
        BrokerJvm.serve(EmbeddedBroker.builder()
                .dataDirectory(Path.of(arguments[0]))
                .port(Integer.parseInt(arguments[1]))
                .memberOf(new EmbeddedBroker.Quorum(arguments[2], Integer.parseInt(arguments[3]), controllerPorts)));
    }
}
