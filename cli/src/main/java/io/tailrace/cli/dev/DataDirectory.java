package io.tailrace.cli.dev;

import io.tailrace.localservers.Directories;
import io.tailrace.runtime.config.DevPassword;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the data directory of {@code dev} or of a local run from other users and from Git. */
final class DataDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

    /** Their files hold payloads. PostgreSQL closes its directory itself. */
    private static final List<String> OPEN_DIRECTORIES = List.of("kafka", "state");

    private static final List<String> PRIVATE = List.of(
            "postgres", "kafka", "state", "copied-contracts", "lock", "pgpass", "pgpass.new", "console-address");

    private DataDirectory() {}

    /** In a directory that the user has other files in, such as a project, it protects only Tailrace's entries. */
    static void protect(Path directory) throws IOException {
        // Some versions of createDirectories refuse a link to a directory.
        Path data = (Files.isDirectory(directory) ? directory : Files.createDirectories(directory)).toRealPath();
        if (isOnlyTailraces(data)) {
            Directories.closeToOthers(data);
            Directories.ignoreInGit(data, List.of("*"));
            return;
        }
        Directories.ignoreInGit(data, PRIVATE.stream().map(name -> "/" + name).toList());
        for (String name : OPEN_DIRECTORIES) {
            Path each = data.resolve(name);
            Directories.closeToOthers(Files.isDirectory(each) ? each : Files.createDirectory(each));
        }
    }

    private static boolean isOnlyTailraces(Path data) throws IOException {
        if (Path.of("").toRealPath().startsWith(data)) {
            return false;
        }
        try (Stream<Path> entries = Files.list(data)) {
            return data.toString().contains("/.tailrace/")
                    || entries.map(entry -> entry.getFileName().toString())
                            .allMatch(name -> PRIVATE.contains(name)
                                    || List.of(DevConfig.FILE_NAME, ".gitignore")
                                            .contains(name));
        }
    }

    static Path passwordFile(Path data) {
        return data.resolve(DevPassword.FILE_NAME);
    }

    /** Lets the verbs and programs that read the user's own configuration file find the password, from any directory. */
    static void linkPassword(Path data, Path configFile, int port) {
        Path link = DevPassword.linkFor(configFile, port);
        try {
            Path folder = Files.createDirectories(link.resolveSibling(""));
            Files.deleteIfExists(link);
            Files.createSymbolicLink(link, passwordFile(data));
            Directories.ignoreInGit(folder, List.of("*"));
        } catch (IOException | UnsupportedOperationException e) {
            LOG.warn("Cannot create {}, so verbs may need PGPASSFILE={}: {}", link, passwordFile(data), e.toString());
        }
    }
}
