package io.tailrace.operations.verify;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InterruptException;

/** Reports the stage of a verification, and every two seconds how far it has come. Not thread-safe. */
final class Progress {

    private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

    private final Consumer<String> listener;
    private long lastNanos = System.nanoTime();

    Progress(Consumer<String> listener) {
        this.listener = listener;
    }

    void stage(String line) {
        lastNanos = System.nanoTime();
        listener.accept(line);
    }

    /**
     * Every loop of a verification calls this, so an interrupt ends it here.
     *
     * @throws InterruptException if the thread was interrupted
     */
    void tick(Supplier<String> line) {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptException("verification was interrupted");
        }
        if (System.nanoTime() - lastNanos >= INTERVAL_NANOS) {
            stage("  " + line.get());
        }
    }
}
