package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.TerminalWriter;
import io.tailrace.contract.config.TailraceConfig;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;

/** Runs command-line verbs in the test's JVM. */
public final class InProcessCli {
    private InProcessCli() {}

    /** Returns all output of a verb that must succeed. The arguments are separated by spaces. */
    public static String run(String arguments, Path config) {
        return run(arguments, config, 0);
    }

    /** Returns all output of a verb that must end with this exit code. */
    public static String run(String arguments, Path config, int expectedExitCode) {
        return run(arguments, config, expectedExitCode, PrintWriter::new);
    }

    /** Returns what a terminal of 120 columns shows. */
    public static String runOnTerminal(String arguments, Path config, int expectedExitCode) {
        return run(
                arguments,
                config,
                expectedExitCode,
                screen -> new TerminalWriter(screen, () -> new TerminalWriter.Size(120, 50)));
    }

    private static String run(
            String arguments, Path config, int expectedExitCode, Function<Writer, PrintWriter> stream) {
        List<String> all = new ArrayList<>(List.of(arguments.split(" ")));
        all.addAll(List.of("--config", config.toString()));
        String[] words = all.toArray(String[]::new);
        StringWriter output = new StringWriter();
        int exitCode = Tailrace.commandLine(words)
                // The default strategy would change the log levels of this JVM.
                .setExecutionStrategy(new CommandLine.RunLast())
                .setOut(stream.apply(output))
                .setErr(stream.apply(output))
                .execute(words);
        assertThat(exitCode)
                .withFailMessage("`%s` exited with code %d: %s", arguments, exitCode, output)
                .isEqualTo(expectedExitCode);
        return output.toString();
    }

    /** Reads a configuration file as the verbs do. */
    public static TailraceConfig readConfig(Path config) {
        return CommandLine.populateCommand(new ConfigOption(), "--config", config.toString())
                .read();
    }
}
