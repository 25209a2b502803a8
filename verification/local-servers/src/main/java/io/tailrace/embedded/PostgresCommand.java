package io.tailrace.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a PostgreSQL program such as {@code pg_ctl} and waits for it to exit. These programs refuse to run as root.
 * Under root, {@code unshare -U} gives them another user id in a user namespace, while root still owns the files.
 */
final class PostgresCommand {

    /** The read returns when the JVM's end of the pipe closes. Ctrl-C reaches the whole process group, hence the trap. */
    private static final String DISCARD = "trap '' HUP INT TERM; data=$1; shift; read line; \"$@\"; rm -rf \"$data\"";

    private PostgresCommand() {}

    record Result(int exitCode, String output) {}

    static Result run(Path program, List<String> arguments) {
        Result result = run(commandLine(program, arguments));
        if (result.exitCode() != 0 && result.output().startsWith("unshare:")) {
            throw new EmbeddedStartException("PostgreSQL does not run as root, and this system forbids the user namespace that would hide root ("
                    + result.output() + "). Run as another user, such as with docker run --user.");
        }
        return result;
    }

    /** Leaves a shell waiting, which stops the server and deletes its data when this JVM has ended. */
    static void discardAfterExit(Path pgCtl, Path data) throws IOException {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", DISCARD, "tailrace-postgres", data.toString()));
        command.addAll(commandLine(pgCtl, List.of("-D", data.toString(), "stop", "-w", "-m", "immediate")));
        // The JDK references a running process, so the garbage collector does not close the pipe.
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static List<String> commandLine(Path program, List<String> arguments) {
        List<String> command = new ArrayList<>();
        if (isRoot()) {
            command.add("unshare");
            command.add("-U");
        }
        command.add(program.toString());
        command.addAll(arguments);
        return command;
    }

    private static Result run(List<String> command) {
        Path output = null;
        try {
            // Use a file: the server inherits pg_ctl's output and would keep a pipe open forever.
            output = Files.createTempFile("tailrace-postgres-", ".out");
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectInput(
                            ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                    .redirectOutput(output.toFile())
                    .start();
            int exitCode = process.waitFor();
            return new Result(
                    exitCode, Files.readString(output, StandardCharsets.UTF_8).strip());
        } catch (IOException e) {
            throw new EmbeddedStartException(
                    "Cannot run " + String.join(" ", command) + ": " + e.getMessage()
                            + (isRoot()
                                    ? ". PostgreSQL does not run as root; run as another user or install `unshare`."
                                    : ""),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new EmbeddedStartException("Interrupted while running " + String.join(" ", command), e);
        } finally {
            deleteQuietly(output);
        }
    }

    private static void deleteQuietly(@Nullable Path file) {
        try {
            if (file != null) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }
}
