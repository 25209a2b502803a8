package io.tailrace.proof.child;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.harness.ConfigTree;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The server addresses, batch size and partition count that a crash test passes to every child JVM.
 *
 * @param postgresPort a port on the loopback address
 * @param maxBatchSize the engine's batch size; small batches end inside a COPY more often
 */
public record ChildSettings(int postgresPort, String bootstrapServers, int maxBatchSize, int partitions) {

    public static final String DATABASE = "proof";

    /** The session timeout of routers and executors. */
    public static final Duration SESSION_TIMEOUT = Duration.ofSeconds(4);

    /** Shorter than the default, so that more heartbeats are interleaved with the rows. */
    private static final String HEARTBEAT_INTERVAL = "1s";

    public TailraceConfig config() {
        return read(file());
    }

    /** The settings that all parts share. */
    ConfigTree file() {
        return new ConfigTree(postgresPort, DATABASE, bootstrapServers)
                .set("source.sslmode", "disable")
                .set("topics.partitions", partitions)
                .set("engine.heartbeat-interval", HEARTBEAT_INTERVAL)
                .set("engine.max-batch-size", maxBatchSize)
                .set("executor.retry", Map.of("base", "500ms", "cap", "2s"));
    }

    /** Kafka client properties that replace a silent group member after {@link #SESSION_TIMEOUT}, and one more property. */
    static Map<String, String> shortSession(String key, String value) {
        String timeout = Long.toString(SESSION_TIMEOUT.toMillis());
        return Map.of("session.timeout.ms", timeout, "heartbeat.interval.ms", "500", key, value);
    }

    static TailraceConfig read(ConfigTree file) {
        return ConfigReader.readOrThrow(file.root());
    }

    /** Returns these settings as command-line arguments, followed by the given ones. */
    public List<String> arguments(Object... extra) {
        return Stream.concat(Stream.of(postgresPort, bootstrapServers, maxBatchSize, partitions), Stream.of(extra))
                .map(Object::toString)
                .toList();
    }

    static ChildSettings parse(String[] arguments) {
        return new ChildSettings(
                Integer.parseInt(arguments[0]),
                arguments[1],
                Integer.parseInt(arguments[2]),
                Integer.parseInt(arguments[3]));
    }
}
