package io.tailrace.executor.consumer;

import io.tailrace.contract.Daemons;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A background thread that repeats a task until it is stopped. A stop ends every wait. Thread-safe; single use. */
public final class RetryLoop {

    /** The wait after a failure. */
    public static final Duration BACKOFF = Duration.ofSeconds(1);

    private final CountDownLatch stopping = new CountDownLatch(1);
    private final Thread thread;

    /** @param task returns the wait before its next run */
    public RetryLoop(String threadName, Supplier<Duration> task) {
        this.thread = Daemons.thread(threadName, () -> {
            Duration wait = Duration.ZERO;
            while (sleep(wait)) {
                wait = task.get();
            }
        });
    }

    public void start() {
        thread.start();
    }

    public boolean isStopping() {
        return stopping.getCount() == 0;
    }

    /** Returns false if the loop is stopped meanwhile. */
    public boolean sleep(Duration wait) {
        try {
            return !stopping.await(wait.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Starts no further run. The task itself may call this. */
    public void stop() {
        stopping.countDown();
    }

    /** Also waits for the current run. Returns whether the thread has ended. */
    public boolean stop(Duration timeout) {
        stop();
        try {
            thread.join(timeout.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }
}
