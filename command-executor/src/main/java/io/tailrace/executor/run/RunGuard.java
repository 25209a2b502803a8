package io.tailrace.executor.run;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.OneLine;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts handlers on timeout or shutdown by interrupting their thread and cancelling their SQL statement. If a handler
 * ignores that, the server ends its transaction five seconds later. Its thread stays busy and is reported as stuck.
 * Thread-safe.
 */
public final class RunGuard implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RunGuard.class);

    /** A handler that is still running this long after its timeout counts as stuck. */
    private static final Duration GRACE = Duration.ofSeconds(10);

    private final Set<Watched> watched = ConcurrentHashMap.newKeySet();

    /** Two threads, because a cancel may have to wait for the server. */
    private final ScheduledThreadPoolExecutor timer = Daemons.timer("tailrace-executor-guard", 2);

    /** Separate from the timer, so that a slow lease renewal cannot delay a timeout. Its threads start on demand. */
    private final ScheduledThreadPoolExecutor renewals = Daemons.timer("tailrace-executor-lease", 2);

    private volatile boolean stopped;

    /** The reason why a run was aborted, if it was. */
    enum Ended {
        NOT,
        TIMEOUT,
        STOP,
        /** The lease was lost, so another worker may have the row. */
        FENCED
    }

    /**
     * Watches the calling thread until {@link Watched#finish}.
     *
     * @param connection the connection whose statement an abort cancels; null for an external handler
     */
    Watched watch(@Nullable Connection connection, Duration timeout, UUID row, String name) {
        Watched run = new Watched(Thread.currentThread(), connection, row, name);
        watched.add(run);
        run.alarm = timer.schedule(() -> run.end(Ended.TIMEOUT), timeout.toMillis(), TimeUnit.MILLISECONDS);
        // Checked after registering the run, so that a concurrent stopAll() cannot miss it.
        if (stopped || timer.isShutdown()) {
            run.end(Ended.STOP);
        }
        return run;
    }

    /** Repeats a lease renewal until it is cancelled or throws. */
    Future<?> beside(Duration pause, Runnable work) {
        return renewals.scheduleWithFixedDelay(work, pause.toMillis(), pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the number of handlers that ignore their timeout. Each occupies a worker. */
    public int outlasting() {
        return runsThatOutlast().size();
    }

    /**
     * Ready unless a handler is stuck. A stuck handler blocks its key and its worker until it returns or the process
     * restarts.
     */
    public Health health() {
        List<Watched> runs = runsThatOutlast();
        return runs.isEmpty()
                ? Health.ready()
                : new Health(
                        Health.State.WAITING,
                        "a handler is still running after its timeout and ignores the interrupt: rowId=%s name=%s%s"
                                .formatted(
                                        runs.get(0).row,
                                        runs.get(0).name,
                                        runs.size() == 1 ? "" : ", and %d more".formatted(runs.size() - 1)));
    }

    private List<Watched> runsThatOutlast() {
        return watched.stream().filter(Watched::isOutlasting).toList();
    }

    /** Aborts all current runs and any that start later. */
    public void stopAll() {
        stopped = true;
        watched.forEach(run -> run.end(Ended.STOP));
    }

    @Override
    public void close() {
        timer.shutdownNow();
        renewals.shutdownNow();
    }

    /** A running handler that can be aborted. */
    final class Watched {

        private final Thread thread;
        private final @Nullable Connection connection;
        private final UUID row;
        private final String name;
        private volatile @Nullable Future<?> alarm;
        private boolean over;

        /** Written under the lock but read without it, because a hanging cancel holds the lock. */
        private volatile boolean stuck;

        private Ended ended = Ended.NOT;

        /** Whether other code interrupted the thread and the handler left the interrupt status set. */
        private boolean interruptedByOthers;

        private Watched(Thread thread, @Nullable Connection connection, UUID row, String name) {
            this.thread = thread;
            this.connection = connection;
            this.row = row;
            this.name = OneLine.of(name);
        }

        /** Aborts the run because its lease is lost. */
        void fence() {
            end(Ended.FENCED);
        }

        private synchronized void end(Ended why) {
            if (over || ended != Ended.NOT) {
                return;
            }
            ended = why;
            thread.interrupt();
            if (why == Ended.TIMEOUT) {
                alarm = timer.schedule(this::outlasts, GRACE.toMillis(), TimeUnit.MILLISECONDS);
            }
            if (connection == null) {
                return;
            }
            try {
                // Under the lock, so that finish() waits for the cancel and it cannot hit the executor's next
                // statement.
                connection.unwrap(PGConnection.class).cancelQuery();
            } catch (SQLException unreachable) {
                LOG.debug("Cancel did not reach the server", unreachable);
            }
        }

        private synchronized void outlasts() {
            if (over) {
                return;
            }
            stuck = true;
            LOG.warn(
                    "A handler is still running {} s after its timeout and ignores the interrupt; its worker and its key are "
                            + "blocked until it returns: rowId={} name={}",
                    GRACE.toSeconds(),
                    row,
                    name);
        }

        boolean isOutlasting() {
            return stuck;
        }

        /** Stops watching and returns the abort reason. This run no longer interrupts the thread afterwards. */
        Ended finish() {
            watched.remove(this);
            Future<?> pending = alarm;
            if (pending != null) {
                pending.cancel(false);
            }
            synchronized (this) {
                over = true;
                if (stuck) {
                    stuck = false;
                    LOG.info("A handler that ignored its timeout has returned: rowId={} name={}", row, name);
                }
                // Clear the interrupt status, so that it cannot affect the thread's next work.
                interruptedByOthers = Thread.interrupted() && ended == Ended.NOT;
                return ended;
            }
        }

        /** Valid after {@link #finish}. An interrupt from other code should be passed on to the thread's owner. */
        synchronized boolean isInterruptedByOthers() {
            return interruptedByOthers;
        }
    }
}
