package io.tailrace.router.streams;

import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;

/**
 * A monotonic clock for Kafka Streams. With the wall clock, setting the time back by two hours would delay all
 * punctuators by two hours. Thread-safe.
 */
final class MonotonicTime implements Time {

    private final Time systemTime;
    private final long startMillis;
    private final long startNanos;

    MonotonicTime(Time systemTime) {
        this.systemTime = systemTime;
        this.startMillis = systemTime.milliseconds();
        this.startNanos = systemTime.nanoseconds();
    }

    @Override
    public long milliseconds() {
        return startMillis + (systemTime.nanoseconds() - startNanos) / 1_000_000;
    }

    @Override
    public long nanoseconds() {
        return systemTime.nanoseconds();
    }

    @Override
    public void sleep(long millis) {
        systemTime.sleep(millis);
    }

    @Override
    public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMillis)
            throws InterruptedException {
        systemTime.waitObject(object, condition, systemTime.milliseconds() + deadlineMillis - milliseconds());
    }
}
