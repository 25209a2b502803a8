package io.tailrace.cli.runtime;

import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.StopSignal;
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
public final class GracefulShutdown implements AutoCloseable {

    public static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    /** How long the main thread may take to exit after all parts have stopped. */
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(2);

    private static final CompletableFuture<Integer> EXIT_CODE = new CompletableFuture<>();

    /** The time limit of the {@link #onStopTimeout} action. */
    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(5);

    private final StopSignal requested = new StopSignal();
    private final CountDownLatch finished = new CountDownLatch(1);
    private final Thread hook = new Thread(this::onSignal, "tailrace-signal");

    private final AtomicReference<Runnable> timeoutCleanup = new AtomicReference<>(() -> {});
    private final AtomicReference<Duration> stopTimeout = new AtomicReference<>(STOP_TIMEOUT);

    private GracefulShutdown() {}

    /**
     * Exits with the given code. After a signal, {@link System#exit} blocks forever and the JVM would report the
     * signal's code, so the hook halts the JVM with this code instead.
     */
    public static void exit(int code) {
        EXIT_CODE.complete(code);
        System.exit(code);
    }

    /** Installs the shutdown hook. Close the result last, because the hook waits for that. */
    public static GracefulShutdown install() {
        GracefulShutdown shutdown = new GracefulShutdown();
        Runtime.getRuntime().addShutdownHook(shutdown.hook);
        return shutdown;
    }

    /** Waits up to the given time and returns whether shutdown was requested. */
    public boolean isRequestedWithin(Duration timeout) throws InterruptedException {
        return requested.isStoppedWithin(timeout);
    }

    /** Requests shutdown without a signal, and so without the stop timeout. */
    public void request() {
        requested.stop();
    }

    public void awaitRequest() throws InterruptedException {
        requested.awaitStop();
    }

    Duration stopTimeout() {
        return stopTimeout.get();
    }

    /** Raises the stop timeout to at least the given duration. */
    void extendStopTimeout(Duration timeout) {
        stopTimeout.accumulateAndGet(timeout, (one, other) -> one.compareTo(other) > 0 ? one : other);
    }

    /**
     * Sets the last action to run before the JVM is halted after a stop timeout.
     *
     * @param cleanup must return quickly
     */
    public void onStopTimeout(Runnable cleanup) {
        timeoutCleanup.set(cleanup);
    }

    @Override
    public void close() {
        finished.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // The JVM is shutting down, and the hook is already running.
            return;
        }
    }

    private void onSignal() {
        requested.stop();
        try {
            Duration timeout = stopTimeout.get();
            if (!finished.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                Thread cleanup = new Thread(timeoutCleanup.get(), "tailrace-exit-cleanup");
                cleanup.start();
                cleanup.join(CLEANUP_TIMEOUT.toMillis());
                System.err.println("Shutdown did not finish within " + timeout.toSeconds() + " s; forcing exit.");
                Runtime.getRuntime().halt(ExitCodes.FAILED);
            }
            Runtime.getRuntime().halt(EXIT_CODE.get(EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException | TimeoutException _) {
            // The main thread is still printing. The JVM exits with the signal's code.
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
