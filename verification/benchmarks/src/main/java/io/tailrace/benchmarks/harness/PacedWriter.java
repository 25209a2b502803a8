package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.embedded.harness.Wait;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Commits rows at a steady rate over several connections, and records when each commit returned. Transactions that fall
 * behind schedule run immediately; none is skipped.
 */
final class PacedWriter {

    private static final int CONNECTIONS = 8;

    private final SqlRunner sql;
    private final String write;
    private final int rowsPerTransaction;
    private final double nanosPerTransaction;
    private final AtomicLongArray commitMicros;
    private final AtomicLong nextTransaction = new AtomicLong();
    private final BackgroundThreads threads = new BackgroundThreads();
    private final long startNanos = System.nanoTime();

    /** @param write an INSERT whose two parameters are the first and last row number */
    PacedWriter(SqlRunner sql, String write, TransactionSize shape, int rowsPerSecond, int maxRows) {
        this.sql = sql;
        this.write = write;
        this.rowsPerTransaction = shape.rowsPerTransaction();
        this.nanosPerTransaction = 1e9 * rowsPerTransaction / rowsPerSecond;
        this.commitMicros = new AtomicLongArray(maxRows);
    }

    void start() {
        for (int i = 0; i < CONNECTIONS; i++) {
            threads.start("writer-" + i, this::write);
        }
    }

    /** Returns the next row number. Lower rows are committed or about to be. */
    int nextRow() {
        return Math.toIntExact(nextTransaction.get() * rowsPerTransaction);
    }

    /** When a row was committed, in microseconds since the epoch. */
    long commitMicros(int row) {
        return commitMicros.get(row);
    }

    /** Finishes the current transactions and returns the number of rows written. */
    int stop() {
        threads.close();
        threads.requireHealthy();
        return nextRow();
    }

    private void write() throws SQLException {
        try (Connection connection = sql.connect();
                PreparedStatement statement = connection.prepareStatement(write);
                Statement setup = connection.createStatement()) {
            // The server would otherwise plan each generate_series anew, on the cores that are being measured.
            setup.execute("SET plan_cache_mode = force_generic_plan");
            connection.setAutoCommit(false);
            while (threads.isRunning()) {
                long transaction = nextTransaction.getAndIncrement();
                Wait.untilNanoTime(startNanos + (long) (transaction * nanosPerTransaction));
                long first = transaction * rowsPerTransaction;
                statement.setLong(1, first);
                statement.setLong(2, first + rowsPerTransaction - 1);
                statement.execute();
                connection.commit();
                long now = ResourceUsage.nowMicros();
                for (int i = 0; i < rowsPerTransaction; i++) {
                    commitMicros.set(Math.toIntExact(first + i), now);
                }
            }
        }
    }
}
