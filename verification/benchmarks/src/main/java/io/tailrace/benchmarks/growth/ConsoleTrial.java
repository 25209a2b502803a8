package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.growth.ConsoleTabs.Answer;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.console.data.Snapshot;
import io.tailrace.embedded.harness.Statistics;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.operations.command.PendingCommands;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Measures the web console's response times, its CPU cost, and how much it slows the execution of a command backlog.
 * The parts are stopped while the CPU cost is measured, because even when idle, theirs varies by more. Single use.
 */
final class ConsoleTrial {
    /** Followed by the numbers of consoles and of pairs of windows, as in {@code 1,16}. */
    static final String NAME = "CONSOLE";

    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(45);
    private static final String STORY = "/row?id=";
    private static final int MAX_SAMPLES = 100;
    private static final Duration WINDOW = Duration.ofSeconds(10);

    /** Longer than any result from Kafka is reused. */
    private static final Duration OPEN_WINDOW = Duration.ofSeconds(100);

    private final GrowthTrial trial;
    private final int divisor;
    private final int consoles;
    private final int pairs;
    private final StringBuilder report = new StringBuilder();

    /** @param consoles how many consoles run beside the drain */
    ConsoleTrial(GrowthProcess process, int consoles, int pairs) {
        this.pairs = pairs;
        this.consoles = consoles;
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
        scheduleForTomorrow(commands);
        // The console reads waiting commands from the table. Storing them in the router would take minutes.
        trial.setup.skipBacklog();
        trial.setup.resetSlot();
        GrowthItem.writeEvents(trial, letters);
        // Otherwise the first reader would set hint bits and write the dirty pages. Autovacuum is off.
        trial.sql.execute("VACUUM ANALYZE", "CHECKPOINT");
        List<String> tabs = tabs();
        try (TailracePipeline pipeline =
                        trial.pipeline(GrowthItem.withoutRoutes("continue")).withExecutor();
                ConsoleTabs console = new ConsoleTabs(trial.config())) {
            pipeline.start();
            trial.await(pipeline, "tailrace.router.dead.letters", letters);
            print(
                    "%,d dead letters and %,d waiting commands, prepared in %.0f s",
                    letters, commands, secondsSince(start));
            measurePages(console, tabs);
            measureDrain(pipeline, console, tabs);
        }
        // A new console scans the command table at its first load. At full size, its next scan follows these windows.
        try (ConsoleTabs console = new ConsoleTabs(trial.config())) {
            measureFirstLoad(console, tabs);
            measureScans(measureRefreshes(console, tabs));
            print(
                    "\t%-44s%14s%14s%10s",
                    "database in " + WINDOW.toSeconds() + " s, parts stopped", "transactions", "rows read", "CPU ms");
            measureDatabase(console, "1 tab of /", List.of("/"));
            measureDatabase(console, "10 tabs of /", Collections.nCopies(10, "/"));
        }
        print("\tmeasured in %.0f s", secondsSince(start));
    }

    /** Uses two sessions, because one takes a minute. */
    private void scheduleForTomorrow(int commands) throws Exception {
        long tomorrow = ResourceUsage.nowMicros() + TimeUnit.DAYS.toMicros(1);
        List<FutureTask<Boolean>> halves = new ArrayList<>();
        for (int half = 0; half < 2; half++) {
            String numbers = "generate_series(%s, %s, 2) n".formatted(half, commands - 1);
            FutureTask<Boolean> insert = new FutureTask<>(() -> {
                trial.sql.execute(RowSql.schedule(numbers, tomorrow, 1000));
                return true;
            });
            new Thread(insert, "scheduler").start();
            halves.add(insert);
        }
        for (FutureTask<Boolean> insert : halves) {
            insert.get();
        }
    }

    private List<String> tabs() throws SQLException {
        String id = trial.sql.texts("SELECT id FROM tailrace.outbox LIMIT 1").get(0);
        return List.of(
                "/",
                "/dead-letters",
                "/letters",
                "/letters?text=order-77",
                "/commands",
                "/keys",
                "/names",
                "/replays",
                "/log",
                STORY + id);
    }

    private void measurePages(ConsoleTabs console, List<String> tabs) {
        print("\t%-24s%10s%9s%9s%9s%9s%9s", "page", "loaded s", "p50 ms", "p99 ms", "max ms", "answers", "errors");
        tabs.forEach(page -> measurePage(console, page));
        List.of("/replay?reason=no-route", "/find?q=order-77", "/rows", "/history?since=7d")
                .forEach(page -> measurePage(console, page));
    }

    private void measurePage(ConsoleTabs console, String page) {
        long start = System.nanoTime();
        boolean isLoaded = awaitLoaded(console, page);
        String loaded = isLoaded ? String.format(Locale.ROOT, "%.1f", secondsSince(start)) : "timed out";
        List<Answer> answers = new ArrayList<>();
        Wait.until(Duration.ofSeconds(1), 0, () -> {
            answers.add(console.get(page));
            return answers.size() == MAX_SAMPLES;
        });
        printAnswers(page, loaded, answers);
    }

    private void measureDrain(TailracePipeline pipeline, ConsoleTabs first, List<String> tabs) throws Exception {
        List<ConsoleTabs> all = new ArrayList<>(List.of(first));
        try {
            while (all.size() < consoles) {
                all.add(new ConsoleTabs(trial.config()));
                load(all.get(all.size() - 1), tabs);
            }
            ConsoleDrain drain = new ConsoleDrain(trial, pipeline, all, tabs, pairs);
            printAnswers("tabs during the drain", "-", drain.run());
            print("\t%s", drain.summary());
        } finally {
            all.stream().skip(1).forEach(ConsoleTabs::close);
        }
    }

    private static void load(ConsoleTabs console, List<String> tabs) {
        if (!tabs.stream().allMatch(page -> awaitLoaded(console, page))) {
            throw new IllegalStateException("a console page did not load in " + LOAD_TIMEOUT.toSeconds() + " s");
        }
    }

    private static boolean awaitLoaded(ConsoleTabs console, String page) {
        return Wait.until(LOAD_TIMEOUT, 100, () -> !console.get(page).isLoading());
    }

    private void measureFirstLoad(ConsoleTabs console, List<String> tabs) {
        ConsoleCpu before = cpu();
        load(console, tabs);
        print("%s", cpu().minus(before).line("first load of 10 tabs, parts stopped"));
    }

    /** Returns the CPU time per second that the tabs add. */
    private ConsoleCpu measureRefreshes(ConsoleTabs console, List<String> tabs) {
        // Collects the garbage of the first load, which would otherwise count in some window.
        System.gc();
        console.keepOpen(List.of(), WINDOW.dividedBy(2));
        ConsoleCpu before = cpuPerSecond(console, List.of(), WINDOW);
        ConsoleCpu open = cpuPerSecond(console, tabs, OPEN_WINDOW);
        ConsoleCpu after = cpuPerSecond(console, List.of(), WINDOW);
        List<String> lists = tabs.stream().filter(tab -> !tab.startsWith(STORY)).toList();
        ConsoleCpu withoutStory = cpuPerSecond(console, lists, OPEN_WINDOW);
        // The quieter window, because a garbage collection that the tabs cause may end after they have closed.
        ConsoleCpu added = open.minus(before.total() < after.total() ? before : after);
        print("\t%s", ConsoleCpu.heading("CPU ms per second, parts stopped"));
        print("%s", before.line("no tab, before"));
        print("%s", open.line("10 tabs"));
        print("%s", after.line("no tab, after"));
        print("%s", withoutStory.line("9 tabs, without the story"));
        print("%s", added.line("added by the tabs"));
        return added;
    }

    private ConsoleCpu cpuPerSecond(ConsoleTabs console, List<String> tabs, Duration window) {
        ConsoleCpu before = cpu();
        long start = System.nanoTime();
        console.keepOpen(tabs, window);
        double seconds = secondsSince(start);
        return cpu().minus(before).per(seconds);
    }

    /** The console scans the command table too rarely for a window, so each scan is spread over its interval. */
    private ConsoleCpu measureScan(Supplier<PendingCommands.Scan<?>> read) {
        ConsoleCpu before = cpu();
        Duration scan = read.get().duration();
        double interval = Snapshot.Pace.TABLE_SCAN.after(scan).toMillis() / 1e3;
        ConsoleCpu scans = cpu().minus(before).per(interval);
        print(
                "%s",
                scans.line(String.format(
                        Locale.ROOT, "a table scan of %.1f s every %.0f s", scan.toMillis() / 1e3, interval)));
        return scans;
    }

    private void measureScans(ConsoleCpu refreshes) {
        PendingCommands commands = new PendingCommands(trial.config().source(), LOAD_TIMEOUT);
        double total = refreshes
                .plus(measureScan(commands::countByName))
                .plus(measureScan(() -> commands.countWithFinished(Optional.empty())))
                .total();
        int cores = Runtime.getRuntime().availableProcessors();
        print("\t10 tabs cost %.1f ms of CPU per second: %.2f %% of %d cores", total, total / 10 / cores, cores);
    }

    private ConsoleCpu cpu() {
        return ConsoleCpu.now(trial.process);
    }

    /** The parts are stopped, so all counted work is the console's, apart from reading the counters. */
    private void measureDatabase(ConsoleTabs console, String name, List<String> tabs) throws SQLException {
        // Both measurements begin with expired snapshots.
        console.keepOpen(List.of(), Snapshot.Pace.DATABASE.min());
        long[] before = databaseCounters();
        console.keepOpen(tabs, WINDOW);
        long[] after = databaseCounters();
        print("%-44s%,14d%,14d%,10d", name, after[0] - before[0], after[1] - before[1], after[2] - before[2]);
    }

    private long[] databaseCounters() throws SQLException {
        // A session reports its counters when it ends, at the latest. The console connects again.
        trial.server.execute("SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE datname = 'console'");
        long cpuMillis = Math.round(cpu().postgres());
        return trial.server
                .list(
                        "SELECT xact_commit + xact_rollback, tup_returned FROM pg_stat_database WHERE datname = 'console'",
                        row -> new long[] {row.getLong(1), row.getLong(2), cpuMillis})
                .get(0);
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
