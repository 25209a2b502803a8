package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.IdleParts;
import io.tailrace.embedded.harness.Wait;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the CPU time of parts that have nothing to do ({@code run idle}). */
@Command(name = "idle", description = "Measures the idle CPU of engine, router and executor, each in its own process.")
final class IdleBenchmark extends Benchmark {

    private static final double GOAL_PERCENT = 1;

    @Option(names = "--lead-in", defaultValue = "60", description = "Seconds from the last start to the first run.")
    private int leadIn;

    @Option(names = "--seconds", defaultValue = "30", description = "Duration of a run.")
    private int seconds;

    private final BenchmarkResults results = new BenchmarkResults();

    @Override
    void prepare() {
        options.resolveCold(List.of(IdleParts.CONTENDER));
        options.refuse("--heap", "--java", "--jfr", "--peer");
        options.requireRange("--lead-in", leadIn, 0, 3600);
        options.requireRange("--seconds", seconds, 1, 3600);
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        try (IdleParts parts = new IdleParts()) {
            System.err.println("starting the parts");
            parts.start(environment, options.overrides().getOrDefault(IdleParts.CONTENDER.text(), Map.of()));
            Wait.millis(1000L * leadIn);
            for (int run = 1; run <= options.runs(); run++) {
                Map<String, Double> percent = parts.measure(seconds);
                progress("% of a core", run, Figure.rounded(percent).toString());
                add(run, percent);
            }
        }
    }

    void add(int run, Map<String, Double> percentByPart) {
        percentByPart.forEach((part, percent) -> results.addRun(part, run, Map.of(Figure.PERCENT_OF_CORE, percent)));
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.put("leadInSeconds", leadIn).put("seconds", seconds).put("runs", options.runs());
    }

    @Override
    void putResults(BenchmarkReport report) {
        Map<String, Map<Figure, Double>> parts = new LinkedHashMap<>();
        IdleParts.NAMES.forEach(part -> parts.put(part, results.medians(part)));
        report.json.putPOJO("parts", parts);
        report.line("idle for %d s after %d s, median of %d".formatted(seconds, leadIn, options.runs()));
        report.table("%-10s %12s", parts, Figure.PERCENT_OF_CORE);
        parts.forEach((part, medians) ->
                report.atMost(part + ".percentOfCore", GOAL_PERCENT, medians.get(Figure.PERCENT_OF_CORE)));
        report.putGoalsAndRuns(results);
    }
}
