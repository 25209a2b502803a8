package io.tailrace.localservers;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs a PostgreSQL program such as {@code pg_ctl} and waits for it to exit. These programs refuse to run as root.
 * Under root, {@code unshare -U} gives them another user id in a user namespace, while root still owns the files.
 * Where user namespaces are unavailable, as in most containers, {@code setpriv} runs them as {@code nobody}.
 */
final class PostgresCommand {

    private static final int NOBODY = 65_534;

    private static @Nullable Boolean asNobody;

    private PostgresCommand() {}

    record Result(int exitCode, String output) {}

    static Result run(Path program, List<String> arguments) {
        return run(program, arguments, Map.of(), "");
    }

    /** @param input a few lines for the program's standard input */
    static Result run(Path program, List<String> arguments, Map<String, String> variables, String input) {
        return run(commandLine(program, arguments), variables, input);
    }

    /** Whether the programs run as {@code nobody}, who must then be able to reach them and their data. */
    static synchronized boolean runsAsNobody() {
        if (asNobody == null) {
            asNobody = isRoot()
                    && run(List.of("/bin/sh", "-c", "unshare -U true"), Map.of(), "")
                                    .exitCode()
                            != 0;
        }
        return asNobody;
    }

    /** Gives a new data directory to the user that the programs run as. Leaves one with files, which initdb refuses. */
    static void handOver(Path data) {
        String[] files = data.toFile().list();
        if (runsAsNobody() && files != null && files.length == 0) {
            try {
                Files.setAttribute(data, "unix:uid", NOBODY);
            } catch (IOException e) {
                throw new EmbeddedStartException(
                        "PostgreSQL does not run as root, and " + data
                                + " cannot be given to the user nobody. Run as another user.",
                        e);
            }
        }
    }

    static void handOverFile(Path file) throws IOException {
        if (runsAsNobody()) {
            Files.setAttribute(file, "unix:uid", NOBODY);
        }
    }

    /** Returns the mode of a directory above the data, which only its owner and the programs may enter. */
    static String privateMode(Path directory) throws IOException {
        if (!runsAsNobody()) {
            return "rwx------";
        }
        Files.setAttribute(directory, "unix:gid", NOBODY);
        return "rwx--x---";
    }

    static List<String> commandLine(Path program, List<String> arguments) {
        List<String> command = new ArrayList<>();
        if (runsAsNobody()) {
            command.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        } else if (isRoot()) {
            command.add("unshare");
            command.add("-U");
        }
        command.add(program.toString());
        command.addAll(arguments);
        return command;
    }

    private static Result run(List<String> command, Map<String, String> variables, String input) {
        Path output = null;
        try {
            // Use a file: the server inherits pg_ctl's output and would keep a pipe open forever.
            output = Files.createTempFile("tailrace-postgres-", ".out");
            ProcessBuilder builder =
                    new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
            builder.environment().putAll(variables);
            Process process = builder.start();
            try (OutputStream pipe = process.getOutputStream()) {
                pipe.write(input.getBytes(StandardCharsets.UTF_8));
            } catch (IOException ended) {
                // The exit code and the output say why.
            }
            int exitCode = process.waitFor();
            return new Result(
                    exitCode, Files.readString(output, StandardCharsets.UTF_8).strip());
        } catch (IOException e) {
            throw new EmbeddedStartException(
                    "Cannot run " + String.join(" ", command) + ": " + e.getMessage()
                            + (isRoot()
                                    ? ". PostgreSQL does not run as root; run as another user or install util-linux."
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
