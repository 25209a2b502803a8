package io.tailrace.spring;

import io.tailrace.executor.handler.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/**
 * Keeps the workers within their {@link PoolShare}, and gives their connections a network timeout if those have none.
 * HikariCP resets that timeout when a connection returns, so the application's own queries never get it. Thread-safe.
 */
final class BoundedTransactions implements Transactions {
    private final Transactions manager;
    private final Semaphore share;
    private final int timeoutMillis;

    /** @param timeout longer than any handler's transaction; also bounds the wait for a turn */
    BoundedTransactions(Transactions manager, PoolShare pool, Duration timeout) {
        this.manager = manager;
        this.share = new Semaphore(pool.isContended() ? pool.connections() : Integer.MAX_VALUE, true);
        this.timeoutMillis = Math.toIntExact(timeout.toMillis());
    }

    @Override
    public Transaction begin(DataSource executorPool) throws SQLException {
        awaitTurn();
        Transaction transaction;
        try {
            transaction = new Counted(manager.begin(executorPool));
        } catch (Throwable e) {
            share.release();
            throw e;
        }
        try {
            Connection connection = transaction.connection();
            if (connection.getNetworkTimeout() == 0) {
                connection.setNetworkTimeout(Runnable::run, timeoutMillis);
            }
            return transaction;
        } catch (SQLException | RuntimeException e) {
            transaction.close();
            throw e;
        }
    }

    @Override
    public boolean allowsSharing() {
        return manager.allowsSharing();
    }

    @Override
    public boolean reportsRollbacks() {
        return manager.reportsRollbacks();
    }

    /** Fails as an exhausted pool does, so that the row uses no attempt. */
    private void awaitTurn() throws SQLException {
        // After a timeout, the worker may still be interrupted when it records the failure.
        boolean wasInterrupted = Thread.interrupted();
        try {
            if (share.tryAcquire(timeoutMillis, TimeUnit.MILLISECONDS)) {
                return;
            }
        } catch (InterruptedException _) {
            wasInterrupted = true;
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
        throw new SQLTransientConnectionException(
                "the handlers' share of the DataSource is in use: raise spring.datasource.hikari.maximum-pool-size");
    }

    private final class Counted implements Transaction {
        private final Transaction transaction;
        private boolean isClosed;

        Counted(Transaction transaction) {
            this.transaction = transaction;
        }

        @Override
        public Connection connection() {
            return transaction.connection();
        }

        @Override
        public void flush() throws SQLException {
            transaction.flush();
        }

        @Override
        public Optional<String> releaseRow() throws SQLException {
            return transaction.releaseRow();
        }

        @Override
        public void commit() throws SQLException {
            transaction.commit();
        }

        @Override
        public void close() throws SQLException {
            try {
                transaction.close();
            } finally {
                if (!isClosed) {
                    isClosed = true;
                    share.release();
                }
            }
        }
    }
}
