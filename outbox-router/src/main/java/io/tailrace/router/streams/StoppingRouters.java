package io.tailrace.router.streams;

import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.KafkaException;

/**
 * The routers of this process that were told to stop, but still hold the lock on their state directory.
 *
 * <p>A stream thread that waits for Kafka can outlast the router's {@code close}. A successor in the same process, as
 * after the restart of an application context, must wait for it, and not take it for a second router. Thread-safe.
 */
public final class StoppingRouters {

    private static final Set<Path> DIRECTORIES = ConcurrentHashMap.newKeySet();

    private StoppingRouters() {}

    /**
     * Checks that no predecessor holds the state directory.
     *
     * @throws StillStopping if one does; the start can be repeated
     */
    public static void requireNone(TailraceConfig config) {
        Path directory = directoryOf(config);
        if (DIRECTORIES.contains(directory)) {
            throw new StillStopping(directory);
        }
    }

    static void add(TailraceConfig config) {
        DIRECTORIES.add(directoryOf(config));
    }

    static void remove(TailraceConfig config) {
        DIRECTORIES.remove(directoryOf(config));
    }

    private static Path directoryOf(TailraceConfig config) {
        return config.router()
                .stateDirectory()
                .resolve(config.namespace().routerApplicationId())
                .toAbsolutePath()
                .normalize();
    }

    /** Its message is the whole explanation. */
    public static final class StillStopping extends KafkaException {

        private static final long serialVersionUID = 1L;

        private StillStopping(Path directory) {
            super("the previous router of this process is still stopping, and holds " + directory);
        }
    }
}
