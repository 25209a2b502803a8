package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.RowTask;
import io.tailrace.postgres.ConnectFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses the workers while the source database is unusable, and probes it until it recovers. An outage therefore causes
 * one wait instead of a failure for every row. The workers stay paused until the first check succeeds. Thread-safe.
 */
public final class DatabaseMonitor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseMonitor.class);

    private static final Duration MIN_PROBE_INTERVAL = Duration.ofMillis(100);

    private static final Duration MAX_PROBE_INTERVAL = Duration.ofSeconds(2);

    private static final Duration LOGIN_CHECK_INTERVAL = Duration.ofSeconds(5);

    private static final String READ_ONLY = "25006";

    private static final int MAX_LOGGED_STATES = 1_000;

    private final String source;
    private final HikariDataSource pool;
    private final RowTable table;
    private final KeyedWorkerPool queues;
    private final ExecutorMetrics metrics;
    private final ScheduledThreadPoolExecutor prober = Daemons.timer("tailrace-executor-prober", 1);

    /** Each SQLSTATE is logged once, because the same error usually affects all rows. */
    private final Set<String> loggedStates = ConcurrentHashMap.newKeySet();

    private final CompletableFuture<Void> firstReady = new CompletableFuture<>();

    private Health health = new Health(State.STARTING, "the database has not been checked yet");

    /**
     * Pauses the queues immediately.
     *
     * @param source the source's name, for log messages
     */
    public DatabaseMonitor(
            String source, HikariDataSource pool, RowTable table, KeyedWorkerPool queues, ExecutorMetrics metrics) {
        this.source = source;
        this.pool = pool;
        this.table = table;
        this.queues = queues;
        this.metrics = metrics;
        queues.pause();
    }

    /**
     * Runs the first check. An unreachable database is retried in the background.
     *
     * @throws StartRefused if the database is reachable, but cannot be verified or does not meet the executor's requirements
     */
    public void start() {
        long millis = LOGIN_CHECK_INTERVAL.toMillis();
        var _ = prober.scheduleWithFixedDelay(this::checkLogin, millis, millis, TimeUnit.MILLISECONDS);
        try {
            List<String> problems = checkRequirements();
            if (!problems.isEmpty()) {
                setState(State.FAILED, String.join("; ", problems));
                throw new StartRefused(problems);
            }
            setState(State.READY, "");
        } catch (SQLException e) {
            if (ConnectFailure.findIn(e).filter(ConnectFailure::isUnverified).isPresent()) {
                setState(State.FAILED, describe(e));
                throw new StartRefused(describe(e));
            }
            markDown(e);
        }
    }

    /** Runs a brief action once the database has first met the requirements, or now if it already has. */
    public void whenFirstReady(Runnable action) {
        var _ = firstReady.thenRun(action);
    }

    /** Pauses the workers and starts probing after a connection failure. */
    void markDown(SQLException cause) {
        if (setState(State.WAITING, describe(cause))) {
            scheduleProbe(MIN_PROBE_INTERVAL);
        }
    }

    /** Logs a failed claim, stamp or commit. An outage or an unmet requirement pauses the workers instead. */
    void onSqlError(RowTask task, SQLException error) {
        if (HandlerErrorKind.of(error) == HandlerErrorKind.CONNECTION_LOST || confirmOutage(error)) {
            return;
        }
        String state = Objects.requireNonNullElse(error.getSQLState(), "none");
        if (loggedStates.size() < MAX_LOGGED_STATES && loggedStates.add(state)) {
            LOG.warn(
                    "The executor cannot lock commands or events in the database, or store"
                            + " their outcome, and will retry; logged once per SQLSTATE: {}",
                    task.record(),
                    error);
        }
    }

    /**
     * Checks on another connection whether a statement failed because of an outage or an unmet requirement. If so,
     * pauses the workers and returns true.
     */
    boolean confirmOutage(SQLException statementError) {
        if (!health().isReady()) {
            return true;
        }
        replaceConnectionsIfReadOnly(statementError);
        try {
            List<String> problems = checkRequirements();
            if (!problems.isEmpty() && setState(State.WAITING, String.join("; ", problems))) {
                scheduleProbe(MAX_PROBE_INTERVAL);
            }
            return !problems.isEmpty();
        } catch (SQLException _) {
            // Report the original error, because the pool's error does not name the cause.
            markDown(statementError);
            return true;
        }
    }

    /** An idle executor would otherwise stay ready after its login was revoked. */
    private void checkLogin() {
        try {
            if (health().isReady()) {
                pool.getConnection().close();
            }
        } catch (SQLException e) {
            ConnectFailure.findIn(e).filter(ConnectFailure::needsOperator).ifPresent(this::markDown);
        }
    }

    /** Prefers the login failure, because the pool's error does not name the cause. */
    private static String describe(SQLException error) {
        Optional<ConnectFailure> login = ConnectFailure.findIn(error);
        String message = SafeText.singleLine(String.valueOf((login.isPresent() ? login.get() : error).getMessage()));
        return login.filter(ConnectFailure::needsOperator).isPresent() ? message : "the database is down: " + message;
    }

    /** After a switchover the host name resolves to the new primary, but pooled connections still reach the old one. */
    private void replaceConnectionsIfReadOnly(SQLException error) {
        if (READ_ONLY.equals(error.getSQLState())) {
            pool.getHikariPoolMXBean().softEvictConnections();
        }
    }

    public synchronized Health health() {
        return health;
    }

    @Override
    public void close() {
        prober.shutdownNow();
    }

    private List<String> checkRequirements() throws SQLException {
        try (Connection connection = pool.getConnection()) {
            List<String> problems = table.checkRequirements(connection);
            connection.rollback();
            return problems;
        } catch (SQLException e) {
            replaceConnectionsIfReadOnly(e);
            throw e;
        }
    }

    private void probe(Duration wait) {
        try {
            List<String> problems = checkRequirements();
            if (problems.isEmpty()) {
                setState(State.READY, "");
            } else {
                // The database is back but fails a requirement. An operator can repair that without a restart.
                setState(State.WAITING, String.join("; ", problems));
                scheduleProbe(MAX_PROBE_INTERVAL);
            }
        } catch (SQLException | RuntimeException e) {
            ConnectFailure.findIn(e).ifPresent(failure -> {
                if (failure.needsOperator() && !describe(failure).equals(health().detail())) {
                    LOG.warn("The database refuses the executor: source={} {}", source, describe(failure));
                }
                setState(State.WAITING, describe(failure));
            });
            Duration next = wait.multipliedBy(2);
            scheduleProbe(next.compareTo(MAX_PROBE_INTERVAL) > 0 ? MAX_PROBE_INTERVAL : next);
        }
    }

    private void scheduleProbe(Duration wait) {
        var _ = prober.schedule(() -> probe(wait), wait.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Makes every state change. Returns false if the state is unchanged. */
    private synchronized boolean setState(State state, String detail) {
        boolean changed = health.state() != state;
        health = new Health(state, detail);
        if (!changed) {
            return false;
        }
        metrics.setSourceDown(state != State.READY);
        if (state == State.READY) {
            LOG.info("Database is available; handlers can run: source={}", source);
            firstReady.complete(null);
            queues.resume();
        } else {
            LOG.warn(
                    "Handlers are paused until the database is usable; no attempt is used: source={} {}",
                    source,
                    detail);
            queues.pause();
        }
        return true;
    }
}
