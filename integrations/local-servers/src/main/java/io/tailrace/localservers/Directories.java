package io.tailrace.localservers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and deletes the data and cache directories of embedded servers. */
public final class Directories {

    private static final Logger LOG = LoggerFactory.getLogger(Directories.class);

    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    private Directories() {}

    public static Path createTemporary(String prefix) {
        try {
            return Files.createTempDirectory(prefix);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot create a temporary directory", e);
        }
    }

    static Path create(Path directory) {
        try {
            return Files.createDirectories(directory.toAbsolutePath().normalize());
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot create the directory " + directory + ": " + e, e);
        }
    }

    /**
     * Creates a directory for executables in a shared location such as {@code /tmp}.
     *
     * @throws EmbeddedStartException if another user owns the directory or can write to it
     */
    static Path createPrivate(Path directory) {
        try {
            try {
                Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
            } catch (FileAlreadyExistsException known) {
                // The checks below also cover an existing directory.
            }
            PosixFileAttributes attributes =
                    Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            Path probe = Files.createTempFile("tailrace-", ".owner");
            UserPrincipal user = Files.getOwner(probe);
            Files.delete(probe);
            boolean othersWrite = attributes.permissions().contains(PosixFilePermission.GROUP_WRITE)
                    || attributes.permissions().contains(PosixFilePermission.OTHERS_WRITE);
            if (!attributes.isDirectory() || !attributes.owner().equals(user) || othersWrite) {
                throw new EmbeddedStartException(
                        "%s belongs to %s, or other users may write to it. Choose a directory of your own with -D%s=<directory>."
                                .formatted(directory, attributes.owner().getName(), PostgresBinaries.CACHE_PROPERTY));
            }
            return directory;
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot create the directory " + directory + ": " + e, e);
        }
    }

    /**
     * Closes a directory that holds servers' data to other users. Only warns where that is impossible, as on a file system
     * without modes, because PostgreSQL refuses such a place by itself.
     */
    public static void closeToOthers(Path directory) {
        try {
            Files.setPosixFilePermissions(
                    directory, PosixFilePermissions.fromString(PostgresCommand.privateMode(directory)));
        } catch (IOException | UnsupportedOperationException e) {
            LOG.warn("Other users may be able to read {}, because its mode cannot be set: {}", directory, e.toString());
        }
    }

    /** Adds the patterns that are missing to the directory's {@code .gitignore}. */
    public static void ignoreInGit(Path directory, List<String> patterns) {
        Path file = directory.resolve(".gitignore");
        try {
            String text = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
            List<String> missing = new ArrayList<>(patterns);
            missing.removeAll(text.lines().toList());
            if (!missing.isEmpty()) {
                String added = (text.isEmpty() || text.endsWith("\n") ? "" : "\n") + String.join("\n", missing) + "\n";
                Files.writeString(file, added, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            }
        } catch (IOException e) {
            LOG.warn("Keep {} out of Git yourself, because {} cannot be written: {}", patterns, file, e.toString());
        }
    }

    /** Creates an empty file that only its owner may read, where the file system has modes. */
    static Path createPrivateFile(Path file) throws IOException {
        try {
            return Files.createFile(
                    file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } catch (UnsupportedOperationException noModes) {
            return Files.createFile(file);
        }
    }

    /** Deletes a directory tree. Ignores missing files, because servers delete some while they stop. */
    public static void delete(Path root) {
        if (!Files.exists(root)) {
            return;
        }
        try (Stream<Path> tree = Files.walk(root)) {
            List<Path> deepestFirst = tree.sorted(Comparator.reverseOrder()).toList();
            for (Path path : deepestFirst) {
                Files.deleteIfExists(path);
            }
        } catch (NoSuchFileException gone) {
            delete(root);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot delete " + root, e);
        }
    }
}
