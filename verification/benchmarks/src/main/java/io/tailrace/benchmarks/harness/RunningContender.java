package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** A contender's JVM, and the connections over which the benchmark writes to its database. Not thread-safe. */
public final class RunningContender implements AutoCloseable {

    private static final int WRITERS = 8;
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(90);
    private static final int STATEMENT_TIMEOUT_MILLIS = 300_000;

    /** A JVM is quiet if it uses at most {@link #QUIET_CPU} in this time. */
    private static final Duration QUIET_WINDOW = Duration.ofMillis(200);

    private static final Duration QUIET_CPU = Duration.ofMillis(50);
    private static final Duration QUIET_TIMEOUT = Duration.ofMillis(1500);

    final Contender contender;
    final ContenderJvm jvm;
    final SqlRunner sql;
    final String bootstrapServers;
    private final List<Connection> connections = new ArrayList<>();

    /** Counts the rows that have arrived. */
    interface Progress {
        long rows() throws SQLException;
    }

    RunningContender(Contender contender, ContenderJvm jvm, SqlRunner sql, String bootstrapServers) {
        this.contender = contender;
        this.jvm = jvm;
        this.sql = sql;
        this.bootstrapServers = bootstrapServers;
    }

    Connection connection() throws SQLException {
        return connections(1).getFirst();
    }

    /** The connections of a {@link PacedWriter}. They stay open, because a new backend's first rows are slow. */
    List<Connection> writers() throws SQLException {
        return List.copyOf(connections(1 + WRITERS).subList(1, 1 + WRITERS));
    }

    private List<Connection> connections(int count) throws SQLException {
        while (connections.size() < count) {
            Connection connection = sql.connect();
            connections.add(connection);
            connection.setNetworkTimeout(Runnable::run, STATEMENT_TIMEOUT_MILLIS);
            // The server would otherwise plan each generate_series anew, on the cores that are being measured.
            SqlRunner.execute(connection, "SET plan_cache_mode = force_generic_plan");
        }
        return connections;
    }

    ResourceUsage usage() {
        return jvm.usage();
    }

    /** Waits for so many rows. Fails if the JVM ends, or if no row arrives for a long time. */
    void await(long rows, Progress progress) throws SQLException {
        long seen = progress.rows();
        while (seen < rows) {
            long before = seen;
            if (!Wait.until(STALL_TIMEOUT, 20, () -> !jvm.isAlive() || progress.rows() > before) || !jvm.isAlive()) {
                throw jvm.failure("delivered only %d of %d rows".formatted(seen, rows));
            }
            Wait.millis(20);
            seen = progress.rows();
        }
    }

    /** Waits until these JVMs have little to do. Gives up soon, because a cold JVM compiles for minutes. */
    static void awaitQuiet(List<RunningContender> all) {
        var _ = Wait.until(QUIET_TIMEOUT, 0, () -> {
            List<Duration> before = all.stream().map(each -> each.jvm.cpuTime()).toList();
            Wait.millis(QUIET_WINDOW.toMillis());
            return IntStream.range(0, all.size())
                    .allMatch(i -> all.get(i).jvm.cpuTime().minus(before.get(i)).compareTo(QUIET_CPU) <= 0);
        });
    }

    @Override
    public void close() throws SQLException {
        jvm.stop();
        for (Connection connection : connections) {
            connection.close();
        }
    }
}
