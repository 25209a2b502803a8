package io.tailrace.proof.load;

import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * Runs the threads that insert rows during a crash test. They share an allowance of rows, because a fixed rate would
 * overwhelm parts that restart constantly. Thread-safe.
 */
public final class WriterPool implements AutoCloseable {

    private static final int RECONNECT_MS = 50;
    private static final int MAX_RECONNECT_MS = 3_000;

    private final BackgroundThreads threads = new BackgroundThreads();
    private final AtomicLong allowance = new AtomicLong();
    private final SqlRunner sql;
    private final long seed;

    /** The work of one thread. */
    public interface Writer {
        /** Writes at most one transaction. Auto-commit is off. */
        void step(Connection connection) throws SQLException, IOException;

        /** Cleans up after an earlier session. Runs in auto-commit mode after each connect, and once after the stop. */
        default void recover(Connection connection) throws SQLException {}

        /** The writer reconnects unless this throws. */
        default void connectionLost(SQLException cause) throws SQLException {}
    }

    public WriterPool(SqlRunner sql, long seed) {
        this.sql = sql;
        this.seed = seed;
    }

    /** Starts the threads. The factory gets each writer's number and its random generator. */
    public void start(int count, BiFunction<Integer, Random, Writer> factory) {
        for (int i = 0; i < count; i++) {
            Writer writer = factory.apply(i, new Random(seed * count + i));
            threads.start("proof-writer-" + i, () -> run(writer));
        }
    }

    private void run(Writer writer) throws SQLException, IOException {
        int reconnectMs = RECONNECT_MS;
        while (threads.isRunning()) {
            try (Connection connection = sql.connect()) {
                reconnectMs = RECONNECT_MS;
                writer.recover(connection);
                while (threads.isRunning()) {
                    connection.setAutoCommit(false);
                    writer.step(connection);
                }
            } catch (SQLException e) {
                // 08: connection errors. 57P: the server shuts down, crashes or starts.
                if (!String.valueOf(e.getSQLState()).matches("(08|57P).*")) {
                    throw e;
                }
                writer.connectionLost(e);
                Wait.millis(reconnectMs);
                reconnectMs = Math.min(MAX_RECONNECT_MS, reconnectMs * 21 / 20);
            }
        }
        try (Connection connection = sql.connect()) {
            writer.recover(connection);
        }
    }

    /** Checks the writers' health and allows more rows. A transaction may overdraw the allowance. */
    public void allow(int rows) throws SQLException {
        requireHealthy();
        allowance.addAndGet(rows);
    }

    public void consumeAllowance(int rows) {
        allowance.addAndGet(-rows);
    }

    public long allowance() {
        return allowance.get();
    }

    /** @throws SQLException if a writer failed */
    public void requireHealthy() throws SQLException {
        try {
            threads.requireHealthy();
        } catch (IllegalStateException e) {
            throw new SQLException("a thread that inserts the crash test's rows failed: " + e.getCause(), e);
        }
    }

    /** Stops the writers and checks their health. No transaction stays open or prepared. The server must be up. */
    public void finish() throws SQLException {
        close();
        requireHealthy();
    }

    @Override
    public void close() {
        threads.close();
    }
}
