package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.contender.RowNumber;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.TopicScan;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/** Records when each row first arrived, in microseconds since the epoch. Thread-safe. */
final class ArrivalTimes {

    private final AtomicLongArray micros;
    private final AtomicInteger count = new AtomicInteger();

    /** Takes the number of each row that arrives. */
    interface Listener {
        void add(int row, long arrivalMicros);
    }

    ArrivalTimes(int maxRows) {
        this.micros = new AtomicLongArray(maxRows);
    }

    int count() {
        return count.get();
    }

    long micros(int row) {
        return micros.get(row);
    }

    /** Ignores repeats and unknown rows. */
    void add(int row, long arrivalMicros) {
        if (row >= 0 && row < micros.length() && micros.compareAndSet(row, 0, arrivalMicros)) {
            count.incrementAndGet();
        }
    }

    /** Reports the arrivals at a consumer until the threads stop, then closes the consumer. */
    static void follow(TopicScan scan, BackgroundThreads threads, Listener listener) {
        threads.start("arrivals", () -> {
            try (scan) {
                while (threads.isRunning()) {
                    var records = scan.poll();
                    long now = ResourceUsage.nowMicros();
                    records.forEach(row ->
                            listener.add(row.value() == null ? RowNumber.NONE : RowNumber.find(row.value()), now));
                }
            }
        });
    }
}
