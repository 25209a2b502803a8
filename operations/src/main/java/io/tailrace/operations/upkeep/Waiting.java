package io.tailrace.operations.upkeep;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A sleep that ends early on shutdown. */
@FunctionalInterface
public interface Waiting {

    /** The delay after each statement of a table scan, which limits the load on the database. */
    Duration BREATH = Duration.ofMillis(10);

    /** @return true to continue, false on shutdown */
    boolean forTime(Duration time);

    /** Returns an instance that treats the latch reaching zero, or an interrupt, as shutdown. */
    static Waiting unless(CountDownLatch stopping) {
        return time -> {
            try {
                return !stopping.await(time.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException stop) {
                Thread.currentThread().interrupt();
                return false;
            }
        };
    }
}
