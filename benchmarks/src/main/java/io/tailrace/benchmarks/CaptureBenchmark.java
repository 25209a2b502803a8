package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.Measured;
import io.tailrace.benchmarks.harness.Arena;
import io.tailrace.benchmarks.harness.DrainTrial;
import io.tailrace.benchmarks.harness.Latency;
import io.tailrace.benchmarks.harness.LatencyTrial;
import io.tailrace.benchmarks.harness.Shape;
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

    private final Map<Shape, Results> byShape = new EnumMap<>(Shape.class);

    @Override
    void prepare() {
        engine.forEach((key, value) -> options.tailrace("engine." + key, value));
        options.resolve(Contender.CAPTURE, rows);
        options.requireRange("--seconds", seconds, 0, 600);
        shapes().forEach(each -> options.requireRows(rows, each));
    }

    private List<Shape> shapes() {
        return shape == Shapes.BOTH ? List.of(Shape.values()) : List.of(Shape.valueOf(shape.name()));
    }

    Results results(Shape of) {
        return byShape.computeIfAbsent(of, any -> new Results());
    }

    @Override
    void measure(Arena arena) throws Exception {
        for (Shape each : shapes()) {
            String suffix = ", %d per transaction".formatted(each.rowsPerTransaction());
            System.err.printf("writing %d + %d rows%s%n", options.warmRows(), rows, suffix);
            arena.fill(rows, each);
            inEachRun(options.contenders(), (contender, run) -> {
                arena.reset(contender);
                String recording = "%s-%s-%d".formatted(contender.text(), each.text(), run);
                Measured drain = new DrainTrial(arena, rows).of(contender, recording);
                progress(contender.text() + suffix, run, DrainTrial.line(drain));
                results(each).addDrain(contender, run, drain);
            });
            if (seconds > 0) {
                inEachRun(options.contenders(), (contender, run) -> {
                    Latency latency =
                            new LatencyTrial(arena, each, rate, seconds).measure(contender, Optional.empty(), 0);
                    progress(contender.text() + suffix, run, latency.line());
                    add(each, contender, run, latency);
                });
            }
        }
    }

    void add(Shape of, Contender contender, int run, Latency latency) {
        ObjectNode entry = results(of).newRun(contender).put("run", run);
        results(of).addLatency(contender.text(), entry, latency);
        entry.put("committedRowsPerSecond", Figure.rounded(latency.rowsPerSecond(), 0));
    }

    @Override
    void putSettings(ObjectNode settings) {
        putWarmUpAndRuns(settings.put("rows", rows));
        settings.put("latencySeconds", seconds).put("latencyRowsPerSecond", rate);
    }

    @Override
    void putResults(Report report) {
        ObjectNode all = report.json.putObject("shapes");
        for (Shape each : shapes()) {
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
