package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.contender.RowNumber;
import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.TopicScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/** Records when each row first arrived, in microseconds since the epoch. */
final class ArrivalTimes {

    private final AtomicLongArray micros;
    private final AtomicInteger count = new AtomicInteger();

    ArrivalTimes(int maxRows) {
        this.micros = new AtomicLongArray(maxRows);
    }

    int count() {
        return count.get();
    }

    long micros(int row) {
        return micros.get(row);
    }

    void add(int row, long arrivalMicros) {
        if (row >= 0 && row < micros.length() && micros.compareAndSet(row, 0, arrivalMicros)) {
            count.incrementAndGet();
        }
    }

    /** Loads the pairs of row number and time that a read-only contender wrote. */
    void load(Path file) throws IOException {
        ByteBuffer pairs = ByteBuffer.wrap(Files.readAllBytes(file));
        while (pairs.remaining() >= 2 * Long.BYTES) {
            int row = (int) pairs.getLong();
            add(row, pairs.getLong());
        }
    }

    /** Records the arrivals at a consumer until the threads stop, then closes the consumer. */
    void follow(TopicScan scan, BackgroundThreads threads) {
        threads.start("arrivals", () -> {
            try (scan) {
                while (threads.isRunning()) {
                    var records = scan.poll();
                    long now = ResourceUsage.nowMicros();
                    records.forEach(
                            row -> add(row.value() == null ? RowNumber.NONE : RowNumber.find(row.value()), now));
                }
            }
        });
    }
}
