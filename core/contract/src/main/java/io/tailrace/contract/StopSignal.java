package io.tailrace.contract;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;

/**
 * Tells running work to stop, and ends its waits. A stop is final. Thread-safe.
 *
 * <p>The class is not final, so that a test can override {@link #sleep} and act between two steps of the work.
 */
public class StopSignal {

    private final Object lock = new Object();
    private volatile boolean stopped;

    /** Guarded by the lock. */
    private boolean woken;

    /** Ends all present and future waits. */
    public final void stop() {
        synchronized (lock) {
            stopped = true;
            lock.notifyAll();
        }
    }

    public final boolean isStopped() {
        return stopped;
    }

    /**
     * Pauses between two steps of work.
     *
     * @return true to go on; false after a stop, or if the thread is interrupted, which it then remains
     */
    public boolean sleep(Duration time) {
        try {
            return !isStoppedWithin(time);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Waits up to the timeout for a stop. Unlike {@link #sleep}, it lets the caller tell an interrupt from a stop. */
    public final boolean isStoppedWithin(Duration timeout) throws InterruptedException {
        await(timeout, false);
        return stopped;
    }

    public final void awaitStop() throws InterruptedException {
        await(ChronoUnit.FOREVER.getDuration(), false);
    }

    /** Ends the present or else the next {@link #awaitWakeUp}, and no other wait. */
    final void wake() {
        synchronized (lock) {
            woken = true;
            lock.notifyAll();
        }
    }

    /** The pause of a {@link BackgroundLoop} between its steps. */
    final void awaitWakeUp(Duration timeout) throws InterruptedException {
        await(timeout, true);
    }

    private void await(Duration timeout, boolean isWakeable) throws InterruptedException {
        // Also without a wait, so that a sleep of zero notices an interrupt.
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Deadline deadline = Deadline.after(timeout);
        synchronized (lock) {
            while (!stopped && !(isWakeable && woken) && !deadline.isExpired()) {
                TimeUnit.NANOSECONDS.timedWait(lock, deadline.remainingNanos());
            }
            if (isWakeable) {
                woken = false;
            }
        }
    }
}
