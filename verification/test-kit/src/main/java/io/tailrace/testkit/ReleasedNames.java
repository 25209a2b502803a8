package io.tailrace.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * A file of names that releases have stored or printed, one on each line, which a build must keep. {@code
 * -Dnames.record} adds the build's new names to the file.
 */
public final class ReleasedNames {

    private final Path file;

    /** Selects a file by its path in the repository. */
    public ReleasedNames(String path) {
        this.file = Repository.path(path);
    }

    public List<String> lines() throws IOException {
        return Files.readAllLines(file);
    }

    /** Asserts that this build's lines include all of the file's. */
    public void assertKept(Collection<String> current) throws IOException {
        List<String> removed =
                lines().stream().filter(line -> !current.contains(line)).toList();
        if (!removed.isEmpty()) {
            throw new AssertionError(
                    "Stored data or users' scripts rely on these lines of %s, which this build lacks:\n%s"
                            .formatted(file.getFileName(), String.join("\n", removed)));
        }
        if (System.getProperty("names.record") != null) {
            Files.writeString(file, String.join("\n", new TreeSet<>(current)) + "\n");
        }
    }
}
