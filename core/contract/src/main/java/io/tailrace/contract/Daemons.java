package io.tailrace.contract;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/** Creates named daemon threads and timers. Work that repeats until it is stopped uses {@link BackgroundLoop}. */
public final class Daemons {

    private Daemons() {}

    /** Creates a daemon thread without starting it. */
    public static Thread thread(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Like {@link #thread}, but the thread does not inherit the caller's {@link InheritableThreadLocal} values. */
    public static Thread threadWithoutLocals(String name, Runnable task) {
        Thread thread = new Thread(null, task, name, 0, false);
        thread.setDaemon(true);
        return thread;
    }

    public static Thread start(String name, Runnable task) {
        Thread thread = thread(name, task);
        thread.start();
        return thread;
    }

    /** A timer that drops cancelled tasks at once, and ignores tasks that are scheduled after its shutdown. */
    public static ScheduledThreadPoolExecutor timer(String name, int threads) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
                threads, task -> thread(name, task), new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }
}
