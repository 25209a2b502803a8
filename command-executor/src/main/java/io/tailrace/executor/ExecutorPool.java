package io.tailrace.executor;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.SQLExceptionOverride;
import com.zaxxer.hikari.pool.HikariPool;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.queue.WorkerCounts;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The JDBC connection pool that all channels of an executor share. Connections open on demand, and close soon after the
 * demand has fallen.
 *
 * <p>The pool has room for all workers of all channels at once. {@link WorkerCounts} bounds what a channel holds, so a
 * busy channel cannot take the connections of another. The server may grant fewer, so each channel also has
 * {@linkplain ChannelPool one of its own}. Thread-safe.
 */
final class ExecutorPool extends HikariDataSource {

    private static final Logger LOG = LoggerFactory.getLogger(ExecutorPool.class);

    /** After this wait without a new connection, a worker treats the database as down. */
    static final Duration BORROW_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration SOCKET_TIMEOUT_MARGIN = Duration.ofSeconds(5);

    /** The pool keeps as many connections as it has lent at once during such an interval, and one more. */
    private static final Duration SHRINK_INTERVAL = Duration.ofSeconds(10);

    /** For a channel's pauses, leases and checks, besides its own connection. */
    private static final int BACKGROUND_CONNECTIONS = 3;

    /** Each claim sets these values too. That costs the server six system calls, unless its session already has them. */
    private static final String KEEPALIVES =
            "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 10; SET tcp_keepalives_count = 3";

    private final HikariPool pool = (HikariPool) getHikariPoolMXBean();
    private final List<ChannelPool> channels = new CopyOnWriteArrayList<>();
    private final AtomicInteger mostLent = new AtomicInteger();
    private final BackgroundLoop shrinker = BackgroundLoop.every(
            "tailrace-executor-pool", SHRINK_INTERVAL, this::shrink, bug -> LOG.warn("Failed to shrink the pool", bug));

    ExecutorPool(String source, DataSource logins, int maxConnections) {
        super(settings("tailrace-executor-" + source, logins, maxConnections));
    }

    /**
     * Succeeds even while the database is down.
     *
     * @param workers those of each channel
     */
    static ExecutorPool open(SourceConfig source, Duration transactionLimit, List<WorkerCounts> workers) {
        // Detects an unreachable server. By then the transaction limit has ended the transaction on the server.
        DataSource logins = Sessions.of(source, SessionPurpose.WORKER)
                .socketTimeout(transactionLimit.plus(SOCKET_TIMEOUT_MARGIN))
                .dataSource(KEEPALIVES);
        int maxConnections = workers.stream()
                .mapToInt(each -> each.connections() + BACKGROUND_CONNECTIONS)
                .sum();
        ExecutorPool pool = new ExecutorPool(source.name(), logins, maxConnections);
        pool.shrinker.startAfter(SHRINK_INTERVAL);
        return pool;
    }

    private static HikariConfig settings(String name, DataSource logins, int maxConnections) {
        HikariConfig pool = new HikariConfig();
        pool.setPoolName(name);
        pool.setDataSource(logins);
        pool.setMaximumPoolSize(maxConnections);
        pool.setMinimumIdle(1);
        pool.setAutoCommit(false);
        pool.setConnectionTimeout(BORROW_TIMEOUT.toMillis());
        pool.setValidationTimeout(BORROW_TIMEOUT.toMillis() / 2);
        pool.setInitializationFailTimeout(-1);
        pool.setExceptionOverride(new EvictionPolicy());
        return pool;
    }

    /** Opens a channel's own connection in the background. The result closes with this pool. */
    ChannelPool openChannel(String name) {
        ChannelPool channel = new ChannelPool(settings(getPoolName() + "-own-" + name, getDataSource(), 1), this);
        channels.add(channel);
        return channel;
    }

    Connection borrow(long timeoutMillis) throws SQLException {
        Connection connection = pool.getConnection(timeoutMillis);
        mostLent.accumulateAndGet(pool.getActiveConnections(), Math::max);
        return connection;
    }

    /** The open connections, without the channels' own. */
    int size() {
        return pool.getTotalConnections();
    }

    void softEvictAll() {
        pool.softEvictConnections();
        channels.forEach(ChannelPool::softEvictOwn);
    }

    /**
     * Closes the connections that were not needed since the last call. HikariCP's idle timeout would leave one open for each
     * thread that polls, because it gives a thread the connection that the thread has used last.
     */
    void shrink() {
        int lent = pool.getActiveConnections();
        int surplus = pool.getTotalConnections() - Math.max(lent, mostLent.getAndSet(lent)) - 1;
        try {
            for (; surplus > 0 && pool.getIdleConnections() > 1; surplus--) {
                Connection idle = getConnection();
                idle.close();
                evictConnection(idle);
            }
        } catch (SQLException e) {
            LOG.debug("Failed to close an idle connection; will retry", e);
        }
    }

    @Override
    public void close() {
        shrinker.close();
        channels.forEach(ChannelPool::close);
        super.close();
    }

    /**
     * Evicts only connections that are really lost. HikariCP's default also evicts on SQLSTATE 0A000 (feature not
     * supported). A handler that fails with it would appear to have lost its connection and be retried forever.
     */
    static final class EvictionPolicy implements SQLExceptionOverride {
        @java.lang.Override
        public SQLExceptionOverride.Override adjudicate(SQLException error) {
            return HandlerErrorKind.of(error.getSQLState()) == HandlerErrorKind.CONNECTION_LOST
                    ? SQLExceptionOverride.Override.MUST_EVICT
                    : SQLExceptionOverride.Override.DO_NOT_EVICT;
        }
    }
}
