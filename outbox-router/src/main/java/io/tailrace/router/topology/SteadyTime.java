package io.tailrace.router.topology;

import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;

/**
 * A monotonic clock for Kafka Streams. With the wall clock, setting the time back by two hours would delay all
 * punctuators by two hours. Thread-safe.
 */
final class SteadyTime implements Time {

    private final Time machine;
    private final long startMillis;
    private final long startNanos;

    SteadyTime(Time machine) {
        this.machine = machine;
        this.startMillis = machine.milliseconds();
        this.startNanos = machine.nanoseconds();
    }

    @Override
    public long milliseconds() {
        return startMillis + (machine.nanoseconds() - startNanos) / 1_000_000;
    }

    @Override
    public long nanoseconds() {
        return machine.nanoseconds();
    }

    @Override
    public void sleep(long millis) {
        machine.sleep(millis);
    }

    @Override
    public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMillis)
            throws InterruptedException {
        machine.waitObject(object, condition, machine.milliseconds() + deadlineMillis - milliseconds());
    }
}
