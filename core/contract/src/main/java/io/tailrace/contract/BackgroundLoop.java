package io.tailrace.contract;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A named daemon thread that repeats a step until it is stopped.
 *
 * <p>Only a stop ends the loop, because its owner would not notice that the thread is gone. It outlasts whatever a step
 * throws, and an interrupt from elsewhere. The failure callback, which runs on the loop's thread, gets the first
 * of each series of failures of one class. After the stop it gets only an {@link Error}, because stopping is likely to
 * have caused an exception.
 *
 * <p>Thread-safe; single use.
 */
public final class BackgroundLoop implements AutoCloseable {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final StopSignal signal = new StopSignal();
    private final Thread thread;
    private final Duration pauseAfterFailure;
    private final Supplier<Duration> step;
    private final Consumer<Throwable> onFailure;

    // Set before the thread starts.
    private Duration initialDelay = Duration.ZERO;
    private Runnable cleanup = () -> {};

    /** The class of the last step's failure. Accessed only by the loop's thread. */
    private @Nullable Class<?> lastFailure;

    private BackgroundLoop(
            String threadName, Duration pauseAfterFailure, Supplier<Duration> step, Consumer<Throwable> onFailure) {
        this.pauseAfterFailure = pauseAfterFailure;
        this.step = step;
        this.onFailure = onFailure;
        this.thread = Daemons.thread(threadName, this::run);
    }

    /** Returns an unstarted loop that pauses for the interval after each step. */
    public static BackgroundLoop every(
            String threadName, Duration interval, Runnable step, Consumer<Throwable> onFailure) {
        Supplier<Duration> stepThenInterval = () -> {
            step.run();
            return interval;
        };
        return new BackgroundLoop(threadName, interval, stepThenInterval, onFailure);
    }

    /** Returns an unstarted loop whose step returns the pause before the next one. */
    public static BackgroundLoop paced(
            String threadName, Duration pauseAfterFailure, Supplier<Duration> step, Consumer<Throwable> onFailure) {
        return new BackgroundLoop(threadName, pauseAfterFailure, step, onFailure);
    }

    /** Sets the thread's last action, which releases what only that thread may use. Call it before the start. */
    public BackgroundLoop whenEnded(Runnable action) {
        cleanup = action;
        return this;
    }

    /** Runs the first step at once, unless the loop is already stopped. */
    public BackgroundLoop start() {
        return startAfter(Duration.ZERO);
    }

    public BackgroundLoop startAfter(Duration delay) {
        initialDelay = delay;
        thread.start();
        return this;
    }

    /** Ends the present pause, or else the next. One step serves all the calls that came before it began. */
    public void wake() {
        signal.wake();
    }

    /** For waits within a step. Stopping the signal stops the loop. */
    public StopSignal stopSignal() {
        return signal;
    }

    public boolean isStopped() {
        return signal.isStopped();
    }

    /** Lets the present step finish, and begins no other. The step itself may call this. */
    public void stop() {
        signal.stop();
    }

    /** Stops the loop and interrupts the present step. */
    public void stopNow() {
        // In this order, because the loop outlasts an interrupt that it sees before the stop.
        stop();
        thread.interrupt();
    }

    /** Waits up to the timeout for the thread, and returns whether it has ended or never started. */
    public boolean join(Duration timeout) {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, timeout.toNanos());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }

    /** Stops the loop, interrupts the present step and waits up to 2 s for it. */
    @Override
    public void close() {
        stopNow();
        join(CLOSE_TIMEOUT);
    }

    private void run() {
        try {
            pause(initialDelay);
            while (!isStopped()) {
                pause(runStep());
            }
        } finally {
            cleanup.run();
        }
    }

    private Duration runStep() {
        try {
            Duration next = step.get();
            lastFailure = null;
            return next;
        } catch (RuntimeException | Error e) {
            if (e.getClass() != lastFailure && (e instanceof Error || !isStopped())) {
                onFailure.accept(e);
            }
            lastFailure = e.getClass();
            return pauseAfterFailure;
        }
    }

    private void pause(Duration time) {
        Deadline end = Deadline.after(time);
        while (!isStopped()) {
            try {
                signal.awaitWakeUp(end.remaining());
                return;
            } catch (InterruptedException _) {
                // Without a stop, the pause goes on.
            }
        }
    }
}
