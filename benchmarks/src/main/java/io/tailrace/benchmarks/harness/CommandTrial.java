package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.Measured;
import io.tailrace.benchmarks.harness.CommandSql.Kind;
import io.tailrace.embedded.harness.Sql;
import io.tailrace.embedded.harness.Wait;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Measures a running contender's command throughput or latency, from insert to handler. A missing effect fails the
 * trial after a timeout; duplicates are reported.
 *
 * @param warmRows the number of warm-up commands
 * @param recording the name of the flight recording, used with {@code --jfr}
 */
public record CommandTrial(Arena arena, int warmRows, Contender contender, String recording) {

    /** Unmeasured commands that confirm that the contender is running. */
    private static final int PRIMER = 100;

    private static final int BURST = 1_000;
    private static final int PACED = 1_000_000;
    private static final int PER_TRANSACTION = 100;
    private static final int WARM_KEYS = 1_000;

    /**
     * The result of a trial.
     *
     * @param perSecond commands run per second; in the latency trial, commands written per second
     * @param latency from commit to first start; present only in the latency trial
     * @param measured the contender's resource usage during the whole trial
     * @param outOfOrder commands that ran after a later one of their key
     * @param doubled duplicate effects
     */
    public record Outcome(double perSecond, Optional<Latency> latency, Measured measured, int outOfOrder, int doubled) {

        public String line() {
            return "%.0f/s%s%s%s"
                            .formatted(
                                    perSecond,
                                    latency.map(found -> ", " + found.line()).orElse(""),
                                    outOfOrder == 0 ? "" : ", %d out of order".formatted(outOfOrder),
                                    doubled == 0 ? "" : ", %d duplicated".formatted(doubled))
                    + ", " + DrainTrial.line(measured);
        }
    }

    /** A trial's result without the contender's resource usage. */
    private record Found(double perSecond, Optional<Latency> latency, int commands, int outOfOrder) {}

    @FunctionalInterface
    private interface Body {
        Found run(Sql sql, Effects effects) throws SQLException;
    }

    /** Times a burst over many keys, from the first insert to the last effect. */
    public Outcome drain(int commands, int keys) throws Exception {
        return run(List.of(), (sql, effects) -> burst(sql, effects, commands, Kind.ofKeys(keys)));
    }

    /** Times a burst with one key. Peers get one thread, because they keep order only then. */
    public Outcome hotKey(int commands) throws Exception {
        return run(
                contender.isTailrace() ? List.of() : List.of("--set=threads=1"),
                (sql, effects) -> burst(sql, effects, commands, Kind.hot()));
    }

    /**
     * Times how fast a blocked key catches up, from its failed head's successful retry to the last effect of the
     * backlog.
     *
     * @param behind the size of the backlog
     * @param arriving commands added to the key per second throughout
     */
    public Outcome behind(int behind, int arriving) throws Exception {
        return run(List.of(), (sql, effects) -> {
            sql.execute(
                    CommandSql.fill(contender, BURST, BURST + 1, 1, Kind.hot().failing("true")));
            sql.execute(CommandSql.fill(contender, BURST + 1, BURST + 1 + behind, PER_TRANSACTION, Kind.hot()));
            // Size the writer for more than the timeout, because it catches up on late rows.
            PacedWriter writer = writer(sql, arriving, 2 * Effects.PATIENCE_SECONDS, Kind.hot());
            writer.start();
            int more;
            try {
                effects.await(BURST, BURST + 1 + behind);
            } finally {
                more = writer.stop();
            }
            effects.await(PACED, PACED + more);
            double seconds =
                    (effects.lastMicros(BURST + 1, BURST + 1 + behind) - effects.lastMicros(BURST, BURST + 1)) / 1e6;
            return new Found(
                    behind / seconds,
                    Optional.empty(),
                    1 + behind + more,
                    effects.outOfOrder(BURST, BURST + 1 + behind));
        });
    }

    /**
     * Measures the latency of commands that are committed singly at a steady rate, each with its own key. One in a
     * hundred fails its first run.
     *
     * @param leadInSeconds unmeasured time at the same rate, to warm up the JIT compiler
     */
    public Outcome latency(int perSecond, int leadInSeconds, int seconds) throws Exception {
        return run(List.of(), (sql, effects) -> {
            Kind kind = Kind.ofKeys(PACED).failing("n % 100 = 7");
            long longest = leadInSeconds + seconds + TimeUnit.MINUTES.toSeconds(1);
            PacedWriter writer = writer(sql, perSecond, longest, kind);
            writer.start();
            Wait.millis(1000L * leadInSeconds);
            int from = writer.next();
            Wait.millis(1000L * seconds);
            int to = writer.next();
            int all = writer.stop();
            effects.await(PACED, PACED + all);
            Arrivals arrivals = new Arrivals(all);
            effects.note(arrivals, PACED, PACED + all);
            Latency latency = Latency.of(writer::commitMicros, arrivals, from, to);
            return new Found(latency.rowsPerSecond(), Optional.of(latency), all, 0);
        });
    }

    private Found burst(Sql sql, Effects effects, int commands, Kind kind) throws SQLException {
        long began = Measured.nowMicros();
        sql.execute(CommandSql.fill(contender, BURST, BURST + commands, PER_TRANSACTION, kind));
        effects.await(BURST, BURST + commands);
        double seconds = (effects.lastMicros(BURST, BURST + commands) - began) / 1e6;
        return new Found(commands / seconds, Optional.empty(), commands, effects.outOfOrder(BURST, BURST + commands));
    }

    private PacedWriter writer(Sql sql, int perSecond, long seconds, Kind kind) {
        String numbers = "generate_series(?::bigint + %1$d, ?::bigint + %1$d) n".formatted(PACED);
        return new PacedWriter(
                sql,
                CommandSql.write(contender, numbers, kind),
                Shape.ONE,
                perSecond,
                Math.toIntExact(seconds * perSecond));
    }

    private Outcome run(List<String> more, Body body) throws Exception {
        Ground ground = arena.ground(contender);
        ground.warm().beginHere();
        ground.warm().sql().execute(CommandSql.fill(contender, 0, warmRows, PER_TRANSACTION, Kind.ofKeys(WARM_KEYS)));
        ground.bench().beginHere();
        arena.reset(contender);
        try (ContenderJvm jvm = arena.start(contender, Optional.of(recording), more);
                Effects effects = new Effects(ground.bench().sql().connect())) {
            jvm.await(ContenderProcess.FOLLOWING);
            ground.bench().sql().execute(CommandSql.fill(contender, 0, PRIMER, 1, Kind.ofKeys(PRIMER)));
            effects.await(0, PRIMER);
            Found found = body.run(ground.bench().sql(), effects);
            jvm.send(ContenderProcess.STOP + (PRIMER + found.commands()));
            Measured measured = jvm.result();
            return new Outcome(found.perSecond(), found.latency(), measured, found.outOfOrder(), effects.doubled());
        }
    }
}
