package io.tailrace.operations;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A sleep that ends early on shutdown. */
@FunctionalInterface
public interface StoppableSleep {

    /** The delay after each statement of a table scan, which limits the load on the database. */
    Duration STATEMENT_DELAY = Duration.ofMillis(10);

    /** @return true to continue, false on shutdown */
    boolean sleep(Duration time);

    /** Returns an instance that treats the latch reaching zero, or an interrupt, as shutdown. */
    static StoppableSleep stoppedBy(CountDownLatch stopping) {
        return time -> {
            try {
                return !stopping.await(time.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        };
    }
}
