package io.tailrace.runtime.config;

import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives a source the generated password of a {@code tailrace dev} or a local run, so that no configuration needs to hold
 * it. The password applies only while that PostgreSQL runs on the source's port, so any other server gets the configured
 * one. Thread-safe.
 */
public final class DevPassword {

    /** Names the file that the JDBC driver reads for a login without a password. */
    public static final String DRIVER_PROPERTY = "org.postgresql.pgpassfile";

    public static final String FILE_NAME = "pgpass";

    private DevPassword() {}

    /** Where {@code dev} links its password file for a configuration file of the user's own. */
    public static Path linkFor(Path configFile, int port) {
        return configFile.resolveSibling(".tailrace").resolve(FILE_NAME + "-" + port);
    }

    /** @param name the path of the configuration file, if there is one */
    static TailraceConfig addTo(TailraceConfig config, String name) {
        return config.sources().stream().anyMatch(DevPassword::mayBeDev)
                ? config.of(config.sources().stream()
                        .map(source -> mayBeDev(source) ? addTo(source, name) : source)
                        .toList())
                : config;
    }

    /** Another role may have a password of its own on that server. */
    private static boolean mayBeDev(SourceConfig source) {
        return List.of("127.0.0.1", "localhost").contains(source.host())
                && (source.user().equals("postgres")
                        || source.password().reveal().isEmpty());
    }

    private static SourceConfig addTo(SourceConfig source, String name) {
        Secret stated = source.password();
        return new SourceConfig(
                source.name(),
                source.host(),
                source.port(),
                source.database(),
                source.user(),
                Secret.of(stated.reveal(), () -> find(name, source.port()).or(() -> Optional.of(stated.current()))),
                source.sslMode(),
                source.tables(),
                source.properties());
    }

    private static Optional<String> find(String name, int port) {
        try {
            return Stream.of(
                            Path.of(name).resolveSibling(FILE_NAME),
                            linkFor(Path.of(name), port),
                            Path.of(".tailrace", "dev", FILE_NAME),
                            Path.of(System.getProperty(DRIVER_PROPERTY, FILE_NAME)))
                    .filter(Files::isRegularFile)
                    .flatMap(file -> ofRunningServer(file, port).stream())
                    .findFirst();
        } catch (InvalidPathException noFile) {
            return Optional.empty();
        }
    }

    private static Optional<String> ofRunningServer(Path file, int port) {
        String prefix = "127.0.0.1:" + port + ":*:*:";
        try {
            Path pidFile = file.toRealPath().resolveSibling("postgres").resolve("postmaster.pid");
            String pid = lines(pidFile).findFirst().orElse("");
            return ProcessHandle.of(Long.parseLong(pid)).isEmpty()
                    ? Optional.empty()
                    : lines(file)
                            .filter(line -> line.startsWith(prefix))
                            .map(line -> line.substring(prefix.length()))
                            .findFirst();
        } catch (IOException | NumberFormatException notRunning) {
            return Optional.empty();
        }
    }

    private static Stream<String> lines(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.ISO_8859_1).lines();
    }
}
