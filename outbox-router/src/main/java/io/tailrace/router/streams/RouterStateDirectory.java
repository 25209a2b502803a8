package io.tailrace.router.streams;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.topic.TopicSpec;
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
import org.apache.kafka.common.Uuid;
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
public final class RouterStateDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(RouterStateDirectory.class);

    /** Applies while no changelog exists. */
    private static final long DEFAULT_MAX_AGE_MILLIS = Duration.ofHours(12).toMillis();

    private final Path directory;
    /** The modification time of each task directory before this start. */
    private final Map<Path, FileTime> lastUsed = new HashMap<>();

    private RouterStateDirectory(Path directory) {
        this.directory = directory;
    }

    /**
     * Creates and checks the directory, and records the age of its stores. Call this before the topology is started.
     *
     * @throws StartRefused if the directory is not writable or RocksDB cannot be loaded
     */
    static RouterStateDirectory prepare(TailraceConfig config) {
        Path root = config.router().stateDirectory();
        try {
            Files.createDirectories(root);

        } catch (IOException error) {
            throw unwritable(root, error);
        }
        check(config);
        RouterStateDirectory state =
                new RouterStateDirectory(root.resolve(config.namespace().routerApplicationId()));
        state.recordModifiedTimes();
        return state;
    }

    /**
     * Checks that the state directory, or its nearest existing parent, is writable and that RocksDB can be loaded.
     *
     * @throws StartRefused if either check fails
     */
    public static void check(TailraceConfig config) {
        Path root = config.router().stateDirectory().toAbsolutePath();
        Path nearest = root.resolve(config.namespace().routerApplicationId());
        while (!Files.exists(nearest, LinkOption.NOFOLLOW_LINKS)) {
            nearest = Objects.requireNonNull(nearest.getParent());
        }
        try {
            Files.delete(Files.createTempFile(nearest, "tailrace", ".probe"));
        } catch (IOException error) {
            throw unwritable(root, error);
        }
        loadRocksDb();
    }

    private static StartRefused unwritable(Path directory, Exception error) {
        return new StartRefused(
                "router.state-directory %s cannot be written: %s. Grant this process write access, or choose another directory"
                        .formatted(directory.toAbsolutePath(), error),
                error);
    }

    /** Whether a file could not be used, as on a full disk or without a free file descriptor. */
    public static boolean mayPass(StartRefused refused) {
        return FailureKinds.hasCause(refused, IOException.class)
                || FailureKinds.hasCause(refused, ProcessorStateException.class);
    }

    /** Returns a {@link StartRefused} if Kafka Streams could not open the directory; otherwise the given error. */
    RuntimeException translateError(StreamsException error) {
        // Kafka Streams has no exception type for a directory that is locked.
        if (String.valueOf(error.getMessage()).contains("same state directory")) {
            return new StartRefused(
                    "router.state-directory: %s is in use by another router. Stop that router, or give each router a directory of its own"
                            .formatted(directory.toAbsolutePath()));
        }
        return FailureKinds.hasCause(error, ProcessorStateException.class) ? unwritable(directory, error) : error;
    }

    /**
     * Deletes the stores if they were written before Kafka lost its data, or for another cluster. Kafka Streams would
     * keep them beside an empty changelog, and deliver their rows a second time. The id of the operations topic
     * identifies the data, because a rebuilt cluster may reuse its cluster id. The oldest stores record none.
     *
     * @param deleteStores runs before the new id is recorded, so that a crash repeats it
     */
    void bindTo(Uuid operationsTopicId, Runnable deleteStores) {
        Path file = directory.resolveSibling(directory.getFileName() + ".topic-id");
        try {
            String recorded = Files.exists(file) ? Files.readString(file).strip() : "";
            if (recorded.equals(operationsTopicId.toString())) {
                return;
            }
            if (!recorded.isEmpty()) {
                LOG.warn(
                        "The state stores in {} belong to topics that Kafka no longer has; they are rebuilt",
                        directory);
                deleteStores.run();
                lastUsed.clear();
            }
            Files.writeString(file, operationsTopicId.toString());
        } catch (IOException error) {
            throw unwritable(directory, error);
        }
    }

    /**
     * Deletes the stores of a router that did not stop cleanly, and marks the directory as in use. Such stores can hold
     * uncommitted rows. Kafka Streams would delete each of them too, but only after its task is assigned, while its keys
     * wait.
     */
    void discardAfterCrash(Runnable deleteStores) {
        try {
            if (Files.exists(inUseMarker())) {
                LOG.info("The last router in {} did not stop cleanly; its stores are rebuilt from Kafka", directory);
                deleteStores.run();
                lastUsed.clear();
            }
            Files.writeString(inUseMarker(), "");
        } catch (IOException error) {
            throw unwritable(directory, error);
        }
    }

    /** Lets the next start reuse the stores. */
    void recordCleanStop() {
        try {
            Files.deleteIfExists(inUseMarker());
        } catch (IOException error) {
            LOG.info("Cannot delete {}, so the next start rebuilds the stores: {}", inUseMarker(), error.toString());
        }
    }

    private Path inUseMarker() {
        return directory.resolveSibling(directory.getFileName() + ".in-use");
    }

    /** Returns a random id that is generated once and stored in the state directory. */
    static String directoryId(TailraceConfig config) {
        Path root = config.router().stateDirectory();
        Path file = root.resolve(config.namespace().routerApplicationId() + ".id");
        try {
            if (!Files.exists(file) || Files.size(file) == 0) {
                Files.createDirectories(root);
                Files.writeString(file, UUID.randomUUID().toString());
            }
            return Files.readString(file).strip();
        } catch (IOException error) {
            throw unwritable(root, error);
        }
    }

    private static void loadRocksDb() {
        try {
            RocksDB.loadLibrary();
        } catch (RuntimeException | LinkageError error) {
            throw new StartRefused(
                    ("RocksDB, which keeps the router's stores, cannot load its library (%s). It is unpacked to %s,"
                                    + " which must be writable and not mounted noexec: name another directory with the environment"
                                    + " variable ROCKSDB_SHAREDLIB_DIR or with -Djava.io.tmpdir")
                            .formatted(
                                    FailureKinds.causes(error)
                                            .reduce((_, inner) -> inner)
                                            .orElse(error),
                                    libraryDirectory()),
                    error);
        }
    }

    /** RocksDB prefers the environment variable to the system property. */
    private static String libraryDirectory() {
        String configured = System.getenv("ROCKSDB_SHAREDLIB_DIR");
        return configured == null || configured.isEmpty() ? System.getProperty("java.io.tmpdir", "/tmp") : configured;
    }

    private void recordModifiedTimes() {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> tasks = Files.list(directory)) {
            for (Path task : tasks.filter(Files::isDirectory).toList()) {
                lastUsed.put(task, Files.getLastModifiedTime(task));
            }
        } catch (IOException error) {
            LOG.debug("Cannot list the state directory; Kafka Streams will report the cause", error);
        }
    }

    /**
     * Restores the modification times after a start. Kafka Streams opens all stores then, even those of other
     * instances' tasks, so frequent restarts would keep an outdated store forever.
     */
    void restoreModifiedTimes() {
        lastUsed.forEach((task, time) -> {
            try {
                if (Files.isDirectory(task)) {
                    Files.setLastModifiedTime(task, time);
                }
            } catch (IOException e) {
                LOG.debug("Cannot restore the modification time of state directory {}", task, e);
            }
        });
    }

    /** Returns the maximum age of a reusable store: half of the changelogs' tombstone retention. */
    static Duration maxStoreAge(Admin admin, List<TopicSpec> changelogs) {
        return changelogs.stream()
                .flatMap(spec ->
                        AdminCalls.topicSetting(admin, spec.name(), TopicConfig.DELETE_RETENTION_MS_CONFIG).stream())
                .min(Long::compare)
                .map(RouterStateDirectory::maxStoreAge)
                .orElse(Duration.ofMillis(DEFAULT_MAX_AGE_MILLIS));
    }

    /** Returns the maximum age of a reusable store for a given {@code delete.retention.ms}. */
    public static Duration maxStoreAge(long tombstoneMillis) {
        return Duration.ofMillis(tombstoneMillis / 2);
    }
}
