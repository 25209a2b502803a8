package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.benchmarks.contender.ResourceUsage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import picocli.CommandLine;

/** Builds reports from given measurements, without running anything. */
final class ReportFixtures {

    private ReportFixtures() {}

    static <B extends Benchmark> BenchmarkReport of(B benchmark, List<Consumer<B>> measurements, String... arguments) {
        prepare(benchmark, arguments);
        measurements.forEach(each -> each.accept(benchmark));
        return benchmark.report("18");
    }

    /** The JSON as it is printed. */
    static JsonNode json(BenchmarkReport report) {
        try {
            return new ObjectMapper().readTree(report.json.toPrettyString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static ResourceUsage drain(double seconds, double cpu) {
        return new ResourceUsage(
                300_000, seconds, 2.0, cpu, 77.0, 5.0, Map.of("main", 1.0), Map.of("broker", 7.0, "postgresql", 5.0));
    }

    static void prepare(Benchmark benchmark, String... arguments) {
        new CommandLine(benchmark).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(arguments);
        benchmark.prepare();
    }
}
