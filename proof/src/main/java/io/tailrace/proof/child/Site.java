package io.tailrace.proof.child;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.embedded.harness.ConfigTree;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where everything is.
 *
 * @param postgresPort on the loopback address
 * @param bootstrapServers of the broker
 * @param maxBatchSize of the engine: small ones end within a COPY more often
 */
public record Site(int postgresPort, String bootstrapServers, int maxBatchSize) {

    /** Of the one database there is. */
    public static final String DATABASE = "proof";

    /** The session timeout of routers and executors. */
    public static final Duration SESSION = Duration.ofSeconds(4);

    /** How often a heartbeat goes through the log; more often than by default, so that there is more of them among the rows. */
    private static final String HEARTBEAT = "1s";

    /** What is not said here has its default. */
    public TailraceConfig config() {
        return read(file());
    }

    /** The settings that all parts share. */
    ConfigTree file() {
        return new ConfigTree(postgresPort, DATABASE, bootstrapServers)
                .set("source.sslmode", "disable")
                // With an odd number, a key's first and repeated deliveries go to different executors.
                .set("topics.partitions", 5)
                .set("engine.heartbeat-interval", HEARTBEAT)
                .set("engine.max-batch-size", maxBatchSize)
                .set("executor.retry", Map.of("base", "500ms", "cap", "2s"));
    }

    /** Kafka client properties that replace a silent group member after {@link #SESSION}, and one more property. */
    static Map<String, String> shortSession(String key, String value) {
        String timeout = Long.toString(SESSION.toMillis());
        return Map.of("session.timeout.ms", timeout, "heartbeat.interval.ms", "500", key, value);
    }

    static TailraceConfig read(ConfigTree file) {
        return ConfigReader.read(file.root(), Map.of(), new NoSurroundings()).match(config -> config, problems -> {
            throw new IllegalStateException("the proof's own configuration is refused: " + problems);
        });
    }

    /** The arguments of a child: this site's, then the given ones. */
    public List<String> arguments(Object... more) {
        return Stream.concat(Stream.of(postgresPort, bootstrapServers, maxBatchSize), Stream.of(more))
                .map(Object::toString)
                .toList();
    }

    static Site of(String[] arguments) {
        return new Site(Integer.parseInt(arguments[0]), arguments[1], Integer.parseInt(arguments[2]));
    }

    private static final class NoSurroundings implements Surroundings {

        @Override
        public Optional<String> variable(String name) {
            return Optional.empty();
        }

        @Override
        public String file(String path) throws IOException {
            throw new IOException("there are no files here");
        }
    }
}
