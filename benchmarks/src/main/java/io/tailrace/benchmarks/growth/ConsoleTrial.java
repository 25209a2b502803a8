package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.CpuTimes;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.growth.ConsoleTabs.Answer;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.embedded.harness.Statistics;
import io.tailrace.embedded.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Measures the console's answer times, its effect on a command drain, and its database load. Single use. */
final class ConsoleTrial {
    static final String NAME = "CONSOLE";

    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(45);
    private static final int MAX_SAMPLES = 100;
    private static final int DUE_BACKLOG = 10_000;
    private static final int BATCH = 250;

    private final GrowthTrial trial;
    private final int divisor;
    private final StringBuilder report = new StringBuilder();
    private volatile boolean isFeeding = true;

    ConsoleTrial(GrowthProcess process) {
        this.trial = new GrowthTrial(process, "console");
        this.divisor = process.divisor();
    }

    /** Returns the report, with its lines separated by tabs. */
    String run() throws Exception {
        trial.run(this::measure);
        return report.toString();
    }

    private void measure() throws Exception {
        int commands = GrowthItem.WAITING.large / divisor;
        int letters = GrowthItem.DEAD_LETTERS.large / divisor;
        long start = System.nanoTime();
        GrowthItem.scheduleForTomorrow(trial, commands);
        // The console reads waiting commands from the table. Storing them in the router would take minutes.
        trial.setup.skipBacklog();
        trial.setup.resetSlot();
        GrowthItem.writeEvents(trial, letters);
        List<String> tabs = List.of(
                "/",
                "/dead-letters",
                "/letters",
                "/letters?text=order-77",
                "/commands",
                "/keys",
                "/names",
                "/replays",
                "/log",
                "/row?id="
                        + trial.sql
                                .texts("SELECT id FROM tailrace.outbox LIMIT 1")
                                .get(0));
        try (TailracePipeline pipeline =
                        trial.pipeline(GrowthItem.withoutRoutes("continue")).withExecutor(false);
                ConsoleTabs console = new ConsoleTabs(trial.config())) {
            pipeline.start();
            trial.await(pipeline, "tailrace.router.dead.letters", letters);
            print(
                    "%,d dead letters and %,d waiting commands, prepared in %.0f s",
                    letters, commands, secondsSince(start));
            print("\t%-24s%10s%9s%9s%9s%9s%9s", "page", "loaded s", "p50 ms", "p99 ms", "max ms", "answers", "errors");
            tabs.forEach(page -> measurePage(console, page));
            measurePage(console, "/replay?reason=no-route");
            measureDrain(pipeline, console, tabs);
        }
        print("\t%-36s%14s%14s%10s", "database, first load and 10 s", "transactions", "rows read", "CPU ms");
        measureDatabase("1 tab of /commands", List.of("/commands"));
        measureDatabase("10 tabs of /commands", Collections.nCopies(10, "/commands"));
        measureDatabase("10 tabs of different pages", tabs);
    }

    private void measurePage(ConsoleTabs console, String page) {
        long start = System.nanoTime();
        boolean isLoaded = awaitLoaded(console, page);
        String loaded = isLoaded ? String.format(Locale.ROOT, "%.1f", secondsSince(start)) : "timed out";
        List<Answer> answers = new ArrayList<>();
        Wait.until(Duration.ofSeconds(2), 0, () -> {
            answers.add(console.get(page).join());
            return answers.size() == MAX_SAMPLES;
        });
        printAnswers(page, loaded, answers);
    }

    private static boolean awaitLoaded(ConsoleTabs console, String page) {
        return Wait.until(LOAD_TIMEOUT, 100, () -> !console.get(page).join().isLoading());
    }

    private void measureDrain(TailracePipeline pipeline, ConsoleTabs console, List<String> tabs) throws Exception {
        FutureTask<Boolean> feeder = new FutureTask<>(() -> feed(pipeline));
        new Thread(feeder, "feeder").start();
        double[] open = new double[divisor == 1 ? 6 : 2];
        double[] closed = new double[open.length];
        List<Answer> answers = new ArrayList<>();
        try {
            // Warms up the executor.
            trial.await(pipeline, GrowthItem.PROCESSED, DUE_BACKLOG / divisor);
            for (int window = 0; window < 2 * open.length; window++) {
                // The order closed, open, open, closed cancels a steady drift.
                boolean isOpen = window % 4 == 1 || window % 4 == 2;
                long start = System.nanoTime();
                long before = pipeline.delivered();
                answers.addAll(console.refresh(isOpen ? tabs : List.of()));
                (isOpen ? open : closed)[window / 2] = (pipeline.delivered() - before) / secondsSince(start);
            }
        } finally {
            isFeeding = false;
        }
        feeder.get();
        printAnswers("10 tabs during the drain", "-", answers);
        printDrain(open, closed);
    }

    /** Keeps a backlog of due commands, so that the executor never waits for the writer. */
    private boolean feed(TailracePipeline pipeline) throws SQLException {
        try (Connection connection = trial.sql.connect()) {
            long written = 0;
            while (isFeeding) {
                if (written - pipeline.delivered() < DUE_BACKLOG / divisor) {
                    String key = "(n + " + written + ") % 10000 + 10000";
                    written += SqlRunner.execute(
                            connection, GrowthItem.insert(GrowthItem.COMMANDS, key, RowSql.PAYLOAD, BATCH));
                } else {
                    Wait.millis(20);
                }
            }
        }
        return true;
    }

    /** The parts are stopped, so all counted work is the console's, apart from reading the counters. */
    private void measureDatabase(String name, List<String> tabs) throws SQLException {
        long[] before = databaseCounters();
        try (ConsoleTabs console = new ConsoleTabs(trial.config())) {
            // As in a browser, the refresh interval begins when the page has loaded.
            awaitLoaded(console, tabs.get(0));
            console.refresh(tabs);
            console.refresh(tabs);
        }
        long[] after = databaseCounters();
        print("%-36s%,14d%,14d%,10d", name, after[0] - before[0], after[1] - before[1], after[2] - before[2]);
    }

    private long[] databaseCounters() throws SQLException {
        // A session reports its counters when it ends, at the latest.
        Wait.until(
                Duration.ofSeconds(5),
                100,
                () -> trial.server.number("SELECT count(*) FROM pg_stat_activity WHERE datname = 'console'") == 0);
        long cpuNanos = CpuTimes.now(trial.process.postmaster()).nanosByServer().getOrDefault("postgresql", 0L);
        return trial.server
                .list(
                        "SELECT xact_commit + xact_rollback, tup_returned FROM pg_stat_database WHERE datname = 'console'",
                        row -> new long[] {row.getLong(1), row.getLong(2), TimeUnit.NANOSECONDS.toMillis(cpuNanos)})
                .get(0);
    }

    private void printDrain(double[] open, double[] closed) {
        int pairs = open.length;
        double without = Arrays.stream(closed).sum() / pairs;
        double with = Arrays.stream(open).sum() / pairs;
        double squares = 0;
        for (int pair = 0; pair < pairs; pair++) {
            squares += Math.pow(open[pair] - closed[pair] - (with - without), 2);
        }
        print(
                "\tdrain: %,.0f commands/s without tabs, %,.0f with 10: %+.1f %%, standard error %.1f %% over %d pairs of windows",
                without,
                with,
                100 * (with / without - 1),
                100 * Math.sqrt(squares / (pairs - 1) / pairs) / without,
                pairs);
    }

    private void printAnswers(String name, String loaded, List<Answer> answers) {
        long[] nanos = answers.stream().mapToLong(Answer::nanos).toArray();
        print(
                "%-24.24s%10s%9.0f%9.0f%9.0f%9d%9d",
                name,
                loaded,
                Statistics.quantile(nanos, 0.5) / 1e6,
                Statistics.quantile(nanos, 0.99) / 1e6,
                Statistics.quantile(nanos, 1) / 1e6,
                nanos.length,
                answers.stream().filter(Answer::hasError).count());
    }

    private void print(String format, Object... values) {
        report.append('\t').append(String.format(Locale.ROOT, format, values));
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
