package io.tailrace.benchmarks.harness;

import static io.tailrace.benchmarks.contender.ResourceUsage.nowMicros;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.Noise;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Measures the latency of a steady stream of innocent commands, first alone and then beside noisy ones. Single use. */
public final class NoisyTrial {

    // The backlog's numbers start at 0, and the innocents' at FIRST_PACED_NUMBER.
    private static final int FIRST_HANGING_NUMBER = 901_000;
    private static final int FIRST_SLOW_NUMBER = 905_000;
    private static final int FIRST_PACED_NUMBER = 1_000_000;

    private static final int WARM_UP_TURNS = 5;
    private static final long TIMEOUT_SECONDS = 300;

    private static final int ONSET_SECONDS = 10;

    /** The wait for the last innocent commands. One that has not run counts with at least this age. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final String INNOCENT_TENANT = "small";
    private static final CommandMix INNOCENT = new CommandMix("'order-' || n").ofTenant(INNOCENT_TENANT);

    /** The spans of a trial. An innocent command belongs to the one in which it was committed. */
    public enum Phase {
        QUIET,
        /** Each second, another tenant inserts commands of the innocents' name that always fail. */
        FAILING,
        /** The hanging names and the slow keys have begun. They go on until the end. */
        ONSET,
        /** From the backlog's insert until its last row has passed engine and router; for a peer, until the commit. */
        PASSING,
        /** The backlog waits for workers. Ends early if all of it has run. */
        BACKLOG,
        /** As long again. By now the innocents that were held up in {@link #PASSING} may have run. */
        LATER,
        /** Everything after {@link #QUIET}. */
        ALL_NOISE;

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** The load of a trial, as the benchmark's options describe it. */
    public record Sizes(
            int rowsPerSecond,
            int leadInSeconds,
            int seconds,
            int failing,
            int hanging,
            int slowKeys,
            int backlog,
            int perTransaction) {}

    /**
     * The result of one phase.
     *
     * @param notRun its innocent commands that had not run when the trial ended; with any, the latency is a lower bound
     * @param backlogLeft the rows of the backlog that had not run when the phase ended
     */
    public record Window(double seconds, LatencySummary latency, int notRun, long backlogLeft) {}

    /** How much of the noise a contender ran. */
    public record NoiseRuns(int hanging, int webhooks, long slow) {}

    /** The result of a trial. A phase in which no innocent command was committed is absent. */
    public record Outcome(Map<Phase, Window> phases, NoiseRuns noise, int duplicated, double maxHeapMiB) {}

    /** When each phase began and the last one ended, in microseconds since the epoch. */
    private record Timeline(long quiet, long failing, long onset, long passing, long backlog, long later, long end) {}

    private final RunningContender running;
    private final Contender contender;
    private final Sizes sizes;
    private final SqlRunner sql;

    private NoisyTrial(RunningContender running, Sizes sizes) {
        this.running = running;
        this.contender = running.contender;
        this.sizes = sizes;
        this.sql = running.sql;
    }

    /** Starts the servers and the contender in a new environment, warms them up with bursts, and runs the phases. */
    public static Outcome run(BenchmarkEnvironment environment, Contender contender, Sizes sizes) throws Exception {
        SilentReceiver receiver = environment.closeLater(new SilentReceiver());
        RunningContender running = environment
                .start(List.of(contender), 1, "--receiver-port=" + receiver.port())
                .getFirst();
        CommandTurns warmUp = new CommandTurns(environment, running);
        for (int i = 0; i < WARM_UP_TURNS; i++) {
            warmUp.rate(CommandTurns.Work.COMMAND);
        }
        // Everything is read before the stop, which releases the hanging handlers.
        EffectTable effects = new EffectTable(running.connection());
        Map<Phase, Window> phases = new NoisyTrial(running, sizes).measure(effects);
        NoiseRuns noise = new NoiseRuns(
                Collections.frequency(running.jvm.output(), Noise.HANGS),
                receiver.requests(),
                effects.count(FIRST_SLOW_NUMBER, FIRST_PACED_NUMBER));
        return new Outcome(
                phases, noise, effects.countDuplicates(), running.usage().maxHeapMiB());
    }

    private Map<Phase, Window> measure(EffectTable effects) throws SQLException {
        long maxSeconds = sizes.leadInSeconds() + sizes.seconds() + 3 * (sizes.seconds() + TIMEOUT_SECONDS);
        List<Connection> connections = running.writers();
        PacedWriter writer = new PacedWriter(
                CommandSql.write(contender, PacedWriter.NUMBER, INNOCENT),
                FIRST_PACED_NUMBER,
                sizes.rowsPerSecond(),
                Math.toIntExact(maxSeconds * sizes.rowsPerSecond()));
        writer.start(connections);
        Timeline timeline;
        int rows;
        try {
            timeline = runPhases();
        } finally {
            rows = writer.stop();
        }
        Wait.millis(GRACE.toMillis());
        long endMicros = nowMicros();
        ArrivalTimes starts = new ArrivalTimes(rows);
        effects.loadStartTimes(starts, FIRST_PACED_NUMBER, FIRST_PACED_NUMBER + rows);
        return summarize(timeline, new InnocentTimes(rows, writer::commitMicros, starts, endMicros), effects);
    }

    private Timeline runPhases() throws SQLException {
        try (BackgroundThreads threads = new BackgroundThreads()) {
            ArrivalTimes routed = new ArrivalTimes(sizes.backlog());
            if (contender.isTailrace()) {
                TopicScan scan =
                        new TopicScan(running.bootstrapServers, List.of(BenchmarkDatabase.MEASURED.commandsTopic()));
                // The commands of the warm-up had the same numbers.
                scan.endOffsets(scan.assignment()).forEach(scan::seek);
                ArrivalTimes.follow(scan, threads, routed::add);
            }
            Wait.millis(1000L * sizes.leadInSeconds());
            long quiet = nowMicros();
            Wait.millis(1000L * sizes.seconds());
            long failing = nowMicros();
            insertFailing();
            long onset = nowMicros();
            insertHangingAndSlow();
            Wait.millis(1000L * ONSET_SECONDS);
            long passing = nowMicros();
            CommandMix large = new CommandMix("'import-' || n").ofTenant("large");
            sql.execute(CommandSql.fill(contender, 0, sizes.backlog(), sizes.perTransaction(), large));
            if (contender.isTailrace()) {
                awaitRouted(routed, threads);
            }
            long backlog = nowMicros();
            Wait.millis(1000L * sizes.seconds());
            long later = nowMicros();
            Wait.millis(1000L * sizes.seconds());
            return new Timeline(quiet, failing, onset, passing, backlog, later, nowMicros());
        }
    }

    /** These commands leave no effect, so their numbers may repeat. */
    private void insertFailing() throws SQLException {
        for (int second = 0; second < sizes.seconds(); second++) {
            CommandMix mix = new CommandMix("'" + Noise.FAILING_KEY + second + "-' || n");
            insert(FIRST_HANGING_NUMBER, sizes.failing(), mix.ofTenant("failing"));
            Wait.millis(1000);
        }
    }

    private void insertHangingAndSlow() throws SQLException {
        for (String name : List.of(Noise.HANGING, Noise.WEBHOOK)) {
            insert(FIRST_HANGING_NUMBER, sizes.hanging(), new CommandMix("'" + name + "-' || n").named(name));
        }
        // At a second each, these outlast the trial.
        int perKey = Math.toIntExact(ONSET_SECONDS + TIMEOUT_SECONDS + 2L * sizes.seconds());
        CommandMix slow = new CommandMix("'" + Noise.SLOW_KEY + "' || n % " + sizes.slowKeys());
        insert(FIRST_SLOW_NUMBER, perKey * sizes.slowKeys(), slow.ofTenant(INNOCENT_TENANT));
    }

    private void insert(int first, int count, CommandMix mix) throws SQLException {
        if (count > 0) {
            sql.execute(CommandSql.fill(contender, first, first + count, count, mix));
        }
    }

    private void awaitRouted(ArrivalTimes routed, BackgroundThreads threads) {
        boolean done = Wait.until(Duration.ofSeconds(TIMEOUT_SECONDS), 10, () -> {
            threads.requireHealthy();
            return routed.count() == sizes.backlog();
        });
        if (!done) {
            throw new IllegalStateException("only %d of the backlog's %d commands passed the router before the timeout"
                    .formatted(routed.count(), sizes.backlog()));
        }
    }

    private Map<Phase, Window> summarize(Timeline at, InnocentTimes innocents, EffectTable effects)
            throws SQLException {
        // Commands that come after the backlog has run would improve its percentiles.
        long backlogEnd = left(effects, at.end()) == 0 ? effects.lastMicros(0, sizes.backlog()) : at.end();
        long later = Math.min(at.later(), backlogEnd);
        Map<Phase, Window> phases = new EnumMap<>(Phase.class);
        for (Phase phase : Phase.values()) {
            var window = switch (phase) {
                case QUIET -> innocents.window(at.quiet(), at.failing(), 0);
                case FAILING -> innocents.window(at.failing(), at.onset(), 0);
                case ONSET -> innocents.window(at.onset(), at.passing(), 0);
                case PASSING -> innocents.window(at.passing(), at.backlog(), left(effects, at.backlog()));
                case BACKLOG -> innocents.window(at.backlog(), later, left(effects, later));
                case LATER -> innocents.window(later, backlogEnd, left(effects, backlogEnd));
                case ALL_NOISE -> innocents.window(at.failing(), at.end(), left(effects, at.end()));
            };
            window.ifPresent(measured -> phases.put(phase, measured));
        }
        return phases;
    }

    private long left(EffectTable effects, long atMicros) throws SQLException {
        return sizes.backlog() - effects.countUntil(0, sizes.backlog(), atMicros);
    }
}
