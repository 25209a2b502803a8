package io.tailrace.localservers.harness;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Background threads with a shared stop flag. Keeps the first failure. Thread-safe. */
public final class BackgroundThreads implements AutoCloseable {

    private static final long JOIN_TIMEOUT_SECONDS = 120;

    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile boolean running = true;

    /** The body of a thread. It should return once {@link #isRunning} is false. */
    public interface Task {
        void run() throws Exception;
    }

    public void start(String name, Task task) {
        Thread thread = new Thread(() -> run(task), name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void run(Task task) {
        try {
            task.run();
        } catch (Throwable e) {
            fail(e);
        }
    }

    public boolean isRunning() {
        return running;
    }

    /** Records a failure, for example from a callback. */
    public void fail(Throwable cause) {
        failure.compareAndSet(null, cause);
    }

    /** @throws IllegalStateException if a task failed or did not stop */
    public void requireHealthy() {
        Throwable cause = failure.get();
        if (cause != null) {
            throw new IllegalStateException("a background thread failed: " + cause, cause);
        }
    }

    /** Sets the stop flag and waits for the tasks to return. */
    @Override
    public void close() {
        running = false;
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(JOIN_TIMEOUT_SECONDS);
        for (Thread thread : threads) {
            try {
                TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
            if (thread.isAlive()) {
                fail(new IllegalStateException(
                        thread.getName() + " did not stop within " + JOIN_TIMEOUT_SECONDS + " s"));
            }
        }
    }
}
