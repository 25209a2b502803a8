package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.CommandTurns;
import io.tailrace.benchmarks.harness.CommandTurns.Work;
import io.tailrace.benchmarks.harness.RowShape;
import io.tailrace.benchmarks.harness.RunningContender;
import io.tailrace.benchmarks.harness.Turn;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares shared transactions with db-scheduler on rows of each {@link RowShape} ({@code run shapes}). */
@Command(name = "shapes", description = "Compares shared transactions with db-scheduler, on rows of several shapes.")
final class ShapesBenchmark extends Benchmark {

    @Option(
            names = "--shapes",
            split = ",",
            defaultValue = "plain,tenants,users,few-keys,failures,large",
            description = "Shapes to measure: ${COMPLETION-CANDIDATES}.")
    private List<RowShape> shapes = new ArrayList<>();

    @Option(names = "--spring", description = "Measures the Spring services with JPA, instead of plain Java.")
    private boolean isSpring;

    @Option(names = "--warm-up", defaultValue = "200", description = "Cap of the warm-up, in seconds.")
    private int warmUpSeconds;

    @Option(names = "--time", defaultValue = "75", description = "Seconds for which each shape is measured.")
    private int measuredSeconds;

    @Option(names = "--rows", description = "Least rows of a measured burst, for a deeper backlog.")
    private int leastRows = CommandTurns.MIN_BURST;

    private final Map<RowShape, TableResults> results = new LinkedHashMap<>();

    @Override
    void prepare() {
        options.requireRange("--warm-up", warmUpSeconds, 0, 10_000);
        options.requireRange("--rows", leastRows, CommandTurns.MIN_BURST, 200_000);
        options.requireRange("--time", measuredSeconds, 0, 10_000);
    }

    @Override
    void measure() throws Exception {
        try (BenchmarkEnvironment environment = new BenchmarkEnvironment(options)) {
            List<RunningContender> running = environment.start(
                    isSpring
                            ? List.of(Contender.DB_SCHEDULER_SPRING, Contender.TAILRACE_SPRING)
                            : List.of(Contender.DB_SCHEDULER, Contender.TAILRACE_SHARING),
                    1);
            CommandTurns peer = new CommandTurns(environment, running.get(0));
            CommandTurns own = new CommandTurns(environment, running.get(1));
            Rounds rounds = new Rounds(
                    turns(peer, own), InstantSource.system(), environment::compilerTime, Benchmark::progress);
            progress("warming up");
            var _ = rounds.warmUp(Duration.ofSeconds(warmUpSeconds));
            for (RowShape shape : shapes) {
                progress("measuring " + shape);
                peer.use(shape, leastRows);
                own.use(shape, leastRows);
                // Finds the size of the bursts, and runs the shape's own code.
                var _ = rounds.measure(Duration.ZERO);
                Rounds.Series series = rounds.measure(Duration.ofSeconds(measuredSeconds));
                TableResults ofShape = new TableResults();
                ofShape.add(series.rounds()).forEach(System.err::println);
                progress(ofShape.note("The compilers used %.2f cores.", series.compilerCores()));
                results.put(shape, ofShape);
            }
        }
    }

    /** The peer stands in the middle, so that its turn is close to each of the others. */
    private List<Map.Entry<Subject, Callable<Turn>>> turns(CommandTurns peer, CommandTurns own) {
        return List.of(
                Map.entry(
                        isSpring ? Subject.SPRING_SHARED : Subject.COMMANDS_SHARED,
                        () -> own.rate(Work.SHARED_COMMAND)),
                Map.entry(isSpring ? Subject.SPRING_PEER : Subject.COMMANDS_PEER, () -> peer.rate(Work.COMMAND)),
                Map.entry(isSpring ? Subject.SPRING_EVENTS : Subject.EVENTS_SHARED, () -> own.rate(Work.SHARED_EVENT)));
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.put("spring", isSpring)
                .put("warmUpSeconds", warmUpSeconds)
                .put("measuredSeconds", measuredSeconds)
                .put("leastRows", leastRows);
    }

    @Override
    void putResults(BenchmarkReport report) {
        results.forEach((shape, ofShape) -> {
            BenchmarkReport part = new BenchmarkReport();
            ofShape.putInto(part);
            report.json.set(shape.toString(), part.json);
            report.line("## " + shape.title());
            report.line(part.text());
        });
    }
}
