package io.tailrace.executor.jdbc;

import io.tailrace.executor.connection.HandlerConnections;
import io.tailrace.executor.handler.Transactions;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Optional;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the application's pool, so that a handler's writes through any library commit with the row. Give it to the library
 * instead of the pool, and to {@code Handlers.builder().transactions(…)}.
 *
 * <p>The executor then runs each row on a connection of the pool. On the handler's thread, {@link #getConnection()} lends that
 * connection, and a transaction on it is a savepoint. Everywhere else, including external handlers, it returns an ordinary
 * connection of the pool. Thread-safe.
 */
public final class JoiningDataSource implements DataSource, Transactions {

    private final DataSource pool;

    /** The mode in which the pool's connections begin, and so the lent ones too. Null until one has been inspected. */
    private volatile @Nullable Boolean autoCommit;

    /** @param pool connects to the source database with the executor's privileges; the application closes it */
    public JoiningDataSource(DataSource pool) {
        this.pool = pool;
    }

    /** @throws SQLException in a handler whose {@code Handlers} were not given this object */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public Connection getConnection() throws SQLException {
        HandlerConnections running = HandlerConnections.current();
        if (running == null) {
            return pool.getConnection();
        }
        if (running.manager() != this) {
            throw new SQLException(
                    "a handler uses a JoiningDataSource that its executor has not been given; pass the same"
                            + " object to Handlers.builder().transactions(…), and wrap only the pool of the database that has Tailrace's tables");
        }
        return running.lend(beginsInAutoCommit());
    }

    /** @throws SQLException in a handler, because another login cannot join the row's transaction */
    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        if (HandlerConnections.current() != null) {
            throw new SQLFeatureNotSupportedException(
                    "a connection with another login cannot join the row's transaction; call getConnection() without arguments");
        }
        return pool.getConnection(user, password);
    }

    /** The testing kit runs handlers on the test's connection, without calling {@link #begin}. */
    private boolean beginsInAutoCommit() throws SQLException {
        Boolean known = autoCommit;
        if (known != null) {
            return known;
        }
        try (Connection connection = pool.getConnection()) {
            return inspect(connection);
        }
    }

    /** A library does not ask for the level that its pool already has, so the lent connection could not refuse that level. */
    private boolean inspect(Connection connection) throws SQLException {
        if (autoCommit == null && connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED) {
            throw new SQLFeatureNotSupportedException(
                    "the pool of a JoiningDataSource has an isolation level above READ COMMITTED,"
                            + " which its transactions would lose in a handler; set the pool to READ COMMITTED");
        }
        boolean mode = connection.getAutoCommit();
        autoCommit = mode;
        return mode;
    }

    @Override
    public Transaction begin(DataSource executorPool) throws SQLException {
        Connection connection = pool.getConnection();
        try {
            boolean before = inspect(connection);
            connection.setAutoCommit(false);
            return new PoolTransaction(connection, before);
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }

    @Override
    public boolean allowsSharing() {
        return true;
    }

    @Override
    public boolean reportsRollbacks() {
        return true;
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        return type.isInstance(this) ? type.cast(this) : pool.unwrap(type);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
        return type.isInstance(this) || pool.isWrapperFor(type);
    }

    @Override
    public @Nullable PrintWriter getLogWriter() throws SQLException {
        return pool.getLogWriter();
    }

    @Override
    public void setLogWriter(@Nullable PrintWriter writer) throws SQLException {
        pool.setLogWriter(writer);
    }

    @Override
    public int getLoginTimeout() throws SQLException {
        return pool.getLoginTimeout();
    }

    @Override
    public void setLoginTimeout(int seconds) throws SQLException {
        pool.setLoginTimeout(seconds);
    }

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        return pool.getParentLogger();
    }

    /** A library has ended its own transactions when the handler returns, so nothing is buffered or waits for the commit. */
    private record PoolTransaction(Connection connection, boolean autoCommitBefore) implements Transaction {

        @Override
        public void flush() {}

        @Override
        public Optional<String> releaseRow() {
            return Optional.empty();
        }

        @Override
        public void commit() throws SQLException {
            connection.commit();
        }

        @Override
        public void close() throws SQLException {
            try (connection) {
                // First, because turning autocommit on would commit.
                connection.rollback();
                connection.setAutoCommit(autoCommitBefore);
            }
        }
    }
}
