package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderProcess;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.embedded.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Inserts commands as fast as a cold contender runs them, so that its backlog stays the same, and measures periods of
 * that load. No table is emptied in between. Not thread-safe.
 */
public final class SustainedCommands {

    public static final int KEYS = 1_000;
    public static final int BACKLOG = 10_000;

    private static final int PER_TRANSACTION = 100;
    private static final int PER_REFILL = 500;
    private static final int POLL_MILLIS = 20;

    private final Contender contender;
    private final SqlRunner sql;
    private final ContenderJvm jvm;
    private final EffectTable effects;
    private int written;

    /** The periods that a caller measures. */
    public interface Periods {
        void measure(SustainedCommands load) throws SQLException;
    }

    private SustainedCommands(Contender contender, SqlRunner sql, ContenderJvm jvm, EffectTable effects) {
        this.contender = contender;
        this.sql = sql;
        this.jvm = jvm;
        this.effects = effects;
    }

    /**
     * Starts the contender, measures the periods, and then counts the effects of all its commands.
     *
     * @return the WAL bytes of running and completing a command, with its handler's row but without its insert
     */
    public static double run(BenchmarkEnvironment environment, Contender contender, Periods periods) throws Exception {
        SqlRunner sql = environment.postgres(contender).measured().sql();
        CommandTrial trial = new CommandTrial(environment, 0, contender, contender.text() + "-sustained");
        try (ContenderJvm jvm = trial.start(List.of("--upkeep"));
                EffectTable effects = new EffectTable(sql.connect())) {
            jvm.await(ContenderProcess.FOLLOWING);
            SustainedCommands load = new SustainedCommands(contender, sql, jvm, effects);
            load.insert(PER_TRANSACTION, PER_TRANSACTION);
            effects.await(0, load.written);
            periods.measure(load);
            return load.finish();
        }
    }

    /** Measures a period that starts now. */
    public ResourceUsage period(int seconds) throws SQLException {
        jvm.interval();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        refillUntil(() -> System.nanoTime() - end >= 0);
        return jvm.interval();
    }

    /** Measures a period throughout which a snapshot is open, so that neither pruning nor vacuum can remove a row. */
    public ResourceUsage heldBackPeriod(int seconds) throws SQLException {
        try (Connection holder = sql.connect()) {
            holder.setAutoCommit(false);
            holder.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            SqlRunner.execute(holder, "SELECT 1");
            ResourceUsage measured = period(seconds);
            holder.commit();
            return measured;
        }
    }

    /** Does autovacuum's work on the contender's table while the load goes on, at a moment that no period includes. */
    public void vacuum() throws SQLException {
        String table = contender.isTailrace() ? CommandSql.COMMANDS : "scheduled_tasks";
        AtomicBoolean done = new AtomicBoolean();
        try (BackgroundThreads thread = new BackgroundThreads()) {
            thread.start("vacuum", () -> {
                // Truncating would wait for an exclusive lock, which the contender never leaves.
                sql.execute("VACUUM (ANALYZE, TRUNCATE false) " + table);
                done.set(true);
            });
            refillUntil(() -> {
                thread.requireHealthy();
                return done.get();
            });
        }
    }

    private void refillUntil(BooleanSupplier isOver) throws SQLException {
        while (!isOver.getAsBoolean()) {
            if (waiting() <= BACKLOG - PER_REFILL) {
                insert(PER_REFILL, PER_TRANSACTION);
            } else {
                Wait.millis(POLL_MILLIS);
            }
        }
    }

    /** The last backlog runs without inserts beside it, so the WAL of that time is the contender's alone. */
    private double finish() throws SQLException {
        int missing = Math.max(1, BACKLOG - waiting());
        insert(missing, missing);
        long walBefore = WalPosition.of(effects.connection());
        int last = waiting();
        effects.await(0, written);
        double walPerCommand = (double) (WalPosition.of(effects.connection()) - walBefore) / Math.max(1, last);
        jvm.send(ContenderProcess.STOP + written);
        jvm.result();
        if (contender.isTailrace()) {
            int duplicated = effects.countDuplicates();
            int outOfOrder = effects.countOutOfOrder(0, written);
            if (duplicated > 0 || outOfOrder > 0) {
                throw new IllegalStateException("%s ran %d commands twice and %d out of order"
                        .formatted(contender.text(), duplicated, outOfOrder));
            }
        }
        return walPerCommand;
    }

    private int waiting() throws SQLException {
        return (int) (written - effects.begun());
    }

    private void insert(int commands, int perTransaction) throws SQLException {
        try (Statement statement = effects.connection().createStatement()) {
            statement.execute(
                    CommandSql.fill(contender, written, written + commands, perTransaction, CommandMix.ofKeys(KEYS)));
        }
        written += commands;
    }
}
