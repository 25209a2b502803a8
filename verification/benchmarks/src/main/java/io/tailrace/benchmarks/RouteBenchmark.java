package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.DrainTrial;
import io.tailrace.benchmarks.harness.TransactionSize;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the router's throughput on a backlog ({@code run route}). Rows are committed and captured once. Debezium
 * then drains them from the WAL, and the other contenders from the raw topics.
 */
@Command(
        name = "route",
        description = "Measures throughput, CPU and heap of one router thread, against Debezium and an upper bound.")
final class RouteBenchmark extends Benchmark {

    /** The transaction size at which Debezium is fastest. */
    private static final TransactionSize SHAPE = TransactionSize.HUNDRED;

    private static final double GOAL_ROWS_PER_SECOND = 40_000;
    private static final Set<String> RAW_TOPICS =
            Set.of(BenchmarkDatabase.WARM_UP.rawTopic(), BenchmarkDatabase.MEASURED.rawTopic());
    private static final Map<Figure, Contender> BASELINES =
            Map.of(Figure.TO_PEER, Contender.PEER_EVENTROUTER, Figure.TO_LIMIT_COPY, Contender.LIMIT_COPY);

    @Option(names = "--rows", defaultValue = "300000", description = "Rows that each contender drains.")
    private int rows;

    final BenchmarkResults results = new BenchmarkResults();

    @Override
    void prepare() {
        // After a shorter warm-up the JIT compiler still takes a large share of the CPU time.
        options.resolve(Contender.ROUTE, 2 * rows);
        options.requireRows(rows, SHAPE);
        options.requireAmong(Contender.ROUTE);
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        System.err.printf("writing %d + %d rows%n", options.warmRows(), rows);
        environment.fill(rows, SHAPE);
        DrainTrial trial = new DrainTrial(environment, rows);
        if (options.contenders().stream().anyMatch(Contender::readsRaw)) {
            System.err.println("capturing the rows into the raw topics");
            environment.postgres(Contender.TAILRACE_TABLE).resetSlots();
            var unused = trial.measure(Contender.TAILRACE_TABLE, "engine");
        }
        inEachRun(options.contenders(), (contender, run) -> {
            environment.reset(contender, RAW_TOPICS);
            ResourceUsage drain = trial.measure(contender, contender.text() + "-" + run);
            progress(contender.text(), run, DrainTrial.progressLine(drain));
            results.addDrain(contender, run, drain);
        });
    }

    @Override
    void putSettings(ObjectNode settings) {
        putWarmUpAndRuns(settings.put("rows", rows));
    }

    @Override
    void putResults(BenchmarkReport report) {
        report.line("%,d rows after %,d%s".formatted(rows, options.warmRows(), runsAndHeap()));
        report.table(
                "%-26s %10s %9s %9s %11s %9s %9s",
                results.putWithRatios(report.json, options.contenders(), BASELINES),
                Figure.ROWS_PER_SECOND,
                Figure.TO_PEER,
                Figure.TO_LIMIT_COPY,
                Figure.CPU_PER_ROW,
                Figure.ALL_CPU_PER_ROW,
                Figure.HEAP);
        for (Contender router : List.of(Contender.TAILRACE_ROUTER, Contender.TAILRACE_ROUTER_UNAUDITED)) {
            Double measured = results.medians(router.text()).get(Figure.ROWS_PER_SECOND);
            report.atLeast(router.text() + ".rowsPerSecond", GOAL_ROWS_PER_SECOND, measured);
        }
        report.putGoalsAndRuns(results);
    }
}
