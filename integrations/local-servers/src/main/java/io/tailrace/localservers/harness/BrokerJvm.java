package io.tailrace.localservers.harness;

import io.tailrace.localservers.EmbeddedBroker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.utils.internals.Exit;

/** An embedded broker in a child JVM. After a kill it restarts on the same port and data. Not thread-safe. */
public class BrokerJvm implements AutoCloseable {

    static final String UP = "broker is up on port ";

    private final Path data;
    private final Map<String, String> settings;
    private final Function<List<String>, JavaProcess> launcher;
    private int port;
    private JavaProcess process;

    /**
     * Starts the broker and waits until it takes requests.
     *
     * @param launcher runs this class with the given arguments in a child JVM
     */
    public BrokerJvm(Path data, Map<String, String> settings, Function<List<String>, JavaProcess> launcher) {
        this.data = data;
        this.settings = Map.copyOf(settings);
        this.launcher = launcher;
        this.process = launch();
    }

    public String bootstrapServers() {
        return "127.0.0.1:" + port;
    }

    public JavaProcess process() {
        return process;
    }

    /** Sends SIGKILL and waits for the exit. */
    public void kill() {
        process.kill();
    }

    /** Restarts the broker after a kill and waits until it takes requests. */
    public void start() {
        process = launch();
    }

    @Override
    public void close() {
        kill();
    }

    private JavaProcess launch() {
        List<String> arguments = new ArrayList<>(List.of(data.toString(), Integer.toString(port)));
        settings.forEach((name, value) -> arguments.add(name + "=" + value));
        JavaProcess started = launcher.apply(arguments);
        try {
            String line = started.awaitLine(UP, Duration.ofMinutes(3));
            port = Integer.parseInt(line.substring(line.lastIndexOf(' ') + 1));
            return started;
        } catch (RuntimeException | Error e) {
            started.close();
            throw e;
        }
    }

    /** Arguments: the data directory, the port or 0, then settings. Halts when the parent's exit closes standard input. */
    public static void main(String[] arguments) throws IOException {
        EmbeddedBroker.Builder builder = EmbeddedBroker.builder()
                .dataDirectory(Path.of(arguments[0]))
                .port(Integer.parseInt(arguments[1]))
                .stopOnExit(false);
        for (int i = 2; i < arguments.length; i++) {
            String[] setting = arguments[i].split("=", 2);
            builder.setting(setting[0], setting[1]);
        }
        serve(builder);
    }

    /** Runs a broker until standard input ends. */
    static void serve(EmbeddedBroker.Builder builder) throws IOException {
        EmbeddedBroker broker = builder.start();
        // The start disables Kafka's exit. A broker with a JVM of its own must end at a fatal fault, such as a full
        // disk.
        Exit.Procedure halt = (status, _) -> Runtime.getRuntime().halt(status);
        Exit.setExitProcedure(halt);
        Exit.setHaltProcedure(halt);
        System.out.println(UP + broker.port());
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }
}
