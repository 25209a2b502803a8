package io.tailrace.benchmarks;

import io.tailrace.benchmarks.harness.BenchmarkOptions.Format;
import io.tailrace.benchmarks.harness.Checkout;
import io.tailrace.benchmarks.harness.LaunchedVerb;
import io.tailrace.embedded.Directories;
import io.tailrace.embedded.LocalPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the time until {@code ./tailrace dev} says that it runs ({@code run ready}). It is no {@link Benchmark},
 * because {@code dev} starts its own servers. Single use.
 */
@Command(
        name = "ready",
        description = "Measures the time until ./tailrace dev is ready, without data and with it.",
        showDefaultValues = true,
        mixinStandardHelpOptions = true)
final class ReadyBenchmark implements Callable<Integer> {

    static final String FIRST = "first start";
    static final String RESTART = "restart";

    private static final String BANNER = "Tailrace runs.";
    private static final double GOAL_SECONDS = 13;

    @Option(names = "--runs", defaultValue = "3", description = "Starts of each kind; medians are reported.")
    private int runs;

    @Option(
            names = {"-o", "--output"},
            defaultValue = "table",
            description = "${COMPLETION-CANDIDATES}.")
    private Format output = Format.TABLE;

    private final BenchmarkResults results = new BenchmarkResults();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (runs < 1 || runs > 100) {
            System.err.println("--runs must be 1 to 100");
            return 2;
        }
        Path work = Directories.createTemporary("tailrace-benchmark-");
        try {
            LaunchedVerb.build(work.resolve("build.log"));
            for (int run = 1; run <= runs; run++) {
                List<String> arguments = new ArrayList<>(List.of("dev", "--data", "data-" + run));
                for (String server : List.of("postgres", "kafka", "http", "console")) {
                    arguments.add("--%s-port=%d".formatted(server, LocalPorts.findFree()));
                }
                measure(FIRST, run, work.resolve("dev.log"), arguments);
                measure(RESTART, run, work.resolve("dev.log"), arguments);
            }
        } catch (IllegalStateException e) {
            System.err.println("The run failed: " + e.getMessage());
            return 1;
        } finally {
            Directories.delete(work);
        }
        BenchmarkReport report = report();
        System.out.println(output == Format.JSON ? report.json.toPrettyString() : report.text());
        return 0;
    }

    private void measure(String kind, int run, Path log, List<String> arguments) throws IOException {
        long start = System.nanoTime();
        try (LaunchedVerb dev = new LaunchedVerb(log, arguments.toArray(String[]::new))) {
            dev.awaitReady(() -> dev.output().contains(BANNER));
            double seconds = (System.nanoTime() - start) / 1e9;
            add(kind, run, seconds, dev.cpuTime().toMillis() / 1e3);
            System.err.printf("%s, run %d of %d: %.1f s%n", kind, run, runs, seconds);
        }
    }

    void add(String kind, int run, double seconds, double cpuSeconds) {
        results.addRun(kind, run, Map.of(Figure.SECONDS, seconds, Figure.CPU_SECONDS, cpuSeconds));
    }

    BenchmarkReport report() {
        BenchmarkReport report = new BenchmarkReport();
        Machine machine = Machine.current();
        Map<String, Map<Figure, Double>> starts = new LinkedHashMap<>();
        List.of(FIRST, RESTART).forEach(kind -> starts.put(kind, results.medians(kind)));
        report.json.put("benchmark", "ready").putPOJO("machine", machine).putPOJO("starts", starts);
        report.json.putObject("versions").put("commit", Checkout.commit());
        report.line("until ./tailrace dev is ready, median of " + runs);
        report.table("%-12s %9s %12s", starts, Figure.SECONDS, Figure.CPU_SECONDS);
        report.atMost("firstStart.seconds", GOAL_SECONDS, results.medians(FIRST).get(Figure.SECONDS));
        report.putGoalsAndRuns(results);
        report.line(machine.text() + "; commit " + Checkout.commit());
        return report;
    }
}
