package io.tailrace.contract.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContractFilesTest {

    @TempDir
    Path directory;

    @Test
    void readsEachFileOfAConfigMapOnce() throws Exception {
        write("..2030_01_31/a.b.v1.avsc", "a");
        write("..2030_01_31/common/money.avsc", "m");
        write("..2030_01_31/a.c.v1.yaml", "no schema");
        write("..2030_01_31/common/README.md", "no schema");
        write(".#a.b.v1.avsc", "an editor's lock");
        Files.createSymbolicLink(directory.resolve("..data"), Path.of("..2030_01_31"));
        for (String name : List.of("a.b.v1.avsc", "a.c.v1.yaml", "common")) {
            Files.createSymbolicLink(directory.resolve(name), Path.of("..data", name));
        }
        Path relative = Path.of("").toAbsolutePath().relativize(directory);

        for (Path location : List.of(directory, relative, directory.resolve("..data"))) {
            assertThat(ContractFiles.read(location.toString()))
                    .isEqualTo(Map.of(
                            "a.b.v1.avsc",
                            Bytes.utf8("a"),
                            "a.c.v1.yaml",
                            Bytes.utf8(""),
                            "common/money.avsc",
                            Bytes.utf8("m")));
        }
    }

    @Test
    void unitesTheDirectoriesOfTheClassPathAndPrefersTheFirst() throws Exception {
        write("my classes/contracts/a.b.v1.proto", "own");
        Path jar = directory.resolve("shared contracts.jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (String name : List.of(
                    "contracts/", "contracts/a.b.v1.proto", "contracts/types/c.proto", "contracts-old/d.proto")) {
                out.putNextEntry(new JarEntry(name));
                out.write(Bytes.utf8(name.endsWith("/") ? "" : "shared").array());
            }
        }
        URL[] path = {
            directory.resolve("my classes").toUri().toURL(), jar.toUri().toURL()
        };
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(path, null)) {
            Thread.currentThread().setContextClassLoader(loader);
            for (String location : List.of("classpath:contracts", "classpath:/contracts/")) {
                assertThat(ContractFiles.read(location))
                        .isEqualTo(Map.of("a.b.v1.proto", Bytes.utf8("own"), "types/c.proto", Bytes.utf8("shared")));
            }
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    @Test
    void refusesWhatWouldLeaveEventsUnchecked() throws Exception {
        assertThatThrownBy(() -> ContractFiles.read("no-such-directory"))
                .hasMessageContaining(Path.of("no-such-directory").toAbsolutePath() + " is not a directory")
                .hasMessageContaining("working directory");
        assertThatThrownBy(() -> ContractFiles.read("classpath:no-such-directory"))
                .hasMessageContaining("is no directory on the class path");
        Files.createSymbolicLink(directory.resolve("a.b.v1.avsc"), Path.of("gone"));
        assertThatThrownBy(() -> ContractFiles.read(directory.toString()))
                .hasMessageContainingAll("cannot be read", "a.b.v1.avsc");
    }

    @Test
    void refusesADirectoryOfOtherData() throws Exception {
        Files.write(directory.resolve("dump.json"), new byte[(32 << 20) + 1]);

        assertThatThrownBy(() -> ContractFiles.read(directory.toString())).hasMessageContaining("32 MiB");
    }

    private void write(String path, String text) throws IOException {
        Path file = directory.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }
}
