package io.tailrace.kafka.client;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/** Tells how busy the processors of this machine or container are. Thread-safe. */
public final class ProcessorLoad {

    /** The JVM reads several files for a sample, and averages over the time since the last one. */
    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

    private static long sampledNanos = System.nanoTime() - SAMPLE_INTERVAL_NANOS;
    private static double load;

    private ProcessorLoad() {}

    /** The share that was recently in use, from 0 to 1. It is 0 if the JVM cannot tell. */
    public static synchronized double recent() {
        long now = System.nanoTime();
        if (now - sampledNanos >= SAMPLE_INTERVAL_NANOS) {
            sampledNanos = now;
            double sample = sample();
            // An unknown load is negative or NaN.
            load = sample > 0 ? Math.min(sample, 1) : 0;
        }
        return load;
    }

    private static double sample() {
        try {
            return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                    ? system.getCpuLoad()
                    : 0;
        } catch (RuntimeException | LinkageError | InternalError unknown) {
            // A runtime may lack the module jdk.management, or fail on the control groups of its container. The caller
            // has just committed, and must go on.
            return 0;
        }
    }
}
