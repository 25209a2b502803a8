package io.tailrace.localservers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a leftover {@code postmaster.pid} whose process id now belongs to another process or thread, as after a
 * reboot. {@code pg_ctl} only checks that the id is in use, so it would signal that process and refuse to start a
 * server.
 */
final class StalePidFile {

    private static final Logger LOG = LoggerFactory.getLogger(StalePidFile.class);

    private static final Path PROCESSES = Path.of("/proc");

    private StalePidFile() {}

    static void deleteIfStale(Path data) {
        Path file = data.resolve("postmaster.pid");
        try {
            if (!Files.exists(file)) {
                return;
            }
            // The id is negative in single-user mode.
            long pid = Math.abs(Long.parseLong(
                    Files.readString(file).lines().findFirst().orElse("").strip()));
            if (isAnotherProcess(pid, data)) {
                LOG.warn("Process {} is not the PostgreSQL server of {}; deleting the stale postmaster.pid", pid, data);
                Files.deleteIfExists(file);
            }
        } catch (IOException | NumberFormatException e) {
            // The file is being written or deleted, or belongs to another user. pg_ctl reports any real problem.
            LOG.debug("Cannot check whether {} is stale", file, e);
        }
    }

    /**
     * Identifies server processes by their working directory, which is the data directory. Returns true only when
     * certain, because deleting a live server's file would let a second server start.
     */
    private static boolean isAnotherProcess(long pid, Path data) throws IOException {
        if (Files.exists(PROCESSES.resolve("self"))) {
            return !Files.isSameFile(PROCESSES.resolve(Long.toString(pid)).resolve("cwd"), data);
        }
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().command())
                .filter(command -> !command.contains("postgres"))
                .isPresent();
    }
}
