package io.tailrace.localservers;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.tukaani.xz.XZInputStream;

/**
 * Unpacks the PostgreSQL binaries for this platform from the class path into a cache, once per version and user.
 *
 * <p>Processes may unpack concurrently. Each uses a temporary directory and renames it atomically, so a partial
 * directory is never visible. The process that loses the race deletes its copy.
 */
final class PostgresBinaries {

    /** The system property that overrides the cache directory. */
    static final String CACHE_PROPERTY = "tailrace.embedded.cache";

    private PostgresBinaries() {}

    /** The full version of the server, such as {@code 18.6.0}. */
    static String version() {
        Properties properties = new Properties();
        try (InputStream in = PostgresBinaries.class.getResourceAsStream("postgres.properties")) {
            if (in == null) {
                throw new IllegalStateException("postgres.properties is missing beside " + PostgresBinaries.class);
            }
            properties.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties.getProperty("version", "");
    }

    /** Data directories are compatible only within a major version. */
    static String majorVersion(String version) {
        return version.substring(0, version.indexOf('.'));
    }

    /** The directory that holds {@code postgres}, {@code initdb} and {@code pg_ctl}. */
    static Path directory(String version, ClassLoader archives) {
        String platform = ServerPackage.platform();
        Path home = cache().resolve("postgres-" + version + "-" + platform);
        if (!Files.isDirectory(home)) {
            unpack(archives, ServerPackage.archive(platform, archives), home);
        }
        return home.resolve("bin");
    }

    private static Path cache() {
        String configured = System.getProperty(CACHE_PROPERTY);
        if (configured != null) {
            return Directories.create(Path.of(configured));
        }
        Path home = Path.of(System.getProperty("user.home", ""));
        Path cache = home.resolve(".cache").resolve("tailrace");
        // After a run under sudo, root may own part of this path.
        Path nearest = Stream.of(cache, home.resolve(".cache"))
                .filter(Files::exists)
                .findFirst()
                .orElse(home);
        boolean asNobody = PostgresCommand.runsAsNobody();
        if (!asNobody && home.isAbsolute() && Files.isWritable(nearest)) {
            return Directories.create(cache);
        }
        Path temporary = Directories.createPrivate(
                Path.of(System.getProperty("java.io.tmpdir"), "tailrace-" + System.getProperty("user.name")));
        if (asNobody && !temporary.toFile().setExecutable(true, false)) {
            throw new EmbeddedStartException(
                    "Cannot let the user nobody enter " + temporary + ". Run as a user other than root.");
        }
        return temporary;
    }

    private static void unpack(ClassLoader archives, String archive, Path home) {
        InputStream in = archives.getResourceAsStream(archive);
        if (in == null) {
            throw new EmbeddedStartException(
                    "There is no embedded PostgreSQL for this system (" + archive
                            + " is not on the class path). Linux and macOS on amd64 and arm64 are supported; elsewhere use an external PostgreSQL.");
        }
        Path parent = Directories.create(home.resolveSibling("."));
        try (InputStream stream = in) {
            Path staging = Files.createTempDirectory(parent, ".unpacking-");
            Files.setPosixFilePermissions(staging, PosixFilePermissions.fromString("rwxr-xr-x"));
            extract(stream, staging);
            try {
                Files.move(staging, home, StandardCopyOption.ATOMIC_MOVE);
            } catch (FileSystemException moveError) {
                Directories.delete(staging);
                if (!Files.isDirectory(home)) {
                    throw moveError;
                }
            }
        } catch (IOException e) {
            throw new EmbeddedStartException(
                    "Cannot unpack PostgreSQL to " + home + ": " + e + ". Choose another directory with -D"
                            + CACHE_PROPERTY + "=<directory>.",
                    e);
        }
    }

    private static void extract(InputStream archive, Path into) throws IOException {
        try (TarArchiveInputStream tar =
                new TarArchiveInputStream(new XZInputStream(new BufferedInputStream(archive, 1 << 16)))) {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                Path target = into.resolve(entry.getName()).normalize();
                if (!target.startsWith(into)) {
                    throw new IOException("Archive entry is outside the target directory: " + entry.getName());
                }
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                    continue;
                }
                Files.createDirectories(target.resolveSibling("."));
                if (entry.isSymbolicLink()) {
                    Files.createSymbolicLink(target, Path.of(entry.getLinkName()));
                } else if (entry.isLink()) {
                    Files.createLink(target, into.resolve(entry.getLinkName()));
                } else {
                    Files.copy(tar, target);
                    boolean executable = (entry.getMode() & 0100) != 0;
                    Files.setPosixFilePermissions(
                            target, PosixFilePermissions.fromString(executable ? "rwxr-xr-x" : "rw-r--r--"));
                }
            }
        }
    }
}
