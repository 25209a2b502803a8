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
 * How long a process runs: until Ctrl-C, SIGTERM, or what it does ends. A signal asks the thread that runs the process to end; the JVM
 * waits for it, but not longer than a stop may take.
 */
public final class Lifetime implements AutoCloseable {

    public static final Duration STOP_WITHIN = Duration.ofSeconds(10);

    /** Between the end of all parts and the end of the main thread. */
    private static final Duration EXIT_WITHIN = Duration.ofSeconds(2);

    private static final CompletableFuture<Integer> EXIT_CODE = new CompletableFuture<>();

    /** Of {@link #beforeGivingUp}. */
    private static final Duration LAST_WITHIN = Duration.ofSeconds(5);

    private final CountDownLatch asked = new CountDownLatch(1);
    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread hook = new Thread(this::onSignal, "tailrace-signal");

    private final AtomicReference<Runnable> last = new AtomicReference<>(() -> {});
    private final AtomicReference<Duration> stopWithin = new AtomicReference<>(STOP_WITHIN);

    private Lifetime() {}

    /**
     * Ends the process with this code. Once a signal has begun the JVM's end, {@link System#exit} waits for ever and the JVM reports the
     * signal; then the hook ends the process with the code.
     */
    public static void exit(int code) {
        EXIT_CODE.complete(code);
        System.exit(code);
    }

    /** To be closed when everything else is: the JVM waits for that. */
    public static Lifetime begin() {
        Lifetime lifetime = new Lifetime();
        Runtime.getRuntime().addShutdownHook(lifetime.hook);
        return lifetime;
    }

    /** Whether somebody asked the process to end; waits so long for it. */
    public boolean isAskedToEnd(Duration within) throws InterruptedException {
        return asked.await(within.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Waits until the process is asked to end. */
    public void awaitEnd() throws InterruptedException {
        asked.await();
    }

    Duration stopWithin() {
        return stopWithin.get();
    }

    /** Gives a stop at least this long. */
    void allow(Duration stop) {
        stopWithin.accumulateAndGet(stop, (one, other) -> one.compareTo(other) > 0 ? one : other);
    }

    /**
     * What is done when the stop takes too long, before the JVM goes: nothing is closed after that.
     *
     * @param work must be short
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
            // Then the hook is what waits for us.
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
                System.err.println("Not stopped within " + within.toSeconds() + " s: given up.");
                Runtime.getRuntime().halt(Exit.FAILED);
            }
            Runtime.getRuntime().halt(EXIT_CODE.get(EXIT_WITHIN.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ExecutionException | TimeoutException unknown) {
            // The main thread still prints: the JVM ends by itself, with the code of the signal.
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
