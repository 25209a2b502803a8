package io.tailrace.benchmarks.contender;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the time, CPU and heap that a pipeline needs to deliver its backlog. Timing starts at the first delivered
 * rows. That excludes startup, and little has been read ahead by then.
 */
final class Drain {

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Longer than any startup or garbage collection pause. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(120);

    private final Pipeline pipeline;
    private final HeapWatch heap;
    private final long postmaster;

    Drain(Pipeline pipeline, HeapWatch heap, long postmaster) {
        this.pipeline = pipeline;
        this.heap = heap;
        this.postmaster = postmaster;
    }

    /** Starts the pipeline and returns when it has delivered {@code total} rows. */
    Measured run(long total) {
        long started = System.nanoTime();
        heap.reset();
        pipeline.start();
        long first = await(1);
        long began = System.nanoTime();
        DrainEvent event = new DrainEvent();
        event.begin();
        CpuTimes before = CpuTimes.now(postmaster);
        long last = first < total ? await(total) : first;
        // If everything arrives at once there are no rows to measure, and the harness rejects the run.
        Measured measured = since(began, before, last - first, (began - started) / 1e9);
        event.end();
        if (last > total) {
            throw new IllegalStateException("delivered %d rows of %d".formatted(last, total));
        }
        event.measured = measured.json();
        event.commit();
        return measured;
    }

    /** Measures time and cost from a moment until now. */
    Measured since(long began, CpuTimes before, long rows, double startSeconds) {
        double seconds = (System.nanoTime() - began) / 1e9;
        CpuTimes after = CpuTimes.now(postmaster);
        long each = Math.max(1, rows);
        return new Measured(
                rows,
                seconds,
                startSeconds,
                after.microsPerRow(before, each),
                heap.mostMiB(),
                after.gcMillis() - before.gcMillis(),
                after.microsPerRowByThread(before, each),
                after.microsPerRowByNeighbour(before, each));
    }

    private long await(long rows) {
        long seen = 0;
        long moved = System.nanoTime();
        while (true) {
            long now = pipeline.delivered();
            if (now >= rows) {
                return now;
            }
            if (now > seen) {
                seen = now;
                moved = System.nanoTime();
            } else if (System.nanoTime() - moved > PATIENCE_NANOS) {
                throw new IllegalStateException("stalled at %d of %d rows".formatted(now, rows));
            }
            LockSupport.parkNanos(LOOK_NANOS);
        }
    }
}
