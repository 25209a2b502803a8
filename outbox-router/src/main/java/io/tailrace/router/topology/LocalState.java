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
 * What a router keeps on its own disk. A store goes on from the offset of its changelog at which it was left. The deletions of another
 * router since then stand there as tombstones, and these are compacted away in time: a store that was left before that would bring rows
 * back that were delivered long ago. So one that is too old is deleted, and read anew from its changelog.
 */
public final class LocalState {

    private static final Logger LOG = LoggerFactory.getLogger(LocalState.class);

    /** There is no changelog yet. */
    private static final long DEFAULT_MILLIS = Duration.ofHours(12).toMillis();

    private final Path directory;
    /** Of the stores of each task, when they were last in use. */
    private final Map<Path, FileTime> lastUsed = new HashMap<>();

    private LocalState(Path directory) {
        this.directory = directory;
    }

    /**
     * Looks at the directory before a topology is started on it.
     *
     * @throws StartRefused if stores cannot be kept there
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
     * Writes and deletes a file in the directory of the stores, or in its nearest parent that exists.
     *
     * @throws StartRefused if that fails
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
                "router.state-directory %s cannot be written: %s. Give it to the user of this process, or name another"
                        .formatted(directory.toAbsolutePath(), failed));
    }

    /** A refusal if Kafka Streams could not open the directory; otherwise the error itself. */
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

    /** A random id that is created once and lasts as long as the state directory. */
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

    /** RocksDB asks the variable first. */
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
            LOG.debug("State directory cannot be listed, Kafka Streams says what is wrong with it", failed);
        }
    }

    /**
     * Sets the times back. A start opens all stores, whosever tasks they are by now, and so makes them look young: a router that is
     * started again and again would keep one for ever.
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

    /** Half the time for which the changelogs keep tombstones: so old may a store be that goes on from where it was left. */
    static Duration oldest(Admin admin, List<TopicSpec> changelogs) {
        return changelogs.stream()
                .flatMap(spec -> Ask.setting(admin, spec.name(), TopicConfig.DELETE_RETENTION_MS_CONFIG).stream())
                .min(Long::compare)
                .map(LocalState::oldest)
                .orElse(Duration.ofMillis(DEFAULT_MILLIS));
    }

    /** The same for a known {@code delete.retention.ms}. */
    static Duration oldest(long tombstoneMillis) {
        return Duration.ofMillis(tombstoneMillis / 2);
    }
}
