package io.tailrace.benchmarks.harness;

import static io.tailrace.benchmarks.contender.ResourceUsage.nowMicros;

import io.tailrace.benchmarks.contender.CommandWork;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/** The turns in which one contender runs handlers, each of which inserts a row. Not thread-safe. */
public final class CommandTurns {

    private static final int PER_TRANSACTION = 100;
    public static final int MIN_BURST = 1_000;

    /** A burst is sized to last about this long, so that its start and end weigh the same for fast and slow contenders. */
    private static final int BURST_SECONDS = 3;

    /** What is inserted, and so which handler runs. */
    public enum Work {
        COMMAND,
        SHARED_COMMAND,
        SHARED_EVENT
    }

    private final BenchmarkEnvironment environment;
    private final RunningContender running;
    private final EffectTable effects;
    private RowShape shape = RowShape.PLAIN;
    private int minBurst = MIN_BURST;
    private final Map<Work, Double> rates = new EnumMap<>(Work.class);
    private final Map<Work, Integer> turns = new EnumMap<>(Work.class);

    /** The effect table has the numbers from this one to below {@link #written}. */
    private int first;

    private int written;

    /** Returns when a first transaction of commands has run. */
    public CommandTurns(BenchmarkEnvironment environment, RunningContender running) throws SQLException {
        this.environment = environment;
        this.running = running;
        this.effects = new EffectTable(running.connection());
        if (!running.contender.isTailrace()) {
            execute(CommandSql.FUTURE_TASKS);
        }
        burst(Work.COMMAND, PER_TRANSACTION);
        clearEffects();
    }

    /** Gives the later bursts this shape. The first of each work has the least rows, and tells how large the next must be. */
    public void use(RowShape next, int leastRows) {
        shape = next;
        minBurst = leastRows;
        rates.clear();
    }

    /** As {@link #rate(Work)}, while the server waits before each flush of its WAL, as if its storage were remote. */
    public Turn rateWithSlowCommits(Work work, Duration flush) throws SQLException {
        setCommitDelay(flush);
        try {
            return rate(work);
        } finally {
            setCommitDelay(Duration.ZERO);
        }
    }

    private void setCommitDelay(Duration delay) throws SQLException {
        execute("ALTER SYSTEM SET commit_siblings = 0");
        execute("ALTER SYSTEM SET commit_delay = " + delay.toNanos() / 1_000);
        execute("SELECT pg_reload_conf()");
    }

    /** Times one burst, from its first insert to its last effect. */
    public Turn rate(Work work) throws SQLException {
        return rate(work, 1, false);
    }

    /**
     * Times bursts that follow each other without a vacuum.
     *
     * @param holdsSnapshot whether a snapshot stays open meanwhile, so that PostgreSQL can prune no dead row either
     */
    public Turn rate(Work work, int bursts, boolean holdsSnapshot) throws SQLException {
        Turn turn;
        try (Connection holder = running.sql.connect()) {
            if (holdsSnapshot) {
                holder.setAutoCommit(false);
                holder.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
                SqlRunner.execute(holder, "SELECT 1");
            }
            TurnMeter meter = environment.beginTurn(running);
            long startMicros = nowMicros();
            int size = Math.max(minBurst, (int) (rates.getOrDefault(work, 0.0) * BURST_SECONDS));
            for (int i = 0; i < bursts; i++) {
                burst(work, size);
            }
            double seconds = (effects.lastMicros(first, written) - startMicros) / 1e6;
            double rate = (written - first) / seconds;
            turn = meter.end(written - first, Map.of(Figure.ROWS_PER_SECOND, rate, Figure.SECONDS, seconds));
            if (!holdsSnapshot) {
                rates.put(work, rate);
            }
        }
        clearEffects();
        vacuum(work);
        return turn;
    }

    /** Commits an import in one transaction and then another tenant's command. Times both from their commits. */
    public Turn behindImport(int rows) throws SQLException {
        TurnMeter meter = environment.beginTurn(running);
        insert(rows, rows, new CommandMix("'import-' || n").ofTenant("large"));
        long importMicros = nowMicros();
        insert(1, 1, new CommandMix("'other'").ofTenant("small"));
        long otherMicros = nowMicros();
        awaitEffects();
        ArrivalTimes other = new ArrivalTimes(1);
        effects.loadStartTimes(other, written - 1, written);
        double seconds = (effects.lastMicros(first, written - 1) - importMicros) / 1e6;
        Turn turn = meter.end(
                rows + 1,
                Map.of(
                        Figure.SECONDS, seconds,
                        Figure.ROWS_PER_SECOND, rows / seconds,
                        Figure.WAIT_SECONDS, Math.max(0, other.micros(0) - otherMicros) / 1e6));
        clearEffects();
        vacuum(Work.COMMAND);
        return turn;
    }

    private void burst(Work work, int rows) throws SQLException {
        CommandMix mix = shape.mix();
        switch (work) {
            case COMMAND -> insert(rows, PER_TRANSACTION, mix);
            case SHARED_COMMAND -> insert(rows, PER_TRANSACTION, mix.named(CommandWork.SHARED_NAME));
            case SHARED_EVENT -> {
                execute(CommandSql.fillEvents(written, written + rows, PER_TRANSACTION, mix));
                written += rows;
            }
        }
        awaitEffects();
    }

    private void insert(int rows, int perTransaction, CommandMix mix) throws SQLException {
        execute(CommandSql.fill(running.contender, written, written + rows, perTransaction, mix));
        written += rows;
    }

    /** Counting takes CPU time from the contender, so the cheap check of the sequence comes first. */
    private void awaitEffects() throws SQLException {
        running.await(written - first, effects::begun);
        running.await(written - first, () -> effects.count(first, written));
    }

    /** Checks the effects before it removes them. A double that comes later is found in the next turn. */
    private void clearEffects() throws SQLException {
        long surplus = effects.countAll() - (written - first);
        int outOfOrder = running.contender.isTailrace() ? effects.countOutOfOrder(first, written) : 0;
        if (surplus > 0 || outOfOrder > 0) {
            throw running.jvm.failure("ran %d rows twice and %d out of order".formatted(surplus, outOfOrder));
        }
        execute("TRUNCATE effect RESTART IDENTITY");
        first = written;
    }

    /** Does autovacuum's work between the turns. */
    private void vacuum(Work work) throws SQLException {
        String table = !running.contender.isTailrace()
                ? "scheduled_tasks"
                : work == Work.SHARED_EVENT ? CommandSql.DELIVERIES : CommandSql.COMMANDS;
        execute(CommandSql.vacuum(table, turns.merge(work, 1, Integer::sum)));
    }

    private void execute(String statement) throws SQLException {
        SqlRunner.execute(running.connection(), statement);
    }
}
