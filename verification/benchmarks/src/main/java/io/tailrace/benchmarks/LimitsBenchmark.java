package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.CommandTrial;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what a limit costs that never binds ({@code run limits}). Separate runs differ by far more than that, so one
 * process takes turns between a name with the limit and one without.
 */
@Command(name = "limits", description = "Measures the cost of a limit that never binds, in pairs of bursts.")
final class LimitsBenchmark extends Benchmark {

    private static final List<Contender> CONTENDERS = List.of(Contender.TAILRACE_OTHER_LIMITED);
    private static final int WARM_UP = 1_000;

    @Option(names = "--commands", defaultValue = "3000", description = "Number of commands in a burst.")
    private int commands;

    @Option(names = "--pairs", defaultValue = "40", description = "Pairs of bursts in each run.")
    private int pairs;

    @Option(names = "--lead-in", defaultValue = "60", description = "Seconds of bursts that are not measured.")
    private int leadIn;

    private final BenchmarkResults results = new BenchmarkResults();
    private final List<Double> losses = new ArrayList<>();
    private double sumWithout;

    @Override
    void prepare() {
        options.resolve(CONTENDERS, WARM_UP);
        options.requireRange("--commands", commands, 1_000, 100_000);
        options.requireRange("--pairs", pairs, 2, 1_000);
        options.requireRange("--lead-in", leadIn, 0, 600);
        options.requireAmong(CONTENDERS);
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        inEachRun(
                CONTENDERS,
                (contender, run) -> new CommandTrial(environment, options.warmRows(), contender, "limits-" + run)
                        .pairs(Contender.OTHER_NAME, commands, leadIn, pairs, (without, with) -> {
                            progress("without and with the limit", run, "%.0f/s, %.0f/s".formatted(without, with));
                            add(without, with);
                        }));
    }

    void add(double without, double with) {
        results.newRun(CONTENDERS.get(0)).put("perSecondWithout", without).put("perSecondWith", with);
        losses.add(without - with);
        sumWithout += without;
    }

    @Override
    void putSettings(ObjectNode settings) {
        putWarmUpAndRuns(settings.put("commands", commands).put("pairs", pairs).put("leadInSeconds", leadIn));
    }

    @Override
    void putResults(BenchmarkReport report) {
        int count = losses.size();
        double without = sumWithout / count;
        double loss = losses.stream().mapToDouble(each -> each).sum() / count;
        double squares =
                losses.stream().mapToDouble(each -> Math.pow(each - loss, 2)).sum();
        double error = 100 * Math.sqrt(squares / (count - 1) / count) / without;
        report.json.put("standardErrorPercent", error);
        report.line(String.format(
                Locale.ROOT,
                "%d pairs: %,.0f commands/s without the limit, %,.0f with it; standard error of the loss %.1f %%",
                count,
                without,
                without - loss,
                error));
        report.atMost("percentSlower", 5, 100 * loss / without);
        report.putGoalsAndRuns(results);
    }
}
