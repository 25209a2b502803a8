package io.tailrace.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.Repository;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;

/**
 * The shell of a reader who has unpacked Tailrace into {@code ~/tailrace}. That package has the real launcher, and the
 * classes of this build. Closing stops whatever still runs. Not thread-safe.
 */
final class Terminal implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** A started command. Its output includes standard error. */
    record Job(Process process, Path log) {

        String output() throws IOException {
            // Unlike readString, this accepts a character that is only half written.
            return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
        }

        int awaitExit() throws IOException, InterruptedException {
            boolean ended = process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertThat(ended)
                    .as("the end of the command that printed:%n%s", output())
                    .isTrue();
            return process.exitValue();
        }

        /** Sends SIGTERM, which Java treats like Ctrl-C. A build that runs in the background passes on no SIGINT. */
        void stop() throws IOException, InterruptedException {
            process.destroy();
            awaitExit();
        }
    }

    private final Path home;
    private final Path directory;
    private final StringBuilder exports = new StringBuilder();
    private final List<Job> jobs = new CopyOnWriteArrayList<>();

    /** The commands would outlive this JVM. */
    private final Thread stopAtExit =
            new Thread(() -> jobs.forEach(job -> job.process().destroy()));

    Terminal(Path home, Path directory) throws IOException, URISyntaxException {
        this.home = home;
        this.directory = directory;
        Path unpacked = home.resolve("tailrace");
        copy("deploy/packages/src/bin/tailrace", unpacked.resolve("bin"));
        copy("cli/src/main/sh/launch.sh", unpacked.resolve("libexec"));
        writeLibraries(Files.createDirectories(unpacked.resolve("lib")).resolve("tailrace.jar"));
        Runtime.getRuntime().addShutdownHook(stopAtExit);
    }

    /** Applies lines that set variables to all later commands. */
    void export(String lines) {
        exports.append(lines);
    }

    /** Starts a single command, in place of its shell, so that a signal reaches it. */
    Job start(String command) throws IOException {
        Path log = home.resolve("output-" + jobs.size());
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", exports + "exec " + command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        Map<String, String> environment = shell.environment();
        String jdk = System.getProperty("java.home");
        environment.keySet().removeIf(name -> name.startsWith("TAILRACE_") || name.equals("JDK_JAVA_OPTIONS"));
        environment.put("HOME", home.toString());
        environment.put("JAVA_HOME", jdk);
        environment.put("PATH", jdk + "/bin:" + environment.get("PATH"));
        // Any -XX option also keeps the launcher from filling its class cache in the background.
        environment.put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 " + String.join(" ", ChildJvm.QUICK_START));
        Job job = new Job(shell.start(), log);
        jobs.add(job);
        return job;
    }

    /** Returns the first line with this beginning that the oldest command has printed, which runs the servers. */
    String printedLine(String start) throws IOException {
        return jobs.get(0)
                .output()
                .lines()
                .filter(line -> line.startsWith(start))
                .findFirst()
                .orElseThrow();
    }

    /** Stops the newest command first, because the oldest runs the servers. */
    @Override
    public void close() throws InterruptedException {
        List<Process> stuck = new ArrayList<>();
        for (int i = jobs.size() - 1; i >= 0; i--) {
            Process process = jobs.get(i).process();
            process.destroy();
            if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                stuck.add(process.destroyForcibly());
            }
        }
        Runtime.getRuntime().removeShutdownHook(stopAtExit);
        assertThat(stuck).as("commands that did not stop").isEmpty();
    }

    private static void copy(String file, Path directory) throws IOException {
        Path source = Repository.path(file);
        Path copy = Files.createDirectories(directory).resolve(source.getFileName());
        Files.copy(source, copy, StandardCopyOption.COPY_ATTRIBUTES);
        assertThat(copy.toFile().setExecutable(true)).isTrue();
    }

    /** Writes a jar that refers to this JVM's class path. It leaves out the test kit, which would replace the log format. */
    private static void writeLibraries(Path jar) throws IOException, URISyntaxException {
        List<Path> testCode = List.of(location(ChildJvm.class), location(Terminal.class));
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes()
                .put(
                        Attributes.Name.CLASS_PATH,
                        Arrays.stream(JavaProcess.CLASS_PATH.split(File.pathSeparator))
                                .map(Path::of)
                                .filter(entry -> !testCode.contains(entry))
                                .map(entry -> entry.toUri().toString())
                                .collect(Collectors.joining(" ")));
        new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    }

    private static Path location(Class<?> type) throws URISyntaxException {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }
}
