package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {

    @TempDir
    Path folder;

    @Test
    void closesADirectoryThatHasOnlyItsOwnEntries() throws IOException {
        Files.createDirectory(folder.resolve("kafka"));
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));

        DataDirectory.protect(folder);

        assertThat(mode(folder)).matches("rwx--.---");
        assertThat(folder.resolve(".gitignore")).hasContent("*");
    }

    @Test
    void protectsOnlyItsOwnEntriesInAProject() throws IOException {
        Files.createFile(folder.resolve("pom.xml"));
        Files.writeString(folder.resolve(".gitignore"), "target");
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));

        DataDirectory.protect(folder);
        DataDirectory.protect(folder);

        assertThat(mode(folder)).isEqualTo("rwxr-xr-x");
        assertThat(mode(folder.resolve("kafka"))).matches("rwx--.---");
        assertThat(Files.readAllLines(folder.resolve(".gitignore")))
                .startsWith("target")
                .containsOnlyOnce("/pgpass", "/kafka")
                .doesNotContain("*");
    }

    @Test
    void anOwnFileGetsThePasswordOnlyWhileTheServerRunsOnItsPort() throws IOException {
        Path data = folder.resolve("data");
        Files.createDirectories(data.resolve("postgres"));
        Files.writeString(DataDirectory.passwordFile(data), "127.0.0.1:15001:*:*:generated\n");
        Path file = folder.resolve("own.yml");
        DataDirectory.linkPassword(data, file, 15_001);
        assertThat(password(file, 15_001, "postgres")).isEqualTo("stated");

        Files.writeString(
                data.resolve("postgres/postmaster.pid"), ProcessHandle.current().pid() + "\n");
        assertThat(password(file, 15_001, "postgres")).isEqualTo("generated");
        assertThat(password(file, 15_001, "app")).isEqualTo("stated");
        assertThat(password(data.resolve("tailrace.yml"), 15_001, "postgres")).isEqualTo("generated");
        assertThat(password(data.resolve("tailrace.yml"), 15_002, "postgres")).isEqualTo("stated");
    }

    private static String password(Path file, int port, String user) throws IOException {
        Files.writeString(file, """
                namespace: dev
                source: {port: %d, database: app, user: %s, password: stated}
                kafka: {bootstrap-servers: "127.0.0.1:1"}
                """.formatted(port, user));
        return ConfigFile.read(file).source().password().current();
    }

    /** Under root, PostgreSQL may run as another user, whose group may then enter. */
    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
