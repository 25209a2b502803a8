package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Commits single rows at a steady rate over several connections, and records when each commit returned. Rows that fall
 * behind schedule are written immediately; none is skipped. Rows count from 0. Single use.
 */
final class PacedWriter {

    /** The {@code FROM} item that gives an INSERT the row's number as {@code n}. */
    static final String NUMBER = "(SELECT ?::bigint AS n) numbers";

    private final String insert;
    private final int firstNumber;
    private final double nanosPerRow;
    private final AtomicLongArray commitMicros;
    private final AtomicInteger nextRow = new AtomicInteger();
    private final BackgroundThreads threads = new BackgroundThreads();
    private final long startNanos = System.nanoTime();

    /**
     * @param insert selects from {@link #NUMBER}
     * @param firstNumber the number of row 0
     */
    PacedWriter(String insert, int firstNumber, int rowsPerSecond, int maxRows) {
        this.insert = insert;
        this.firstNumber = firstNumber;
        this.nanosPerRow = 1e9 / rowsPerSecond;
        this.commitMicros = new AtomicLongArray(maxRows);
    }

    void start(List<Connection> connections) {
        connections.forEach(connection -> threads.start("writer", () -> write(connection)));
    }

    /** When a row was committed, in microseconds since the epoch. */
    long commitMicros(int row) {
        return commitMicros.get(row);
    }

    void requireHealthy() {
        threads.requireHealthy();
    }

    /** Finishes the current transactions and returns the number of rows written. */
    int stop() {
        threads.close();
        threads.requireHealthy();
        return Math.min(nextRow.get(), commitMicros.length());
    }

    private void write(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(insert)) {
            connection.setAutoCommit(false);
            while (threads.isRunning()) {
                int row = nextRow.getAndIncrement();
                if (row >= commitMicros.length()) {
                    return;
                }
                Wait.untilNanoTime(startNanos + (long) (row * nanosPerRow));
                statement.setLong(1, (long) firstNumber + row);
                statement.execute();
                connection.commit();
                commitMicros.set(row, ResourceUsage.nowMicros());
            }
        }
    }
}
