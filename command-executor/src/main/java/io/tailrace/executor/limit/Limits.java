package io.tailrace.executor.limit;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.Flow;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.executor.queue.Scope;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the limits of one channel to its workers. A refused row waits in its queue at first. If that takes long, it is
 * parked in the database, so that its offset can advance, and woken when its turn is near. A channel without limits
 * starts no thread and makes no query. Thread-safe.
 */
public final class Limits implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Limits.class);

    private static final Duration PARK_AFTER = Duration.ofSeconds(5);

    /** Much longer, or a woken row would circle between the database and the executor. */
    private static final Duration PARK_FROM_LANE_AFTER = Duration.ofSeconds(60);

    private static final Duration WAKE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration CONFIRM_INTERVAL = Duration.ofSeconds(5);
    private static final int MAX_WINDOW = 5_000;

    private final LimitRules rules;
    private final Predicate<String> handled;
    private final DataSource pool;
    private final KeyedWorkerPool queues;
    private final ExecutorMetrics metrics;
    private final PermitTable table;
    private final Limiter limiter;
    private final PermitKeeper keeper;
    private final BackgroundLoop syncing;
    private final BackgroundLoop waking;

    /** Used only by the thread that wakes. */
    private Deadline nextConfirmation = Deadline.after(Duration.ZERO);

    /**
     * Creates the limits, which admit no limited row before {@link #start}.
     *
     * @param handled tests whether this executor has a handler for a name; other rows are passed on without a permit
     * @param longestRun how long a limited run can last after its executor has fallen silent
     */
    public Limits(
            TailraceConfig config,
            String channel,
            DataSource pool,
            Predicate<String> handled,
            KeyedWorkerPool queues,
            Duration longestRun,
            ExecutorMetrics metrics) {
        this.rules = new LimitRules(config.limits(), channel);
        this.handled = handled;
        this.pool = pool;
        this.queues = queues;
        this.metrics = metrics;
        this.table = new PermitTable(config.source().tables(), channel);
        this.limiter = new Limiter(rules, new PoolEffects(), System::nanoTime);
        this.keeper = new PermitKeeper(config.source(), table, limiter, longestRun);
        this.syncing = BackgroundLoop.paced(
                        "tailrace-executor-permits-" + channel,
                        PermitKeeper.HEARTBEAT,
                        this::sync,
                        bug -> LOG.error(
                                "Unexpected error while counting runs; limited names of {} wait", channel, bug))
                .whenEnded(keeper::finish);
        this.waking = BackgroundLoop.every(
                "tailrace-executor-parked-" + channel,
                WAKE_INTERVAL,
                this::wake,
                error -> LOG.warn(
                        "Rows of {} that a limit has parked cannot be woken; will retry: {}",
                        channel,
                        SafeText.singleLine(String.valueOf(error.getMessage()))));
    }

    /**
     * Checks the role's privileges. An unreachable database passes.
     *
     * @throws StartRefused if there are limits, and the role may not call their functions
     */
    public void requirePrivileges() {
        if (rules.all().isEmpty()) {
            return;
        }
        try (Connection connection = pool.getConnection()) {
            table.findProblem(connection).ifPresent(problem -> {
                throw new StartRefused(problem);
            });
        } catch (SQLException error) {
            LOG.debug("Cannot check the functions for limits yet", error);
        }
    }

    /** Starts to borrow permits. */
    public void start() {
        if (!rules.all().isEmpty()) {
            syncing.start();
            waking.start();
        }
    }

    public boolean isLimited(String name) {
        return rules.isLimited(name);
    }

    /** Decides on a row whose claim may lead to a run. */
    public Admission admit(RowTask task) {
        String name = task.flow().name();
        // An earlier claim may have found a handler after all, for the version in an event's header.
        if (!rules.isLimited(name) || !(handled.test(name) || task.hasAttachment())) {
            return new Permit(limiter);
        }
        Duration patience = task.isFromLane() ? PARK_FROM_LANE_AFTER : PARK_AFTER;
        Admission admission = limiter.admit(
                task.scope(), task.mayBeParked() && task.timeInQueue().compareTo(patience) >= 0);
        return switch (admission) {
            case Permit _ -> admission;
            // A lane also dispatches a cancelled row, which blocks its key until a claim finds that out.
            // The empty permit allows that claim, but no run.
            case Admission.Wait _ -> markFirstRefusal(task) ? new Permit(limiter) : admission;
            case Admission.Park _ -> {
                markFirstRefusal(task);
                yield admission;
            }
        };
    }

    /** Marks a row from a lane as refused. Returns false for any other row, and for one that was refused before. */
    private static boolean markFirstRefusal(RowTask task) {
        if (!task.isFromLane() || task.wasRefused()) {
            return false;
        }
        task.markRefused();
        return true;
    }

    /** Returns an empty permit for a row whose handler will not run. The next row of its scope gets its turn to ask. */
    public Admission exempt(RowTask task) {
        if (rules.isLimited(task.flow().name())) {
            queues.allowOne(task.scope());
        }
        return new Permit(limiter);
    }

    /** Returns the decision that parks a claimed row. It must be stamped in the same transaction. */
    public RowDecision park(Connection connection, Admission.Park refusal, Flow flow) throws SQLException {
        return new RowDecision.Pause(
                table.park(connection, refusal.limit(), flow.name(), LimitRules.tenantOf(flow)), null);
    }

    /** Ready unless the database keeps refusing to lend permits, or keeps answering late. */
    public Health health() {
        return keeper.health();
    }

    private Duration sync() {
        return keeper.step(syncing.stopSignal());
    }

    private void wake() {
        try (Connection connection = pool.getConnection()) {
            if (nextConfirmation.isExpired()) {
                for (LimitConfig limit : rules.all()) {
                    table.confirm(connection, limit, minWindow(limit));
                    connection.commit();
                }
                nextConfirmation = Deadline.after(CONFIRM_INTERVAL);
            }
            table.wake(connection);
            connection.commit();
        } catch (SQLException error) {
            throw new IllegalStateException(error.getMessage(), error);
        }
    }

    /** One more than the rows that can run at once, or that start in the time after which a row is parked. */
    private static int minWindow(LimitConfig limit) {
        double starts = limit.rate()
                .map(rate -> Math.ceil((double) rate.count()
                        * PARK_AFTER.toMillis()
                        / rate.period().toMillis()))
                .orElse(Double.MAX_VALUE);
        return 1
                + (int) Math.min(
                        Math.min(starts, MAX_WINDOW), limit.maxRunning().orElse(MAX_WINDOW));
    }

    /** Gives the permits back. Call it after the workers have stopped. */
    @Override
    public void close() {
        waking.close();
        syncing.close();
    }

    private final class PoolEffects implements Limiter.Effects {

        @Override
        public void suspend(Scope scope) {
            queues.suspend(scope, Limiter.SUSPENSION);
        }

        @Override
        public void allowOne(Scope scope) {
            queues.allowOne(scope);
        }

        @Override
        public void resume(Scope scope) {
            queues.resume(scope);
        }

        @Override
        public void syncSoon() {
            syncing.wake();
        }

        @Override
        public void onWait(LimitConfig limit) {
            metrics.recordLimitWait(limit.name());
        }
    }
}
