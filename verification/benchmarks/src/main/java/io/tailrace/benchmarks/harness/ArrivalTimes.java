package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.contender.RowNumber;
import io.tailrace.embedded.harness.BackgroundThreads;
import io.tailrace.embedded.harness.TopicScan;
import io.tailrace.embedded.harness.Wait;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/** Records when each row first arrived, in microseconds since the epoch. */
final class ArrivalTimes {

    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

    private final AtomicLongArray micros;
    private final AtomicInteger count = new AtomicInteger();

    ArrivalTimes(int maxRows) {
        this.micros = new AtomicLongArray(maxRows);
    }

    int count() {
        return count.get();
    }

    /** Waits until this many rows have arrived. Fails if none arrives for two minutes, or if the check throws. */
    void await(int rows, Runnable check) {
        for (int seen = count(); seen < rows; seen = count()) {
            int before = seen;
            boolean moved = Wait.until(STALL_TIMEOUT, 10, () -> {
                check.run();
                return count() > before;
            });
            if (!moved) {
                throw new IllegalStateException("only %d of %d rows arrived before the timeout".formatted(seen, rows));
            }
        }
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
