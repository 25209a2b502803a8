package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.Measured;
import io.tailrace.benchmarks.contender.Site;
import io.tailrace.benchmarks.harness.Arena;
import io.tailrace.benchmarks.harness.DrainTrial;
import io.tailrace.benchmarks.harness.Shape;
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
    private static final Shape SHAPE = Shape.HUNDRED;

    private static final double GOAL_ROWS_PER_SECOND = 40_000;
    private static final Set<String> RAW_TOPICS = Set.of(Site.WARM.rawTopic(), Site.BENCH.rawTopic());
    private static final Map<Figure, Contender> BASELINES =
            Map.of(Figure.TO_PEER, Contender.PEER_EVENTROUTER, Figure.TO_LIMIT_COPY, Contender.LIMIT_COPY);

    @Option(names = "--rows", defaultValue = "300000", description = "Rows that each contender drains.")
    private int rows;

    final Results results = new Results();

    @Override
    void prepare() {
        // After a shorter warm-up the JIT compiler still takes a large share of the CPU time.
        options.resolve(Contender.ROUTE, 2 * rows);
        options.requireRows(rows, SHAPE);
        options.requireAmong(Contender.ROUTE);
    }

    @Override
    void measure(Arena arena) throws Exception {
        System.err.printf("writing %d + %d rows%n", options.warmRows(), rows);
        arena.fill(rows, SHAPE);
        DrainTrial trial = new DrainTrial(arena, rows);
        if (options.contenders().stream().anyMatch(Contender::readsRaw)) {
            System.err.println("capturing the rows into the raw topics");
            arena.ground(Contender.TAILRACE_TABLE).makeSlots();
            var unused = trial.of(Contender.TAILRACE_TABLE, "engine");
        }
        inEachRun(options.contenders(), (contender, run) -> {
            arena.reset(contender, RAW_TOPICS);
            Measured drain = trial.of(contender, contender.text() + "-" + run);
            progress(contender.text(), run, DrainTrial.line(drain));
            results.addDrain(contender, run, drain);
        });
    }

    @Override
    void putSettings(ObjectNode settings) {
        putWarmUpAndRuns(settings.put("rows", rows));
    }

    @Override
    void putResults(Report report) {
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
