package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.embedded.harness.Wait;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Measures a running contender's command throughput or latency, from insert to handler. A missing effect fails the
 * trial after a timeout; duplicates are reported.
 *
 * @param warmRows the number of warm-up commands
 * @param recording the name of the flight recording, used with {@code --jfr}
 */
public record CommandTrial(BenchmarkEnvironment environment, int warmRows, Contender contender, String recording) {

    /** Unmeasured commands that confirm that the contender is running. */
    private static final int PROBE_COMMANDS = 100;

    private static final int FIRST_BURST_NUMBER = 1_000;
    static final int FIRST_PACED_NUMBER = 1_000_000;
    private static final int PER_TRANSACTION = 100;
    private static final int WARM_KEYS = 1_000;

    /**
     * The result of a trial.
     *
     * @param perSecond commands run per second; in the latency trial, commands written per second
     * @param latency from commit to first start; present only in the latency trial
     * @param measured the contender's resource usage during the whole trial
     * @param outOfOrder commands that ran after a later one of their key
     * @param duplicated duplicate effects
     */
    public record Outcome(
            double perSecond,
            Optional<LatencySummary> latency,
            ResourceUsage measured,
            int outOfOrder,
            int duplicated) {

        public String progressLine() {
            return "%.0f/s%s%s%s"
                            .formatted(
                                    perSecond,
                                    latency.map(timing -> ", " + timing.progressLine())
                                            .orElse(""),
                                    outOfOrder == 0 ? "" : ", %d out of order".formatted(outOfOrder),
                                    duplicated == 0 ? "" : ", %d duplicated".formatted(duplicated))
                    + ", " + DrainTrial.progressLine(measured);
        }
    }

    /** A trial's result without the contender's resource usage. */
    private record Timing(double perSecond, Optional<LatencySummary> latency, int commands, int outOfOrder) {}

    @FunctionalInterface
    private interface Body {
        Timing run(SqlRunner sql, EffectTable effects, ContenderJvm jvm) throws SQLException;
    }

    /**
     * Times a burst over many keys, from the first insert to the last effect.
     *
     * @param leadInSeconds unmeasured time with equal bursts. Until the JIT compilers of contender and broker are done,
     *     they take a third of two cores
     */
    public Outcome drain(int commands, int keys, int leadInSeconds) throws Exception {
        CommandMix mix = CommandMix.ofKeys(keys);
        return run(List.of(), (sql, effects, jvm) -> {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(leadInSeconds);
            int unmeasured = 0;
            while (System.nanoTime() - end < 0) {
                double rate = burst(sql, effects, commands, mix).perSecond();
                System.err.printf("lead-in, %s: %.0f/s%n", contender.text(), rate);
                unmeasured += commands;
                emptyTables(sql);
                jvm.send(ContenderProcess.RESET);
            }
            Timing timed = burst(sql, effects, commands, mix);
            return new Timing(timed.perSecond(), timed.latency(), unmeasured + commands, timed.outOfOrder());
        });
    }

    /**
     * Times pairs of bursts in one process: one of the usual name and one of another, in alternating order.
     *
     * @param onPair receives their commands per second, first those of the usual name
     */
    public void pairs(String otherName, int commands, int leadInSeconds, int pairs, BiConsumer<Double, Double> onPair)
            throws Exception {
        List<CommandMix> mixes = List.of(
                CommandMix.ofKeys(WARM_KEYS), CommandMix.ofKeys(WARM_KEYS).named(otherName));
        run(List.of(), (sql, effects, jvm) -> {
            long leadInEnd = System.nanoTime() + TimeUnit.SECONDS.toNanos(leadInSeconds);
            int round = 0;
            for (int measured = 0; measured < pairs; round++) {
                double[] rates = new double[2];
                for (int which : List.of(round % 2, 1 - round % 2)) {
                    rates[which] =
                            burst(sql, effects, commands, mixes.get(which)).perSecond();
                    emptyTables(sql);
                }
                if (System.nanoTime() - leadInEnd >= 0) {
                    onPair.accept(rates[0], rates[1]);
                    measured++;
                }
            }
            return new Timing(0, Optional.empty(), 2 * round * commands, 0);
        });
    }

    /** Each burst starts with empty tables, because autovacuum is off. db-scheduler deletes a task after its effect. */
    private static void emptyTables(SqlRunner sql) throws SQLException {
        if (!Wait.until(
                Duration.ofSeconds(EffectTable.TIMEOUT_SECONDS),
                50,
                () -> sql.texts("SELECT task_name FROM scheduled_tasks LIMIT 1").isEmpty())) {
            throw new IllegalStateException("db-scheduler did not delete the tasks that it has run");
        }
        for (String table : CommandSql.TABLE_NAMES) {
            sql.execute("TRUNCATE " + table + " RESTART IDENTITY");
        }
    }

    /** Times a burst with one key. Peers get one thread, because they keep order only then. */
    public Outcome hotKey(int commands) throws Exception {
        return run(
                contender.isTailrace() ? List.of() : List.of("--set=threads=1"),
                (sql, effects, jvm) -> burst(sql, effects, commands, CommandMix.hot()));
    }

    /**
     * Times how fast a blocked key catches up, from its failed head's successful retry to the last effect of the
     * backlog.
     *
     * @param blocked the size of the backlog
     * @param arriving commands added to the key per second throughout
     */
    public Outcome blocked(int blocked, int arriving) throws Exception {
        return run(List.of(), (sql, effects, jvm) -> {
            sql.execute(CommandSql.fill(
                    contender,
                    FIRST_BURST_NUMBER,
                    FIRST_BURST_NUMBER + 1,
                    1,
                    CommandMix.hot().failing("true")));
            sql.execute(CommandSql.fill(
                    contender,
                    FIRST_BURST_NUMBER + 1,
                    FIRST_BURST_NUMBER + 1 + blocked,
                    PER_TRANSACTION,
                    CommandMix.hot()));
            // Size the writer for more than the timeout, because it catches up on late rows.
            PacedWriter writer = writer(sql, arriving, 2 * EffectTable.TIMEOUT_SECONDS, CommandMix.hot());
            writer.start();
            int extra;
            try {
                effects.await(FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + 1 + blocked);
            } finally {
                extra = writer.stop();
            }
            effects.await(FIRST_PACED_NUMBER, FIRST_PACED_NUMBER + extra);
            double seconds = (effects.lastMicros(FIRST_BURST_NUMBER + 1, FIRST_BURST_NUMBER + 1 + blocked)
                            - effects.lastMicros(FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + 1))
                    / 1e6;
            return new Timing(
                    blocked / seconds,
                    Optional.empty(),
                    1 + blocked + extra,
                    effects.countOutOfOrder(FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + 1 + blocked));
        });
    }

    /**
     * Measures the latency of commands that are committed singly at a steady rate, each with its own key. One in a
     * hundred fails its first run.
     *
     * @param leadInSeconds unmeasured time at the same rate, to warm up the JIT compiler
     */
    public Outcome latency(int perSecond, int leadInSeconds, int seconds) throws Exception {
        return run(List.of(), (sql, effects, jvm) -> {
            CommandMix mix = CommandMix.ofKeys(FIRST_PACED_NUMBER).failing("n % 100 = 7");
            long maxSeconds = leadInSeconds + seconds + TimeUnit.MINUTES.toSeconds(1);
            PacedWriter writer = writer(sql, perSecond, maxSeconds, mix);
            writer.start();
            Wait.millis(1000L * leadInSeconds);
            int from = writer.nextRow();
            Wait.millis(1000L * seconds);
            int to = writer.nextRow();
            int all = writer.stop();
            effects.await(FIRST_PACED_NUMBER, FIRST_PACED_NUMBER + all);
            ArrivalTimes arrivals = new ArrivalTimes(all);
            effects.loadStartTimes(arrivals, FIRST_PACED_NUMBER, FIRST_PACED_NUMBER + all);
            LatencySummary latency = LatencySummary.of(writer::commitMicros, arrivals, from, to);
            return new Timing(latency.rowsPerSecond(), Optional.of(latency), all, 0);
        });
    }

    private Timing burst(SqlRunner sql, EffectTable effects, int commands, CommandMix mix) throws SQLException {
        long startMicros = ResourceUsage.nowMicros();
        sql.execute(
                CommandSql.fill(contender, FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + commands, PER_TRANSACTION, mix));
        effects.await(FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + commands);
        double seconds = (effects.lastMicros(FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + commands) - startMicros) / 1e6;
        return new Timing(
                commands / seconds,
                Optional.empty(),
                commands,
                effects.countOutOfOrder(FIRST_BURST_NUMBER, FIRST_BURST_NUMBER + commands));
    }

    PacedWriter writer(SqlRunner sql, int perSecond, long seconds, CommandMix mix) {
        String numbers = "generate_series(?::bigint + %1$d, ?::bigint + %1$d) n".formatted(FIRST_PACED_NUMBER);
        return new PacedWriter(
                sql,
                CommandSql.write(contender, numbers, mix),
                TransactionSize.ONE,
                perSecond,
                Math.toIntExact(seconds * perSecond));
    }

    /** Starts the contender with its warm-up backlog and an empty measured database. */
    ContenderJvm start(List<String> extra) throws Exception {
        BenchmarkPostgres postgres = environment.postgres(contender);
        postgres.warmUp().clearBacklog();
        postgres.warmUp()
                .sql()
                .execute(CommandSql.fill(contender, 0, warmRows, PER_TRANSACTION, CommandMix.ofKeys(WARM_KEYS)));
        postgres.measured().clearBacklog();
        environment.reset(contender);
        return environment.start(contender, Optional.of(recording), extra);
    }

    private Outcome run(List<String> extra, Body body) throws Exception {
        BenchmarkPostgres postgres = environment.postgres(contender);
        try (ContenderJvm jvm = start(extra);
                EffectTable effects = new EffectTable(postgres.measured().sql().connect())) {
            jvm.await(ContenderProcess.FOLLOWING);
            postgres.measured()
                    .sql()
                    .execute(CommandSql.fill(contender, 0, PROBE_COMMANDS, 1, CommandMix.ofKeys(PROBE_COMMANDS)));
            effects.await(0, PROBE_COMMANDS);
            Timing timing = body.run(postgres.measured().sql(), effects, jvm);
            jvm.send(ContenderProcess.STOP + (PROBE_COMMANDS + timing.commands()));
            ResourceUsage measured = jvm.result();
            return new Outcome(
                    timing.perSecond(), timing.latency(), measured, timing.outOfOrder(), effects.countDuplicates());
        }
    }
}
