package io.tailrace.router.topology;

import io.tailrace.broker.Ask;
import io.tailrace.broker.Failures;
import io.tailrace.broker.TopicSpec;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.errors.StreamsException;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the router's local state directory and determines when its stores are too old to reuse.
 *
 * <p>A reused store catches up from its last changelog offset. If compaction has since removed tombstones, the store
 * would bring back rows that another router has delivered. Such a store is deleted and rebuilt from its changelog.
 */
public final class LocalState {

    private static final Logger LOG = LoggerFactory.getLogger(LocalState.class);

    /** Applies while no changelog exists. */
    private static final long DEFAULT_MILLIS = Duration.ofHours(12).toMillis();

    private final Path directory;
    /** The modification time of each task directory before this start. */
    private final Map<Path, FileTime> lastUsed = new HashMap<>();

    private LocalState(Path directory) {
        this.directory = directory;
    }

    /**
     * Creates and checks the directory, and records the age of its stores. Call this before the topology is started.
     *
     * @throws StartRefused if the directory is not writable or RocksDB cannot be loaded
     */
    static LocalState of(TailraceConfig config) {
        Path all = config.router().stateDirectory();
        try {
            Files.createDirectories(all);

        } catch (IOException failed) {
            throw unwritable(all, failed);
        }
        check(config);
        LocalState state = new LocalState(all.resolve(config.namespace().routerApplicationId()));
        state.look();
        return state;
    }

    /**
     * Checks that the state directory, or its nearest existing parent, is writable and that RocksDB can be loaded.
     *
     * @throws StartRefused if either check fails
     */
    public static void check(TailraceConfig config) {
        Path all = config.router().stateDirectory().toAbsolutePath();
        Path nearest = all.resolve(config.namespace().routerApplicationId());
        while (!Files.exists(nearest, LinkOption.NOFOLLOW_LINKS)) {
            nearest = Objects.requireNonNull(nearest.getParent());
        }
        try {
            Files.delete(Files.createTempFile(nearest, "tailrace", ".probe"));
        } catch (IOException failed) {
            throw unwritable(all, failed);
        }
        loadLibrary();
    }

    private static StartRefused unwritable(Path directory, Exception failed) {
        return new StartRefused(
                "router.state-directory %s cannot be written: %s. Grant this process write access, or choose another directory"
                        .formatted(directory.toAbsolutePath(), failed));
    }

    /** Returns a {@link StartRefused} if Kafka Streams could not open the directory; otherwise the given error. */
    RuntimeException explain(StreamsException failed) {
        // Kafka Streams has no exception type for a directory that is locked.
        if (String.valueOf(failed.getMessage()).contains("same state directory")) {
            return new StartRefused(
                    "router.state-directory: %s is in use by another router. Stop that router, or give each router a directory of its own"
                            .formatted(directory.toAbsolutePath()));
        }
        return Failures.causes(failed).anyMatch(ProcessorStateException.class::isInstance)
                ? unwritable(directory, failed)
                : failed;
    }

    /** Returns a random id that is generated once and stored in the state directory. */
    static String id(TailraceConfig config) {
        Path all = config.router().stateDirectory();
        Path file = all.resolve(config.namespace().routerApplicationId() + ".id");
        try {
            if (!Files.exists(file) || Files.size(file) == 0) {
                Files.createDirectories(all);
                Files.writeString(file, UUID.randomUUID().toString());
            }
            return Files.readString(file).strip();
        } catch (IOException failed) {
            throw unwritable(all, failed);
        }
    }

    private static void loadLibrary() {
        try {
            RocksDB.loadLibrary();
        } catch (RuntimeException | LinkageError failed) {
            throw new StartRefused(
                    ("RocksDB, which keeps the router's stores, cannot load its library (%s). It is unpacked to %s,"
                                    + " which must be writable and not mounted noexec: name another directory with the environment"
                                    + " variable ROCKSDB_SHAREDLIB_DIR or with -Djava.io.tmpdir")
                            .formatted(
                                    Failures.causes(failed)
                                            .reduce((outer, inner) -> inner)
                                            .orElse(failed),
                                    unpackedTo()));
        }
    }

    /** RocksDB prefers the environment variable to the system property. */
    private static String unpackedTo() {
        String named = System.getenv("ROCKSDB_SHAREDLIB_DIR");
        return named == null || named.isEmpty() ? System.getProperty("java.io.tmpdir", "/tmp") : named;
    }

    private void look() {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> tasks = Files.list(directory)) {
            for (Path task : tasks.filter(Files::isDirectory).toList()) {
                lastUsed.put(task, Files.getLastModifiedTime(task));
            }
        } catch (IOException failed) {
            LOG.debug("Cannot list the state directory; Kafka Streams will report the cause", failed);
        }
    }

    /**
     * Restores the modification times after a start. Kafka Streams opens all stores then, even those of other
     * instances' tasks, so frequent restarts would keep an outdated store forever.
     */
    void started() {
        lastUsed.forEach((task, at) -> {
            try {
                if (Files.isDirectory(task)) {
                    Files.setLastModifiedTime(task, at);
                }
            } catch (IOException gone) {
                LOG.debug("{} was deleted meanwhile", task, gone);
            }
        });
    }

    /** Returns the maximum age of a reusable store: half of the changelogs' tombstone retention. */
    static Duration oldest(Admin admin, List<TopicSpec> changelogs) {
        return changelogs.stream()
                .flatMap(spec -> Ask.setting(admin, spec.name(), TopicConfig.DELETE_RETENTION_MS_CONFIG).stream())
                .min(Long::compare)
                .map(LocalState::oldest)
                .orElse(Duration.ofMillis(DEFAULT_MILLIS));
    }

    /** Returns the maximum age of a reusable store for a given {@code delete.retention.ms}. */
    static Duration oldest(long tombstoneMillis) {
        return Duration.ofMillis(tombstoneMillis / 2);
    }
}
