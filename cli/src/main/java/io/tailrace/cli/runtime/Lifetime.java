package io.tailrace.cli.runtime;

import io.tailrace.cli.output.Exit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Coordinates graceful shutdown on Ctrl-C or SIGTERM. A shutdown hook signals the main thread and waits for it, up to
 * the stop timeout.
 */
public final class Lifetime implements AutoCloseable {

    public static final Duration STOP_WITHIN = Duration.ofSeconds(10);

    /** How long the main thread may take to exit after all parts have stopped. */
    private static final Duration EXIT_WITHIN = Duration.ofSeconds(2);

    private static final CompletableFuture<Integer> EXIT_CODE = new CompletableFuture<>();

    /** The time limit of the {@link #beforeGivingUp} action. */
    private static final Duration LAST_WITHIN = Duration.ofSeconds(5);

    private final CountDownLatch asked = new CountDownLatch(1);
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread hook = new Thread(this::onSignal, "tailrace-signal");

    private final AtomicReference<Runnable> last = new AtomicReference<>(() -> {});
    private final AtomicReference<Duration> stopWithin = new AtomicReference<>(STOP_WITHIN);

    private Lifetime() {}

    /**
     * Exits with the given code. After a signal, {@link System#exit} blocks forever and the JVM would report the
     * signal's code, so the hook halts the JVM with this code instead.
     */
    public static void exit(int code) {
        EXIT_CODE.complete(code);
        System.exit(code);
    }

    /** Installs the shutdown hook. Close the result last, because the hook waits for that. */
    public static Lifetime begin() {
        Lifetime lifetime = new Lifetime();
        Runtime.getRuntime().addShutdownHook(lifetime.hook);
        return lifetime;
    }

    /** Waits up to the given time and returns whether shutdown was requested. */
    public boolean isAskedToEnd(Duration within) throws InterruptedException {
        return asked.await(within.toMillis(), TimeUnit.MILLISECONDS);
    }

    public void awaitEnd() throws InterruptedException {
        asked.await();
    }

    Duration stopWithin() {
        return stopWithin.get();
    }

    /** Raises the stop timeout to at least the given duration. */
    void allow(Duration stop) {
        stopWithin.accumulateAndGet(stop, (one, other) -> one.compareTo(other) > 0 ? one : other);
    }

    /**
     * Sets the last action to run before the JVM is halted after a stop timeout.
     *
     * @param work must return quickly
     */
    public void beforeGivingUp(Runnable work) {
        last.set(work);
    }

    @Override
    public void close() {
        ended.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException onItsWayOut) {
            // The JVM is shutting down, and the hook is already running.
            return;
        }
    }

    private void onSignal() {
        asked.countDown();
        try {
            Duration within = stopWithin.get();
            if (!ended.await(within.toMillis(), TimeUnit.MILLISECONDS)) {
                Thread work = new Thread(last.get(), "tailrace-last");
                work.start();
                work.join(LAST_WITHIN.toMillis());
                System.err.println("Shutdown did not finish within " + within.toSeconds() + " s; forcing exit.");
                Runtime.getRuntime().halt(Exit.FAILED);
            }
            Runtime.getRuntime().halt(EXIT_CODE.get(EXIT_WITHIN.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException | TimeoutException unknown) {
            // The main thread is still printing. The JVM exits with the signal's code.
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
