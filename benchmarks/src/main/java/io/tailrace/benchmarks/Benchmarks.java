package io.tailrace.benchmarks;

import io.tailrace.benchmarks.profile.ProfileCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code ./benchmarks/run}: one verb for each benchmark. */
@Command(
        name = "run",
        description = "Measures Tailrace beside what it is measured against, on servers of its own.",
        subcommands = {
            CaptureBenchmark.class,
            RouteBenchmark.class,
            LatencyBenchmark.class,
            CommandsBenchmark.class,
            ProfileCommand.class
        },
        mixinStandardHelpOptions = true)
public final class Benchmarks {

    private Benchmarks() {}

    /** Exit code 0 when every contender did its work, 1 when one did not, 2 when the command line makes no sense. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new Benchmarks())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }
}
