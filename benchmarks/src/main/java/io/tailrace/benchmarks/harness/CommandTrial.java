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
 * How fast and how soon a contender that is up runs commands: from the insert on, whatever lies between it and the handler. The effects are
 * counted after each trial: one that is missing never ends it, one that is there twice is told of.
 *
 * @param arena whose servers are used
 * @param warmRows that each runs before
 * @param recording the name of the flight recording, if recordings are wanted
 */
public record CommandTrial(Arena arena, int warmRows, Contender contender, String recording) {

    /** Shows that the contender is up; none of them counts. */
    private static final int PRIMER = 100;

    private static final int BURST = 1_000;
    private static final int PACED = 1_000_000;
    private static final int PER_TRANSACTION = 100;
    private static final int WARM_KEYS = 1_000;

    /**
     * What came out.
     *
     * @param perSecond commands of a second; of a latency those that were written
     * @param latency from commit to the first start, where that was measured
     * @param measured of the contender, from before the first command to after the last
     * @param outOfOrder commands that came after a later one of their key
     * @param doubled effects beyond the one that each command is to have
     */
    public record Outcome(double perSecond, Optional<Latency> latency, Measured measured, int outOfOrder, int doubled) {

        /** For people who wait. */
        public String line() {
            return "%.0f/s%s%s%s"
                            .formatted(
                                    perSecond,
                                    latency.map(found -> ", " + found.line()).orElse(""),
                                    outOfOrder == 0 ? "" : ", %d out of order".formatted(outOfOrder),
                                    doubled == 0 ? "" : ", %d twice".formatted(doubled))
                    + ", " + DrainTrial.line(measured);
        }
    }

    /** What a trial found, apart from what its contender took. */
    private record Found(double perSecond, Optional<Latency> latency, int commands, int outOfOrder) {}

    @FunctionalInterface
    private interface Body {
        Found run(Sql sql, Effects effects) throws SQLException;
    }

    /** A burst over many keys: from the first insert to the last effect. */
    public Outcome drain(int commands, int keys) throws Exception {
        return run(List.of(), (sql, effects) -> burst(sql, effects, commands, Kind.ofKeys(keys)));
    }

    /** A burst of one key. A peer keeps its order only with one thread, and gets one. */
    public Outcome hotKey(int commands) throws Exception {
        return run(
                contender.isTailrace() ? List.of() : List.of("--set=threads=1"),
                (sql, effects) -> burst(sql, effects, commands, Kind.hot()));
    }

    /**
     * One key whose head fails and waits while the others queue up behind it, and while more arrive: from the head's success to the effect of
     * the last that was behind it.
     *
     * @param behind rows behind the head
     * @param arriving rows of that key that come each second all the while
     */
    public Outcome behind(int behind, int arriving) throws Exception {
        return run(List.of(), (sql, effects) -> {
            sql.execute(
                    CommandSql.fill(contender, BURST, BURST + 1, 1, Kind.hot().failing("true")));
            sql.execute(CommandSql.fill(contender, BURST + 1, BURST + 1 + behind, PER_TRANSACTION, Kind.hot()));
            // As long as is waited for, and some more: what is late is written at once.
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
     * Commands that are committed one by one at a steady rate, each of a key of its own, one in a hundred of which fails when it is run first.
     *
     * @param leadInSeconds at the same rate before what is measured: what a server has compiled after days, these JVMs have not yet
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
