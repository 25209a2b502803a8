package io.tailrace.benchmarks.harness;

import io.tailrace.localservers.harness.Statistics;
import java.util.Map;
import java.util.function.IntToLongFunction;

/** The latency percentiles of one trial, with the number and rate of the measured rows. */
public record LatencySummary(double p50Millis, double p99Millis, double maxMillis, int rows, double rowsPerSecond) {

    /**
     * Computes the percentiles of rows {@code from} to {@code to} - 1.
     *
     * @param since each row's start time, in microseconds since the epoch
     * @throws IllegalStateException if a row never arrived
     */
    static LatencySummary of(IntToLongFunction since, ArrivalTimes arrivals, int from, int to) {
        long[] micros = new long[to - from];
        long first = Long.MAX_VALUE;
        long last = Long.MIN_VALUE;
        for (int row = from; row < to; row++) {
            if (arrivals.micros(row) == 0) {
                throw new IllegalStateException("row %d was committed but never arrived".formatted(row));
            }
            long startMicros = since.applyAsLong(row);
            first = Math.min(first, startMicros);
            last = Math.max(last, startMicros);
            // A row may arrive before the writer's commit call returns.
            micros[row - from] = Math.max(0, arrivals.micros(row) - startMicros);
        }
        return new LatencySummary(
                Statistics.quantile(micros, 0.50) / 1000,
                Statistics.quantile(micros, 0.99) / 1000,
                Statistics.quantile(micros, 1.0) / 1000,
                to - from,
                (to - from) / (Math.max(1, last - first) / 1e6));
    }

    public Map<Figure, Double> figures() {
        return Map.of(
                Figure.P50, p50Millis,
                Figure.P99, p99Millis,
                Figure.MAX, maxMillis,
                Figure.ROWS_PER_SECOND, rowsPerSecond,
                Figure.SECONDS, rows / rowsPerSecond);
    }
}
