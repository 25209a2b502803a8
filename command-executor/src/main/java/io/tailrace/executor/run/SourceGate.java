package io.tailrace.executor.run;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.OneLine;
import io.tailrace.contract.StartRefused;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.intake.KeyQueues;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.postgres.ConnectFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses the workers while the source database is unusable, and probes it until it recovers. An outage therefore causes
 * one wait instead of a failure for every row. The workers stay paused until the first check succeeds. Thread-safe.
 */
public final class SourceGate implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SourceGate.class);

    private static final Duration FIRST_PROBE = Duration.ofMillis(100);

    private static final Duration SLOWEST_PROBE = Duration.ofSeconds(2);

    private static final Duration LOGIN_CHECK = Duration.ofSeconds(5);

    private static final String READ_ONLY = "25006";

    private final String source;
    private final DataSource pool;
    private final RowTable table;
    private final KeyQueues queues;
    private final ExecutorMetrics metrics;
    private final ScheduledThreadPoolExecutor prober;
    private Health health = new Health(State.STARTING, "the database has not been checked yet");

    /**
     * Pauses the queues immediately.
     *
     * @param source the source's name, for log messages
     */
    public SourceGate(String source, DataSource pool, RowTable table, KeyQueues queues, ExecutorMetrics metrics) {
        this.source = source;
        this.pool = pool;
        this.table = table;
        this.queues = queues;
        this.metrics = metrics;
        this.prober = Daemons.timer("tailrace-executor-prober", 1);
        queues.hold();
    }

    /**
     * Runs the first check. An unreachable database is retried in the background.
     *
     * @throws StartRefused if the database is reachable but does not meet the executor's requirements
     */
    public void open() {
        var unused = prober.scheduleWithFixedDelay(
                this::checkLogin, LOGIN_CHECK.toMillis(), LOGIN_CHECK.toMillis(), TimeUnit.MILLISECONDS);
        try {
            List<String> problems = ask();
            if (!problems.isEmpty()) {
                become(State.FAILED, String.join("; ", problems));
                throw new StartRefused(problems);
            }
            become(State.READY, "");
        } catch (SQLException e) {
            suspect(e);
        }
    }

    /** Pauses the workers and starts probing after a connection failure. */
    void suspect(SQLException cause) {
        if (become(State.WAITING, describe(cause))) {
            probeAfter(FIRST_PROBE);
        }
    }

    /**
     * Checks on another connection whether a statement failed because of an outage or an unmet requirement. If so,
     * pauses the workers and returns true.
     */
    boolean isDown(SQLException refusal) {
        if (!health().isReady()) {
            return true;
        }
        if (READ_ONLY.equals(refusal.getSQLState())) {
            replaceConnections();
        }
        try {
            List<String> problems = ask();
            if (!problems.isEmpty() && become(State.WAITING, String.join("; ", problems))) {
                probeAfter(SLOWEST_PROBE);
            }
            return !problems.isEmpty();
        } catch (SQLException down) {
            // Report the original error, because the pool's error does not name the cause.
            suspect(refusal);
            return true;
        }
    }

    /** An idle executor would otherwise stay ready after its login was revoked. */
    private void checkLogin() {
        try {
            if (health().isReady()) {
                pool.getConnection().close();
            }
        } catch (SQLException failed) {
            ConnectFailure.in(failed).filter(ConnectFailure::needsOperator).ifPresent(this::suspect);
        }
    }

    /** Prefers the login failure, because the pool's error does not name the cause. */
    private static String describe(SQLException error) {
        Optional<ConnectFailure> login = ConnectFailure.in(error);
        String words = OneLine.whole(String.valueOf((login.isPresent() ? login.get() : error).getMessage()));
        return login.filter(ConnectFailure::needsOperator).isPresent() ? words : "the database is down: " + words;
    }

    /** After a switchover the host name resolves to the new primary, but pooled connections still reach the old one. */
    private void replaceConnections() {
        HikariPoolMXBean connections = pool instanceof HikariDataSource own ? own.getHikariPoolMXBean() : null;
        if (connections != null) {
            connections.softEvictConnections();
        }
    }

    public synchronized Health health() {
        return health;
    }

    @Override
    public void close() {
        prober.shutdownNow();
    }

    private List<String> ask() throws SQLException {
        try (Connection connection = pool.getConnection()) {
            List<String> problems = table.problems(connection);
            connection.rollback();
            return problems;
        } catch (SQLException down) {
            if (READ_ONLY.equals(down.getSQLState())) {
                replaceConnections();
            }
            throw down;
        }
    }

    private void probe(Duration wait) {
        try {
            List<String> problems = ask();
            if (problems.isEmpty()) {
                become(State.READY, "");
            } else {
                // The database is back but fails a requirement. An operator can repair that without a restart.
                become(State.WAITING, String.join("; ", problems));
                probeAfter(SLOWEST_PROBE);
            }
        } catch (SQLException | RuntimeException stillDown) {
            ConnectFailure.in(stillDown).ifPresent(failure -> {
                if (failure.needsOperator() && !describe(failure).equals(health().detail())) {
                    LOG.warn("The database refuses the executor: source={} {}", source, describe(failure));
                }
                become(State.WAITING, describe(failure));
            });
            Duration next = wait.multipliedBy(2);
            probeAfter(next.compareTo(SLOWEST_PROBE) > 0 ? SLOWEST_PROBE : next);
        }
    }

    private void probeAfter(Duration wait) {
        prober.schedule(() -> probe(wait), wait.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Makes every state change. Returns false if the state is unchanged. */
    private synchronized boolean become(State state, String detail) {
        boolean changes = health.state() != state;
        health = new Health(state, detail);
        if (!changes) {
            return false;
        }
        metrics.sourceDown(state != State.READY);
        if (state == State.READY) {
            LOG.info("Database is available; handlers can run: source={}", source);
            queues.release();
        } else {
            LOG.warn(
                    "Handlers are paused until the database is usable; no attempt is used: source={} {}",
                    source,
                    detail);
            queues.hold();
        }
        return true;
    }
}
