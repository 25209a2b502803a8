package io.tailrace.benchmarks;

import io.tailrace.benchmarks.growth.GrowthBenchmark;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Main class of {@code ./verification/benchmarks/run}, with one subcommand for each benchmark. */
@Command(
        name = "run",
        description = "Benchmarks Tailrace against alternatives, on embedded servers.",
        subcommands = {
            TableBenchmark.class,
            ShapesBenchmark.class,
            NoisyBenchmark.class,
            FootprintBenchmark.class,
            GrowthBenchmark.class
        },
        mixinStandardHelpOptions = true)
public final class Benchmarks {

    private Benchmarks() {}

    /** Exits with 0 on success, 1 if a contender failed, and 2 on a usage error. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new Benchmarks())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }
}
