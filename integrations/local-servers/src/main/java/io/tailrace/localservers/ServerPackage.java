package io.tailrace.localservers;

import java.util.Locale;

/** Checks that the optional package {@code tailrace-servers}, with embedded PostgreSQL and Kafka, is installed. */
public final class ServerPackage {

    private ServerPackage() {}

    /**
     * Checks that both servers are on the class path. Call this first: other classes cannot be loaded without them.
     *
     * @throws EmbeddedStartException with the package to install
     */
    public static void requireInstalled() {
        ClassLoader loader = ServerPackage.class.getClassLoader();
        if (loader.getResource("kafka/Kafka.class") == null
                || loader.getResource(archive(platform(), loader)) == null) {
            throw new EmbeddedStartException(
                    """
                    The embedded PostgreSQL and Kafka for this platform are not installed.
                    Unpack tailrace-servers-<version>-%s.tar.gz where you unpacked Tailrace, or install the Debian package tailrace-servers.
                    They exist for Linux and macOS on amd64 and arm64; see docs/run/install.md.\
                    """.formatted(platform().replace("x86_64", "amd64").replace("arm_64", "arm64")));
        }
    }

    /** Names the platform's archive of PostgreSQL. An Intel Mac can take the one for arm64, whose binaries are universal. */
    static String archive(String platform, ClassLoader archives) {
        String own = "postgres-" + platform + ".txz";
        return archives.getResource(own) == null ? own.replace("darwin-x86_64", "darwin-arm_64") : own;
    }

    /** The platform as the PostgreSQL archives name it. */
    static String platform() {
        String name = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        String architecture = System.getProperty("os.arch", "").toLowerCase(Locale.ROOT);
        String os = name.startsWith("linux") ? "linux" : name.startsWith("mac") ? "darwin" : name;
        return switch (architecture) {
            case "amd64", "x86_64" -> os + "-x86_64";
            case "aarch64", "arm64" -> os + "-arm_64";
            default -> os + "-" + architecture;
        };
    }
}
