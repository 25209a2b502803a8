package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.BrokerWarmUp;
import io.tailrace.benchmarks.harness.DrainTrial;
import io.tailrace.benchmarks.harness.InsertTrial;
import io.tailrace.benchmarks.harness.RepeatedDrains;
import io.tailrace.benchmarks.harness.SustainedCommands;
import io.tailrace.benchmarks.harness.SustainedEvents;
import io.tailrace.benchmarks.harness.SustainedEvents.Period;
import io.tailrace.benchmarks.harness.TransactionSize;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares Tailrace's defaults with its peers on each kind of work, in one table ({@code run table}). A contender keeps
 * one JVM for its lead-in and all its runs, so that it warms up only once.
 */
@Command(name = "table", description = "Compares the defaults with the peers on each kind of work, in one table.")
final class TableBenchmark extends Benchmark {

    /** The transaction size at which Debezium is fastest. */
    private static final TransactionSize BACKLOG_SHAPE = TransactionSize.HUNDRED;

    private static final int EVENTS_PER_SECOND = 1_000;

    @Option(names = "--lines", split = ",", description = "Lines to measure: ${COMPLETION-CANDIDATES}.")
    private @Nullable List<TableLine> lines;

    @Option(
            names = "--lead-in",
            defaultValue = "60",
            description = "Seconds of load on a cold JVM before its runs of commands or latency. Reported separately.")
    private int leadIn;

    @Option(
            names = "--seconds",
            defaultValue = "10",
            description = "Duration of a run of commands, latency or inserts.")
    private int seconds;

    @Option(
            names = "--hold",
            defaultValue = "20",
            description = "Seconds for which vacuum is held back in a run, and for which it is not.")
    private int hold;

    @Option(names = "--rows", defaultValue = "400000", description = "Rows in the backlog that each contender drains.")
    private int rows;

    final TableResults results = new TableResults();

    @Override
    void prepare() {
        options.resolveCold(contendersOf(TableLine.values()));
        options.requireRange("--lead-in", leadIn, 1, 600);
        options.requireRange("--seconds", seconds, 1, 600);
        options.requireRange("--hold", hold, 1, 600);
        options.requireRows(rows, BACKLOG_SHAPE);
    }

    private List<TableLine> lines() {
        return lines == null ? List.of(TableLine.values()) : lines;
    }

    /** The contenders of those among these lines that are selected. */
    List<Contender> contendersOf(TableLine... candidates) {
        return Stream.of(candidates)
                .filter(lines()::contains)
                .flatMap(line -> line.contenders.stream())
                .distinct()
                .toList();
    }

    @Override
    void measure(BenchmarkEnvironment environment) throws Exception {
        if (lines().contains(TableLine.INSERT)) {
            measureInserts(environment);
        }
        if (lines().stream().allMatch(TableLine.INSERT::equals)) {
            return;
        }
        List<Contender> draining = contendersOf(TableLine.CAPTURE, TableLine.BACKLOG);
        System.err.println(draining.isEmpty() ? "warming up the broker" : "warming up the broker, writing the backlog");
        try (BrokerWarmUp broker = new BrokerWarmUp(environment, leadIn / 2)) {
            environment.fill(draining, rows, BACKLOG_SHAPE);
            broker.await();
        }
        measureDrains(environment, draining);
        measureLatency(environment);
        measureCommands(environment);
    }

    private void measureInserts(BenchmarkEnvironment environment) throws SQLException {
        System.err.println("warming up the inserts");
        try (InsertTrial trial = new InsertTrial(environment)) {
            trial.warmUp(leadIn / 4);
            for (int i = 1; i <= options.runs(); i++) {
                int run = i;
                trial.measure(seconds).forEach((form, cost) -> {
                    progress(TableLine.INSERT.subject(form.text()), run, "%.1f µs".formatted(cost.micros()));
                    results.addInsert(form, run, cost);
                });
            }
        }
        announce(TableLine.INSERT);
    }

    private void measureDrains(BenchmarkEnvironment environment, List<Contender> contenders) throws Exception {
        try (RepeatedDrains drains = new RepeatedDrains(environment, rows)) {
            // Run 0 is the lead-in.
            for (int run = 0; run <= options.runs(); run++) {
                for (Contender contender : inOrderOf(run, contenders)) {
                    boolean isWholeWay = TableLine.BACKLOG.contenders.contains(contender);
                    String subject = (isWholeWay ? TableLine.BACKLOG : TableLine.CAPTURE).subject(contender);
                    ResourceUsage drain = drains.drain(contender, isWholeWay);
                    if (run == 0) {
                        System.err.println(subject + ", lead-in: " + DrainTrial.progressLine(drain));
                    } else {
                        addRate(subject, run, drain);
                    }
                }
            }
            drains.finish();
        }
        announce(TableLine.CAPTURE, TableLine.BACKLOG);
    }

    private void measureLatency(BenchmarkEnvironment environment) throws Exception {
        List<Integer> lengths = new ArrayList<>(List.of(leadIn));
        lengths.addAll(Collections.nCopies(options.runs(), seconds));
        for (Contender contender : contendersOf(TableLine.LATENCY)) {
            String subject = TableLine.LATENCY.subject(contender);
            System.err.println(subject + ", starting");
            List<Period> periods = new SustainedEvents(environment, EVENTS_PER_SECOND).measure(contender, lengths);
            System.err.println(
                    subject + ", lead-in: " + periods.get(0).latency().progressLine());
            results.addLatency(subject + TableResults.COLD, 1, periods.get(0));
            for (int run = 1; run < periods.size(); run++) {
                progress(subject, run, periods.get(run).latency().progressLine());
                results.addLatency(subject, run, periods.get(run));
            }
        }
        announce(TableLine.LATENCY);
    }

    /** The runs of commands also precede the line {@code vacuum} alone, so that its JVMs are as warm as in the table. */
    private void measureCommands(BenchmarkEnvironment environment) throws Exception {
        for (Contender contender : contendersOf(TableLine.COMMANDS, TableLine.VACUUM, TableLine.SHARED)) {
            String subject = TableLine.COMMANDS.subject(contender);
            System.err.println(subject + ", starting");
            double walPerCommand = SustainedCommands.run(environment, contender, load -> {
                ResourceUsage cold = load.period(leadIn);
                System.err.println(subject + ", lead-in: " + DrainTrial.progressLine(cold));
                results.addRate(subject + TableResults.COLD, 1, cold);
                for (int run = 1; run <= options.runs(); run++) {
                    load.vacuum();
                    addRate(subject, run, load.period(seconds));
                }
                if (contendersOf(TableLine.VACUUM).contains(contender)) {
                    measureHeldBack(load, TableLine.VACUUM.subject(contender));
                }
            });
            results.addWal(subject, walPerCommand);
            if (contender == Contender.TAILRACE_COMMANDS) {
                announce(TableLine.COMMANDS, TableLine.VACUUM);
            }
        }
        announce(TableLine.SHARED);
    }

    /** Alternates between periods without and with an old snapshot. Each starts on a table that was just vacuumed. */
    private void measureHeldBack(SustainedCommands load, String subject) throws SQLException {
        String control = subject + ", not held back";
        load.vacuum();
        ResourceUsage before = load.period(hold);
        addRate(control, 0, before);
        for (int run = 1; run <= options.runs(); run++) {
            load.vacuum();
            ResourceUsage heldBack = load.heldBackPeriod(hold);
            progress(subject, run, DrainTrial.progressLine(heldBack));
            load.vacuum();
            ResourceUsage after = load.period(hold);
            addRate(control, run, after);
            results.addHeldBack(subject, run, before, heldBack, after);
            before = after;
        }
    }

    private void addRate(String subject, int run, ResourceUsage usage) {
        progress(subject, run, DrainTrial.progressLine(usage));
        results.addRate(subject, run, usage);
    }

    private void announce(TableLine... finished) {
        results.rows(Stream.of(finished).filter(lines()::contains).toList()).forEach(System.err::println);
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.put("runs", options.runs())
                .put("leadInSeconds", leadIn)
                .put("seconds", seconds)
                .put("holdSeconds", hold)
                .put("rows", rows)
                .put("latencyRowsPerSecond", EVENTS_PER_SECOND)
                .put("waitingCommands", SustainedCommands.BACKLOG)
                .put("keys", SustainedCommands.KEYS);
    }

    @Override
    void putResults(BenchmarkReport report) {
        results.putInto(report, lines(), leadIn);
        report.line(
                "Medians of %d runs, heap %s. CPU is in µs per row: the contender's JVM, PostgreSQL, the broker's JVM."
                        .formatted(options.runs(), options.heap()));
        report.line(
                "Runs of %d s after a lead-in of %d s; latency at %,d rows/s; backlog of %,d rows; vacuum held for %d s."
                        .formatted(seconds, leadIn, EVENTS_PER_SECOND, rows, hold));
    }
}
