package io.tailrace.system.setups;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Finds and starts the external programs of a server setup, and kills them on close. Each writes {@code <name>.log} in
 * the setup's directory.
 */
final class ExternalPrograms implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("houses.patience", 180));

    /** Thrown when a required program is not available, so the setup cannot run. */
    static final class MissingProgramException extends Exception {
        private static final long serialVersionUID = 1;

        MissingProgramException(String message) {
            super(message);
        }
    }

    private final Path directory;
    private final List<Process> started = new CopyOnWriteArrayList<>();
    private final Thread exitHook = new Thread(this::kill);

    ExternalPrograms(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(exitHook);
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    /** Writes a file that only its owner can read, as PostgreSQL requires of keys. */
    Path write(String name, String content) throws IOException {
        return Files.setPosixFilePermissions(
                Files.writeString(file(name), content), PosixFilePermissions.fromString("rw-------"));
    }

    String readLog(String name) throws IOException {
        return Files.readString(file(name + ".log"), StandardCharsets.ISO_8859_1);
    }

    /** Runs a program to its end and returns its output. */
    String run(String name, List<String> command) throws IOException, InterruptedException {
        if (start(name, command).waitFor() != 0) {
            throw new IOException(name + " failed: " + readLog(name));
        }
        return readLog(name);
    }

    /** Starts a server and waits for a text in its log. */
    void startServer(String name, List<String> command, String readyText) throws IOException {
        Process process = start(name, command);
        await(name)
                .dontCatchUncaughtExceptions()
                .atMost(TIMEOUT)
                .until(() -> !process.isAlive() || readLog(name).contains(readyText));
        if (!process.isAlive()) {
            throw new IOException(name + " exited: " + readLog(name));
        }
    }

    /** Resolves the jars of the setup's Kafka and PostgreSQL versions. */
    List<String> resolveJars(ServerSetup setup) throws IOException, InterruptedException, MissingProgramException {
        if (setup.kafka().equals(ServerSetup.BUILT_IN)) {
            return ownClassPath();
        }
        String platform = (System.getProperty("os.name").startsWith("Mac") ? "darwin" : "linux")
                + (System.getProperty("os.arch").equals("aarch64") ? "-arm64v8" : "-amd64");
        try {
            run(
                    "maven",
                    List.of(
                            System.getProperty("houses.maven", "mvn"),
                            "-B",
                            "-q",
                            "-f",
                            "servers.xml",
                            "-Dkafka=" + setup.kafka(),
                            "-Dpostgres=" + setup.postgres(),
                            "-Dplatform=" + platform,
                            "-Dmdep.outputFile=" + file("jars")));
        } catch (IOException e) {
            throw new MissingProgramException("The servers could not be fetched: " + e.getMessage());
        }
        return List.of(Files.readString(file("jars")).split(File.pathSeparator));
    }

    static List<String> ownClassPath() {
        return List.of(System.getProperty("java.class.path").split(File.pathSeparator));
    }

    static String pgBouncer() throws MissingProgramException {
        return Arrays.stream((System.getenv("PATH") + ":/usr/sbin").split(":"))
                .map(entry -> Path.of(entry, "pgbouncer"))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new MissingProgramException(
                        "pgbouncer is not in PATH. Install it: apt-get install pgbouncer, or brew install pgbouncer"))
                .toString();
    }

    static String jdkTool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    @Override
    public void close() {
        kill();
        Runtime.getRuntime().removeShutdownHook(exitHook);
    }

    private void kill() {
        started.forEach(process -> process.destroyForcibly().onExit().join());
    }

    private Process start(String name, List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(file(name + ".log").toFile())
                .start();
        started.add(process);
        return process;
    }
}
