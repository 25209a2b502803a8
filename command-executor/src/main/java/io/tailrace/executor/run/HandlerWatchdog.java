package io.tailrace.executor.run;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.SafeText;
import io.tailrace.executor.claim.Claim;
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
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts handlers on timeout or shutdown by interrupting their thread and cancelling their SQL statement. If a handler
 * ignores that, the server ends its transaction five seconds later. Its thread stays busy and is reported as stuck.
 * Thread-safe.
 */
public final class HandlerWatchdog implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerWatchdog.class);

    /** A handler that is still running this long after its timeout counts as stuck. */
    private static final Duration STUCK_THRESHOLD = Duration.ofSeconds(10);

    private static final int CHECKS_PER_LEASE = 12;

    private final Set<WatchedRun> activeRuns = ConcurrentHashMap.newKeySet();

    /** Two threads, because a cancel may have to wait for the server. */
    private final ScheduledThreadPoolExecutor timer = Daemons.timer("tailrace-executor-guard", 2);

    /** Separate from the timer, so that a slow lease renewal cannot delay a timeout. Its threads start on demand. */
    private final ScheduledThreadPoolExecutor renewals = Daemons.timer("tailrace-executor-lease", 2);

    private volatile boolean stopped;

    /** Guarded by this, as is its time. */
    private @Nullable Future<?> nextCheck;

    private long nextCheckNanos;

    /** The reason why a run was aborted, if it was. */
    enum AbortReason {
        NONE,
        TIMEOUT,
        STOP,
        /** The lease was lost, so another worker may have the row. */
        FENCED
    }

    /**
     * Watches the calling thread until {@link WatchedRun#finish}.
     *
     * @param connection the connection whose statement an abort cancels; null for an external handler
     */
    WatchedRun watch(@Nullable Connection connection, Duration timeout, Claim claim) {
        WatchedRun run = new WatchedRun(connection, claim, System.nanoTime() + timeout.toNanos());
        activeRuns.add(run);
        checkNoLaterThan(run.deadlineNanos);
        // Checked after registering the run, so that a concurrent stopAll() cannot miss it.
        if (stopped || timer.isShutdown()) {
            run.abort(AbortReason.STOP);
        }
        return run;
    }

    /** One timer task serves all runs. A task for each would wake the timer's thread for every row. */
    private synchronized void checkNoLaterThan(long deadlineNanos) {
        if (nextCheck == null || deadlineNanos - nextCheckNanos < 0) {
            if (nextCheck != null) {
                nextCheck.cancel(false);
            }
            nextCheckNanos = deadlineNanos;
            nextCheck = timer.schedule(this::abortOverdue, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    private void abortOverdue() {
        // First, so that a run which the loop misses schedules a check itself.
        synchronized (this) {
            nextCheck = null;
        }
        for (WatchedRun run : activeRuns) {
            if (run.deadlineNanos - System.nanoTime() > 0) {
                checkNoLaterThan(run.deadlineNanos);
            } else if (run.isOverdue.compareAndSet(false, true)) {
                timer.execute(() -> run.abort(AbortReason.TIMEOUT));
            }
        }
    }

    /** Repeats a lease renewal until it is cancelled or throws. */
    Future<?> scheduleRenewal(Duration lease, Runnable renewal) {
        long millis = lease.dividedBy(CHECKS_PER_LEASE).toMillis();
        return renewals.scheduleWithFixedDelay(renewal, millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Returns the number of handlers that ignore their timeout. Each occupies a worker. */
    public int stuckCount() {
        return stuckRuns().size();
    }

    /**
     * Ready unless a handler is stuck. A stuck handler blocks its key and its worker until it returns or the process
     * restarts.
     */
    public Health health() {
        List<WatchedRun> runs = stuckRuns();
        if (runs.isEmpty()) {
            return Health.ready();
        }
        String more = runs.size() == 1 ? "" : ", and %d more".formatted(runs.size() - 1);
        return new Health(
                Health.State.WAITING,
                "a handler is still running after its timeout and ignores the interrupt: rowId=%s name=%s%s"
                        .formatted(runs.getFirst().rowId, SafeText.of(runs.getFirst().name), more));
    }

    private List<WatchedRun> stuckRuns() {
        return activeRuns.stream().filter(WatchedRun::isStuck).toList();
    }

    /** Aborts all current runs and any that start later. */
    public void stopAll() {
        stopped = true;
        activeRuns.forEach(run -> run.abort(AbortReason.STOP));
    }

    @Override
    public void close() {
        timer.shutdownNow();
        renewals.shutdownNow();
    }

    /** A running handler that can be aborted. */
    final class WatchedRun {

        private final Thread thread = Thread.currentThread();
        private final @Nullable Connection connection;
        private final UUID rowId;
        private final String name;
        private final long deadlineNanos;
        private final AtomicBoolean isOverdue = new AtomicBoolean();
        private boolean finished;

        /** Written under the lock but read without it, because a hanging cancel holds the lock. */
        private volatile boolean stuck;

        private AbortReason abortReason = AbortReason.NONE;

        private WatchedRun(@Nullable Connection connection, Claim claim, long deadlineNanos) {
            this.deadlineNanos = deadlineNanos;
            this.connection = connection;
            this.rowId = claim.id();
            this.name = claim.name();
        }

        synchronized void abort(AbortReason reason) {
            if (finished || abortReason != AbortReason.NONE) {
                return;
            }
            abortReason = reason;
            thread.interrupt();
            if (reason == AbortReason.TIMEOUT) {
                var _ = timer.schedule(this::markStuck, STUCK_THRESHOLD.toMillis(), TimeUnit.MILLISECONDS);
            }
            if (connection == null) {
                return;
            }
            try {
                // Under the lock, so that finish() waits for the cancel and it cannot hit the executor's next
                // statement.
                connection.unwrap(PGConnection.class).cancelQuery();
            } catch (SQLException e) {
                LOG.debug("Failed to cancel the SQL statement of an aborted handler", e);
            }
        }

        private synchronized void markStuck() {
            if (finished) {
                return;
            }
            stuck = true;
            LOG.warn(
                    "A handler is still running {} s after its timeout and ignores the interrupt; its worker and its key are "
                            + "blocked until it returns: rowId={} name={}",
                    STUCK_THRESHOLD.toSeconds(),
                    rowId,
                    SafeText.of(name));
        }

        boolean isStuck() {
            return stuck;
        }

        /** Stops watching and returns the abort reason. This run no longer interrupts the thread afterwards. */
        AbortReason finish() {
            activeRuns.remove(this);

            synchronized (this) {
                finished = true;
                if (stuck) {
                    stuck = false;
                    LOG.info(
                            "A handler that ignored its timeout has returned: rowId={} name={}",
                            rowId,
                            SafeText.of(name));
                }
                return abortReason;
            }
        }
    }
}
