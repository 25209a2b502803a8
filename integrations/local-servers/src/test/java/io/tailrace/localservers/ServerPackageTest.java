package io.tailrace.localservers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tukaani.xz.XZInputStream;

class ServerPackageTest {

    private static final ClassLoader LOADER = ServerPackageTest.class.getClassLoader();

    /** From the header of a Mach-O file with code for several processors. */
    private static final int UNIVERSAL = 0xCAFEBABE;

    private static final int AMD64 = 0x01000007;
    private static final int ARM64 = 0x0100000C;

    @Test
    void bothKindsOfMacShareOneArchive() {
        assertThat(ServerPackage.archive("darwin-x86_64", LOADER)).isEqualTo("postgres-darwin-arm_64.txz");
        assertThat(ServerPackage.archive("darwin-arm_64", LOADER)).isEqualTo("postgres-darwin-arm_64.txz");
        assertThat(ServerPackage.archive("linux-x86_64", LOADER)).isEqualTo("postgres-linux-x86_64.txz");
    }

    /** Fails after an upgrade of PostgreSQL that would need an archive for each processor. */
    @Test
    @Tag("long")
    void archiveForMacsRunsOnBothProcessors() throws IOException {
        try (InputStream archive = LOADER.getResourceAsStream(ServerPackage.archive("darwin-x86_64", LOADER));
                TarArchiveInputStream tar =
                        new TarArchiveInputStream(new XZInputStream(new BufferedInputStream(archive)))) {
            while (!tar.getNextEntry().getName().endsWith("bin/postgres")) {}

            DataInputStream header = new DataInputStream(tar);
            assertThat(header.readInt()).isEqualTo(UNIVERSAL);
            List<Integer> processors = new ArrayList<>();
            for (int left = header.readInt(); left > 0; left--) {
                processors.add(header.readInt());
                header.skipNBytes(4 * Integer.BYTES);
            }
            assertThat(processors).contains(AMD64, ARM64);
        }
    }
}
