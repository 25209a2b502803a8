package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.LatencySummary;
import io.tailrace.benchmarks.harness.LatencyTrial;
import io.tailrace.benchmarks.harness.TransactionSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the end-to-end latency of events at a steady rate, and the lateness of scheduled commands ({@code run
 * latency}).
 */
@Command(
        name = "latency",
        description =
                "Measures latency from commit to consumer, against Debezium, and the lateness of scheduled commands.")
final class LatencyBenchmark extends Benchmark {

    private static final int WARM_UP = 100_000;
    private static final Subject TIMERS = new Subject(Contender.TAILRACE_WHOLE, true);

    @Option(names = "--seconds", defaultValue = "20", description = "Duration of the measurement.")
    private int seconds;

    @Option(
            names = "--lead-in",
            defaultValue = "60",
            description = "Seconds of load before the measurement, to warm up the JIT compiler.")
    private int leadIn;

    @Option(names = "--rate", defaultValue = "1000", description = "Events committed per second.")
    private int rate;

    @Option(
            names = "--timers",
            defaultValue = "200",
            description = "Scheduled commands that become due per second; 0 skips them.")
    private int timers;

    private final BenchmarkResults results = new BenchmarkResults();

    /** Either a contender's events, timed from their commit, or its commands, timed from when they are due. */
    record Subject(Contender contender, boolean timers) {
        String name() {
            return contender.text() + (timers ? " (timers)" : "");
        }
    }

    @Override
    void prepare() {
        options.resolve(Contender.LATENCY, WARM_UP);
        options.requireRange("--seconds", seconds, 1, 600);
        options.requireRange("--lead-in", leadIn, 0, 600);
        options.requireRange("--rate", rate, 1, 50_000);
        options.requireRange("--timers", timers, 0, 10_000);
        options.require(options.warmRows() % 100 == 0, "--warm-up must be a multiple of 100");
        options.require(
                options.contenders().stream().noneMatch(each -> each.readsRaw() || each == Contender.LIMIT_READ),
                "--contenders may name only systems that read the WAL and write to Kafka");
    }

    List<Subject> subjects() {
        List<Subject> subjects = new ArrayList<>();
        options.contenders().forEach(contender -> subjects.add(new Subject(contender, false)));
        if (timers > 0 && options.contenders().contains(TIMERS.contender())) {
            subjects.add(TIMERS);
        }
        return subjects;
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        System.err.printf("writing %d warm-up rows%n", options.warmRows());
        environment.fill(0, TransactionSize.ONE);
        LatencyTrial trial = new LatencyTrial(environment, TransactionSize.ONE, rate, leadIn, seconds);
        inEachRun(subjects(), (subject, run) -> {
            String recording = subject.contender().text() + (subject.timers() ? "-timers-" : "-") + run;
            LatencySummary latency =
                    trial.measure(subject.contender(), Optional.of(recording), subject.timers() ? timers : 0);
            progress(subject.name(), run, latency.progressLine());
            add(subject, run, latency);
        });
    }

    void add(Subject subject, int run, LatencySummary latency) {
        ObjectNode entry = results.newRun(subject.contender()).put("run", run).put("timer", subject.timers());
        results.addLatency(subject.name(), entry, latency);
        results.addMillis(subject.name(), entry, Figure.MAX, latency.maxMillis());
        entry.put("rows", latency.rows()).put("rowsPerSecond", Figure.rounded(latency.rowsPerSecond(), 0));
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.put("seconds", seconds)
                .put("rowsPerSecond", rate)
                .put("timersPerSecond", timers)
                .put("leadInSeconds", leadIn);
        putWarmUpAndRuns(settings);
    }

    @Override
    void putResults(BenchmarkReport report) {
        report.json.putPOJO("contenders", results.medians(options.contenders()));
        Map<String, Map<Figure, Double>> rows = results.medians(options.contenders());
        Map<Figure, Double> timer = results.medians(TIMERS.name());
        if (!timer.isEmpty()) {
            report.json.putPOJO("timer", timer);
            rows.put("timers at %,d/s".formatted(timers), timer);
        }
        report.line("from commit to consumer at %,d rows/s, for %d s after %,d%s"
                .formatted(rate, seconds, options.warmRows(), runsAndHeap()));
        report.table("%-26s %9s %9s %9s", rows, Figure.P50, Figure.P99, Figure.MAX);
        report.atMost("timer.p99Ms", 100, timer.get(Figure.P99));
        results.ratio(Figure.P50, Contender.TAILRACE_WHOLE, Contender.PEER_EVENTROUTER)
                .ifPresent(ratio -> report.atMost("p50Ms.percentOf.peer-eventrouter", 100, 100 * ratio));
        results.ratio(Figure.P99, Contender.TAILRACE_WHOLE, Contender.PEER_EVENTROUTER)
                .ifPresent(ratio -> report.atMost("p99Ms.percentOf.peer-eventrouter", 150, 100 * ratio));
        report.putGoalsAndRuns(results);
    }
}
