package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.CommandTrial;
import io.tailrace.benchmarks.harness.CommandTrial.Outcome;
import io.tailrace.benchmarks.harness.LatencySummary;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures throughput and latency from a command's insert to its handler's effect ({@code run commands}). All
 * contenders use the same database.
 */
@Command(
        name = "commands",
        description =
                "Measures commands from insert to handler effect, against schedulers that poll the same database.")
final class CommandsBenchmark extends Benchmark {

    private static final int WARM_UP = 60_000;
    private static final String SHARED = ".shared";
    private static final Contender TAILRACE = Contender.TAILRACE_COMMANDS;
    private static final List<Contender> PEERS = List.of(Contender.PEER_DB_SCHEDULER, Contender.PEER_SKIP_LOCKED);

    /** Measured only if {@code --contenders} names them. */
    private static final List<Contender> WITH_LIMIT =
            List.of(Contender.TAILRACE_COMMANDS_LIMITED, Contender.TAILRACE_OTHER_LIMITED);

    /** The scenarios, which {@link CommandTrial} describes. */
    enum Trial {
        DRAIN,
        HOT_KEY,
        BEHIND,
        LATENCY;

        /** The peers keep no order, so nothing waits behind a failed command. */
        boolean appliesTo(Contender contender) {
            return this != BEHIND || contender.isTailrace();
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    @Option(names = "--commands", defaultValue = "30000", description = "Number of commands in the drain trial.")
    private int commands;

    @Option(names = "--keys", defaultValue = "1000", description = "Number of keys in the drain trial.")
    private int keys;

    @Option(
            names = "--hot",
            defaultValue = "10000",
            description = "Number of commands with one key in the hot-key and behind trials.")
    private int hot;

    @Option(
            names = "--arriving",
            defaultValue = "300",
            description = "Commands added per second during the behind trial.")
    private int arriving;

    @Option(names = "--rate", defaultValue = "500", description = "Commands per second while latency is measured.")
    private int rate;

    @Option(
            names = "--lead-in",
            defaultValue = "60",
            description = "Seconds of load before drain and latency are measured, to warm up the JIT compiler.")
    private int leadIn;

    @Option(names = "--seconds", defaultValue = "20", description = "Duration of the latency measurement.")
    private int seconds;

    @Option(names = "--trials", split = ",", description = "Trials to run: ${COMPLETION-CANDIDATES}.")
    private @Nullable List<Trial> trials;

    private final BenchmarkResults results = new BenchmarkResults();

    @Override
    void prepare() {
        options.resolve(Contender.COMMANDS, WARM_UP);
        options.requireRange("--commands", commands, 100, 900_000);
        options.require(keys >= 1 && keys <= commands, "--keys must be 1 to --commands");
        options.requireRange("--hot", hot, 100, 900_000);
        options.requireRange("--arriving", arriving, 1, 10_000);
        options.requireRange("--rate", rate, 1, 10_000);
        options.requireRange("--lead-in", leadIn, 0, 600);
        options.requireRange("--seconds", seconds, 1, 600);
        List<Contender> allowed = new ArrayList<>(Contender.COMMANDS);
        allowed.addAll(WITH_LIMIT);
        options.requireAmong(allowed);
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        for (int run = 1; run <= options.runs(); run++) {
            for (Trial trial : trials == null ? List.of(Trial.values()) : trials) {
                for (Contender contender : inOrderOf(run, options.contenders())) {
                    if (trial.appliesTo(contender)) {
                        measure(environment, contender, trial, run);
                    }
                }
            }
        }
    }

    private void measure(BenchmarkEnvironment environment, Contender contender, Trial trial, int run) throws Exception {
        String recording = "%s-%s-%d".formatted(contender.text(), trial, run);
        CommandTrial runner = new CommandTrial(environment, options.warmRows(), contender, recording);
        Outcome outcome = switch (trial) {
            case DRAIN -> runner.drain(commands, keys, leadIn);
            case HOT_KEY -> runner.hotKey(hot);
            case BEHIND -> runner.blocked(hot, arriving);
            case LATENCY -> runner.latency(rate, leadIn, seconds);
        };
        // The peers guarantee neither exactly-once nor order, so their counts are only reported.
        if (contender.isTailrace() && (outcome.duplicated() > 0 || outcome.outOfOrder() > 0)) {
            throw new IllegalStateException("%s ran %d commands twice and %d out of order"
                    .formatted(contender.text(), outcome.duplicated(), outcome.outOfOrder()));
        }
        progress(trial + ", " + contender.text(), run, outcome.progressLine());
        add(contender, trial, run, outcome);
    }

    void add(Contender contender, Trial trial, int run, Outcome outcome) {
        String name = contender.text();
        ResourceUsage measured = outcome.measured();
        ObjectNode entry = results.newRun(contender)
                .put("trial", trial.toString())
                .put("run", run)
                .put("perSecond", Figure.rounded(outcome.perSecond(), 0));
        switch (trial) {
            case DRAIN -> {
                results.add(name, Figure.COMMANDS_PER_SECOND, outcome.perSecond());
                results.add(name, Figure.OUT_OF_ORDER, outcome.outOfOrder());
                results.add(name, Figure.CPU_PER_COMMAND, measured.cpuMicrosPerRow());
                results.add(name, Figure.ALL_CPU_PER_COMMAND, measured.allCpuMicrosPerRow());
            }
            case HOT_KEY -> results.add(name, Figure.HOT_KEY_PER_SECOND, outcome.perSecond());
            case BEHIND -> results.add(name, Figure.BEHIND_PER_SECOND, outcome.perSecond());
            case LATENCY -> {
                LatencySummary latency = outcome.latency().orElseThrow();
                results.addLatency(name, entry, latency);
                results.addMillis(name, entry, Figure.MAX, latency.maxMillis());
            }
        }
        entry.put("outOfOrder", outcome.outOfOrder()).put("doubled", outcome.duplicated());
        BenchmarkResults.putCost(entry, Figure.CPU_PER_COMMAND, measured);
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.putObject("sizes")
                .put("commands", commands)
                .put("keys", keys)
                .put("hotCommands", hot)
                .put("arrivingPerSecond", arriving)
                .put("rowsPerSecond", rate)
                .put("leadInSeconds", leadIn)
                .put("seconds", seconds);
        putWarmUpAndRuns(settings);
    }

    @Override
    void putResults(BenchmarkReport report) {
        Map<String, Map<Figure, Double>> medians = results.medians(options.contenders());
        String title =
                "%,d commands over %,d keys, %,d of one key, the same on a blocked key while %,d/s arrive, latency at "
                        + "%,d/s for %d s; after %,d%s";
        report.line(title.formatted(commands, keys, hot, arriving, rate, seconds, options.warmRows(), runsAndHeap()));
        report.table(
                "%-26s %9s %9s %9s %11s %9s %9s %9s %9s %9s",
                medians,
                Figure.COMMANDS_PER_SECOND,
                Figure.HOT_KEY_PER_SECOND,
                Figure.BEHIND_PER_SECOND,
                Figure.OUT_OF_ORDER,
                Figure.CPU_PER_COMMAND,
                Figure.ALL_CPU_PER_COMMAND,
                Figure.P50,
                Figure.P99,
                Figure.MAX);
        Map<String, Map<Figure, Double>> ratios = ratios(TAILRACE, "");
        ratios.putAll(ratios(Contender.TAILRACE_COMMANDS_SHARED, SHARED));
        report.json.putPOJO("contenders", medians).putPOJO("ratios", ratios);
        ratios.forEach((peer, ratio) -> report.line("× %s: drain %s, hot key %s"
                .formatted(
                        peer,
                        Figure.text(ratio.get(Figure.COMMANDS_PER_SECOND), 2),
                        Figure.text(ratio.get(Figure.HOT_KEY_PER_SECOND), 2))));
        Map<Figure, Double> tailrace = results.medians(TAILRACE.text());
        report.atLeast("hotKeyPerSecond", 500, tailrace.get(Figure.HOT_KEY_PER_SECOND));
        report.atLeast("behindPerSecond", 500, tailrace.get(Figure.BEHIND_PER_SECOND));
        report.atMost("p50Ms", 60, tailrace.get(Figure.P50));
        ratios.forEach((peer, ratio) -> {
            double goal = peer.equals(Contender.PEER_DB_SCHEDULER.text() + SHARED) ? 2.5 : 1;
            report.atLeast("perSecond.of." + peer, goal, ratio.get(Figure.COMMANDS_PER_SECOND));
        });
        WITH_LIMIT.forEach(variant -> putCostOfLimit(report, variant));
        report.putGoalsAndRuns(results);
    }

    private void putCostOfLimit(BenchmarkReport report, Contender variant) {
        Double without = results.medians(TAILRACE.text()).get(Figure.COMMANDS_PER_SECOND);
        Double with = results.medians(variant.text()).get(Figure.COMMANDS_PER_SECOND);
        if (without != null && with != null) {
            double goal = variant == Contender.TAILRACE_COMMANDS_LIMITED ? 5 : 0;
            report.atMost("percentSlower." + variant.text(), goal, Figure.rounded(100 * (1 - with / without), 1));
        }
    }

    /** Tailrace's rates divided by each peer's. */
    private Map<String, Map<Figure, Double>> ratios(Contender tailrace, String suffix) {
        Map<String, Map<Figure, Double>> byPeer = new LinkedHashMap<>();
        for (Contender peer : PEERS) {
            if (options.contenders().containsAll(List.of(tailrace, peer))) {
                Map<Figure, Double> ratios = new EnumMap<>(Figure.class);
                for (Figure figure : List.of(Figure.COMMANDS_PER_SECOND, Figure.HOT_KEY_PER_SECOND)) {
                    results.ratio(figure, tailrace, peer).ifPresent(ratio -> ratios.put(figure, ratio));
                }
                byPeer.put(peer.text() + suffix, ratios);
            }
        }
        return byPeer;
    }
}
