package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.DrainTrial;
import io.tailrace.benchmarks.harness.LatencySummary;
import io.tailrace.benchmarks.harness.LatencyTrial;
import io.tailrace.benchmarks.harness.TransactionSize;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures throughput and latency from a committed row to Kafka ({@code run capture}). For each transaction size, rows
 * are written once and every contender drains them. Latency is then measured with a live writer.
 */
@Command(
        name = "capture",
        description =
                "Measures throughput, CPU, heap and latency from commit to Kafka, against Debezium and upper bounds.")
final class CaptureBenchmark extends Benchmark {

    private static final int LEAD_IN_SECONDS = 5;

    private static final Map<Figure, Contender> BASELINES = Map.of(
            Figure.TO_PEER, Contender.PEER_EVENTROUTER,
            Figure.TO_LIMIT_READ, Contender.LIMIT_READ,
            Figure.TO_LIMIT_READ_PRODUCE, Contender.LIMIT_READ_PRODUCE);

    private enum Shapes {
        ONE,
        HUNDRED,
        BOTH
    }

    @Option(names = "--rows", defaultValue = "300000", description = "Rows that each contender drains.")
    private int rows;

    @Option(names = "--shape", defaultValue = "both", description = "Rows per transaction: ${COMPLETION-CANDIDATES}.")
    private Shapes shape = Shapes.BOTH;

    @Option(names = "--seconds", defaultValue = "20", description = "Duration of the latency measurement; 0 skips it.")
    private int seconds;

    @Option(
            names = "--rate",
            defaultValue = "1000",
            description = "Rows committed per second while latency is measured.")
    private int rate;

    @Option(
            names = "--engine",
            paramLabel = "KEY=VALUE",
            description = "Short for --tailrace engine.KEY=VALUE, such as max-batch-size=4096.")
    private Map<String, String> engine = new LinkedHashMap<>();

    private final Map<TransactionSize, BenchmarkResults> byShape = new EnumMap<>(TransactionSize.class);

    @Override
    void prepare() {
        engine.forEach((key, value) -> options.tailrace("engine." + key, value));
        options.resolve(Contender.CAPTURE, rows);
        options.requireRange("--seconds", seconds, 0, 600);
        shapes().forEach(each -> options.requireRows(rows, each));
    }

    private List<TransactionSize> shapes() {
        return shape == Shapes.BOTH
                ? List.of(TransactionSize.values())
                : List.of(TransactionSize.valueOf(shape.name()));
    }

    BenchmarkResults results(TransactionSize transactionSize) {
        return byShape.computeIfAbsent(transactionSize, any -> new BenchmarkResults());
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        for (TransactionSize each : shapes()) {
            String suffix = ", %d per transaction".formatted(each.rowsPerTransaction());
            System.err.printf("writing %d + %d rows%s%n", options.warmRows(), rows, suffix);
            environment.fill(rows, each);
            inEachRun(options.contenders(), (contender, run) -> {
                environment.reset(contender);
                String recording = "%s-%s-%d".formatted(contender.text(), each.text(), run);
                ResourceUsage drain = new DrainTrial(environment, rows).measure(contender, recording);
                progress(contender.text() + suffix, run, DrainTrial.progressLine(drain));
                results(each).addDrain(contender, run, drain);
            });
            if (seconds > 0) {
                inEachRun(options.contenders(), (contender, run) -> {
                    LatencySummary latency = new LatencyTrial(environment, each, rate, LEAD_IN_SECONDS, seconds)
                            .measure(contender, Optional.empty(), 0);
                    progress(contender.text() + suffix, run, latency.progressLine());
                    add(each, contender, run, latency);
                });
            }
        }
    }

    void add(TransactionSize transactionSize, Contender contender, int run, LatencySummary latency) {
        ObjectNode entry = results(transactionSize).newRun(contender).put("run", run);
        results(transactionSize).addLatency(contender.text(), entry, latency);
        entry.put("committedRowsPerSecond", Figure.rounded(latency.rowsPerSecond(), 0));
    }

    @Override
    void putSettings(ObjectNode settings) {
        putWarmUpAndRuns(settings.put("rows", rows));
        settings.put("latencySeconds", seconds).put("latencyRowsPerSecond", rate);
    }

    @Override
    void putResults(BenchmarkReport report) {
        ObjectNode all = report.json.putObject("shapes");
        for (TransactionSize each : shapes()) {
            int size = each.rowsPerTransaction();
            ObjectNode json = all.putObject(each.text()).put("rowsPerTransaction", size);
            report.line("%,d row%s per transaction, %,d rows after %,d%s; latency at %,d rows/s"
                    .formatted(size, size == 1 ? "" : "s", rows, options.warmRows(), runsAndHeap(), rate));
            report.table(
                    "%-20s %10s %9s %9s %11s %9s %9s %9s %9s",
                    results(each).putWithRatios(json, options.contenders(), BASELINES),
                    Figure.ROWS_PER_SECOND,
                    Figure.TO_PEER,
                    Figure.TO_LIMIT_READ_PRODUCE,
                    Figure.CPU_PER_ROW,
                    Figure.ALL_CPU_PER_ROW,
                    Figure.HEAP,
                    Figure.P50,
                    Figure.P99);
            report.line("");
            json.set("runs", results(each).runs);
        }
    }
}
