package io.tailrace.benchmarks.contender;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Measures the time, CPU and heap that a pipeline needs to deliver its backlog. Timing starts when the first rows
 * are in Kafka. That excludes startup, and little has been read ahead by then.
 */
final class DrainMeter {

    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Longer than any startup or garbage collection pause. */
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);

    private final ContenderPipeline pipeline;
    private final HeapMonitor heap;
    private final long postmaster;

    DrainMeter(ContenderPipeline pipeline, HeapMonitor heap, long postmaster) {
        this.pipeline = pipeline;
        this.heap = heap;
        this.postmaster = postmaster;
    }

    /** A wait that follows the last delivery and counts as part of the drain. */
    interface End {
        void await() throws IOException;
    }

    /** Starts the pipeline and returns when it has delivered {@code total} rows. */
    ResourceUsage run(long total) throws IOException {
        return run(total, () -> {});
    }

    ResourceUsage run(long total, End end) throws IOException {
        long started = System.nanoTime();
        heap.reset();
        pipeline.start();
        long first = await(pipeline::entered, 1);
        long fromNanos = System.nanoTime();
        DrainEvent event = new DrainEvent();
        event.begin();
        CpuTimes before = CpuTimes.now(postmaster);
        long last = await(pipeline::delivered, total);
        end.await();
        // If everything arrives at once there are no rows to measure, and the harness rejects the run.
        ResourceUsage measured = measureSince(fromNanos, before, last - first, (fromNanos - started) / 1e9);
        event.end();
        if (last > total) {
            throw new IllegalStateException(
                    "the benchmark run is incomplete: it delivered %d rows of %d".formatted(last, total));
        }
        event.measured = measured.json();
        event.commit();
        return measured;
    }

    /** Measures time and cost from a moment until now. */
    ResourceUsage measureSince(long fromNanos, CpuTimes before, long rows, double startSeconds) {
        double seconds = (System.nanoTime() - fromNanos) / 1e9;
        CpuTimes after = CpuTimes.now(postmaster);
        long divisor = Math.max(1, rows);
        return new ResourceUsage(
                rows,
                seconds,
                startSeconds,
                after.microsPerRow(before, divisor),
                heap.maxMiB(),
                after.gcMillis() - before.gcMillis(),
                after.microsPerRowByThread(before, divisor),
                after.microsPerRowByServer(before, divisor));
    }

    private long await(LongSupplier count, long rows) {
        long seen = 0;
        long lastProgressNanos = System.nanoTime();
        while (true) {
            long delivered = count.getAsLong();
            if (delivered >= rows) {
                return delivered;
            }
            if (delivered > seen) {
                seen = delivered;
                lastProgressNanos = System.nanoTime();
            } else if (System.nanoTime() - lastProgressNanos > STALL_TIMEOUT_NANOS) {
                throw new IllegalStateException(
                        "the benchmark's delivery stalled at %d of %d rows".formatted(delivered, rows));
            }
            LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
    }
}
