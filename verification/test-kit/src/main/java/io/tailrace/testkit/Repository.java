package io.tailrace.testkit;

import java.nio.file.Files;
import java.nio.file.Path;

/** Locates files of the repository, whichever module's directory a test runs in. */
public final class Repository {

    private static final Path ROOT = findRoot();

    private Repository() {}

    /** Resolves a path such as {@code docs/start.md} against the repository's root. */
    public static Path path(String name) {
        return ROOT.resolve(name);
    }

    private static Path findRoot() {
        Path directory = Path.of("").toAbsolutePath();
        while (!Files.exists(directory.resolve("docker-compose.yml"))) {
            directory = directory.getParent();
            if (directory == null) {
                throw new IllegalStateException(
                        "Cannot find the repository root: no parent directory contains docker-compose.yml");
            }
        }
        return directory;
    }
}
