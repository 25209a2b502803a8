package io.tailrace.broker.client;

import io.tailrace.contract.Daemons;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a task periodically on its own thread. Continues after failures, and logs only the first of a series. */
public final class PeriodicTask implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final ScheduledExecutorService timer;
    private boolean failing;

    /** @param name used in log messages and in the thread name */
    public PeriodicTask(String name, Duration initialDelay, Duration interval, Runnable task) {
        timer = Daemons.timer("tailrace-" + name.replace(' ', '-'), 1);
        var unused = timer.scheduleWithFixedDelay(
                () -> run(name, task), initialDelay.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void run(String name, Runnable task) {
        try {
            task.run();
            failing = false;
        } catch (RuntimeException e) {
            if (!failing && !timer.isShutdown()) {
                LOG.warn("Background task '{}' failed and is retried{}", name, KafkaErrors.advice(e), e);
            }
            failing = true;
        }
    }

    /** Interrupts the task and waits up to 2 s for it. */
    @Override
    public void close() {
        timer.shutdownNow();
        try {
            timer.awaitTermination(2, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
