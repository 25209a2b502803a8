package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Measured;
import io.tailrace.embedded.harness.Sql;
import io.tailrace.embedded.harness.Threads;
import io.tailrace.embedded.harness.Wait;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Commits rows at a steady rate over several connections, and records when each commit returned. Transactions that fall
 * behind schedule run immediately; none is skipped.
 */
final class PacedWriter {

    private static final int CONNECTIONS = 8;

    private final Sql sql;
    private final String write;
    private final int rowsPerTransaction;
    private final double nanosPerTransaction;
    private final AtomicLongArray commitMicros;
    private final AtomicLong nextTransaction = new AtomicLong();
    private final Threads threads = new Threads();
    private final long began = System.nanoTime();

    /** @param write an INSERT whose two parameters are the first and last row number */
    PacedWriter(Sql sql, String write, Shape shape, int rowsPerSecond, int mostRows) {
        this.sql = sql;
        this.write = write;
        this.rowsPerTransaction = shape.rowsPerTransaction();
        this.nanosPerTransaction = 1e9 * rowsPerTransaction / rowsPerSecond;
        this.commitMicros = new AtomicLongArray(mostRows);
    }

    void start() {
        for (int i = 0; i < CONNECTIONS; i++) {
            threads.start("writer-" + i, this::write);
        }
    }

    /** Returns the next row number. Lower rows are committed or about to be. */
    int next() {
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
        return next();
    }

    private void write() throws SQLException {
        try (Connection connection = sql.connect();
                PreparedStatement statement = connection.prepareStatement(write)) {
            connection.setAutoCommit(false);
            while (threads.isRunning()) {
                long transaction = nextTransaction.getAndIncrement();
                Wait.untilNanoTime(began + (long) (transaction * nanosPerTransaction));
                long first = transaction * rowsPerTransaction;
                statement.setLong(1, first);
                statement.setLong(2, first + rowsPerTransaction - 1);
                statement.execute();
                connection.commit();
                long now = Measured.nowMicros();
                for (int i = 0; i < rowsPerTransaction; i++) {
                    commitMicros.set(Math.toIntExact(first + i), now);
                }
            }
        }
    }
}
