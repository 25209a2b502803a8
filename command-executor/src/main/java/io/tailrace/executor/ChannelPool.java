package io.tailrace.executor;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import com.zaxxer.hikari.pool.HikariPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import org.jspecify.annotations.Nullable;

/**
 * One channel's way to the {@link ExecutorPool}. It keeps one connection that no other channel gets, so the channel works on
 * when others hold all the rest that the server grants. HikariCP checks, resets and replaces that connection like any
 * other. Thread-safe.
 */
final class ChannelPool extends HikariDataSource {

    /** A thread can wait in only one place, so it looks at the other after this time. */
    private static final long TURN_MILLIS = 50;

    private final HikariPool own = (HikariPool) super.getHikariPoolMXBean();
    private final ExecutorPool shared;
    private volatile @Nullable Connection lastLentOwn;

    /** @param settings for a single connection */
    ChannelPool(HikariConfig settings, ExecutorPool shared) {
        super(settings);
        this.shared = shared;
    }

    /**
     * Waits for as long as the shared pool grows. HikariCP opens one connection at a time, so with slow logins one channel's
     * burst would look like an outage to all.
     */
    @Override
    public Connection getConnection() throws SQLException {
        long since = System.nanoTime();
        int sizeBefore = shared.size();
        boolean isRefused = false;
        while (!isClosed()) {
            if (isRefused || own.getActiveConnections() == 0) {
                try {
                    // The shared pool grows only while threads wait there, so they queue here only if it cannot.
                    Connection connection = own.getConnection(isRefused ? TURN_MILLIS : 0);
                    lastLentOwn = connection;
                    return connection;
                } catch (SQLTransientConnectionException takenOrLost) {
                    // The shared pool may have one.
                }
            }
            try {
                return shared.borrow(TURN_MILLIS);
            } catch (SQLTransientConnectionException timedOut) {
                // The cause is the failure of the last login.
                isRefused = timedOut.getCause() != null;
                if (System.nanoTime() - since >= ExecutorPool.BORROW_TIMEOUT.toNanos()) {
                    if (shared.size() <= sizeBefore) {
                        throw new SQLTransientConnectionException(
                                "no connection became available within " + ExecutorPool.BORROW_TIMEOUT.toSeconds()
                                        + " s",
                                timedOut.getSQLState(),
                                timedOut.getCause());
                    }
                    since = System.nanoTime();
                    sizeBefore = shared.size();
                }
            }
        }
        // Throws HikariCP's error for a closed pool.
        return super.getConnection();
    }

    /** @param connection not yet given back */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public void evictConnection(Connection connection) {
        if (connection == lastLentOwn) {
            super.evictConnection(connection);
        } else {
            shared.evictConnection(connection);
        }
    }

    void softEvictOwn() {
        own.softEvictConnections();
    }

    /** Counts what this channel can use. Its soft eviction replaces the connections of all channels. */
    @Override
    public HikariPoolMXBean getHikariPoolMXBean() {
        HikariPoolMXBean rest = shared.getHikariPoolMXBean();
        return new HikariPoolMXBean() {
            @Override
            public int getIdleConnections() {
                return own.getIdleConnections() + rest.getIdleConnections();
            }

            @Override
            public int getActiveConnections() {
                return own.getActiveConnections() + rest.getActiveConnections();
            }

            @Override
            public int getTotalConnections() {
                return own.getTotalConnections() + rest.getTotalConnections();
            }

            @Override
            public int getThreadsAwaitingConnection() {
                return own.getThreadsAwaitingConnection() + rest.getThreadsAwaitingConnection();
            }

            @Override
            public void softEvictConnections() {
                shared.softEvictAll();
            }

            @Override
            public void suspendPool() {
                throw new UnsupportedOperationException();
            }

            @Override
            public void resumePool() {
                throw new UnsupportedOperationException();
            }
        };
    }
}
