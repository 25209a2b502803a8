package io.tailrace.executor.jta;

import io.tailrace.executor.handler.Transactions;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.HeuristicRollbackException;
import jakarta.transaction.InvalidTransactionException;
import jakarta.transaction.NotSupportedException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * Runs each handler in a new transaction of a JTA manager, as in Quarkus. The writes of an injected {@code EntityManager},
 * and of {@code @Transactional} methods, then commit together with the command or event.
 *
 * <pre>{@code
 * Handlers.builder().transactions(new JtaTransactions(transactionManager, dataSource, entityManager::flush))
 * }</pre>
 *
 * <p>These transactions have a timeout of five minutes instead of the manager's default, so that {@code
 * executor.handler-timeout} always ends a slow handler first. Thread-safe.
 */
public final class JtaTransactions implements Transactions {

    /** Leaves 30 seconds beyond the largest {@code executor.handler-timeout}. Atomikos warns of any more by default. */
    private static final int TIMEOUT_SECONDS = 300;

    private static final int DEFAULT_TIMEOUT = 0;

    private final TransactionManager manager;
    private final DataSource dataSource;
    private final Runnable flush;

    /**
     * @param dataSource connects to the source database with the executor's privileges, and enlists its connections in the
     *     manager's transactions
     * @param flush writes the changes that an ORM has buffered, as {@code entityManager::flush} does; without an ORM it does
     *     nothing
     */
    public JtaTransactions(TransactionManager manager, DataSource dataSource, Runnable flush) {
        this.manager = manager;
        this.dataSource = dataSource;
        this.flush = flush;
    }

    @Override
    public Transaction begin(DataSource executorPool) throws SQLException {
        OpenTransaction transaction = null;
        try {
            transaction = new OpenTransaction(manager.suspend());
            transaction.begin();
            return transaction;
        } catch (SystemException | NotSupportedException e) {
            closeAfterFailure(transaction, e);
            throw asSqlException(e);
        } catch (SQLException | RuntimeException | Error e) {
            closeAfterFailure(transaction, e);
            throw e;
        }
    }

    @Override
    public boolean reportsRollbacks() {
        return true;
    }

    @Override
    public boolean enlistsConnections() {
        return true;
    }

    private static void closeAfterFailure(@Nullable OpenTransaction transaction, Throwable failure) {
        try {
            if (transaction != null) {
                transaction.close();
            }
        } catch (SQLException | RuntimeException e) {
            failure.addSuppressed(e);
        }
    }

    /** Narayana attaches the database's error as a suppressed one, but the executor judges a failure by its causes. */
    private static SQLException asSqlException(Exception failure) {
        return Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
                .flatMap(each -> Stream.iterate(each, Objects::nonNull, Throwable::getCause))
                .filter(SQLException.class::isInstance)
                .map(SQLException.class::cast)
                .findFirst()
                .map(cause -> new SQLException(cause.getMessage(), cause.getSQLState(), cause))
                .orElseGet(() -> new SQLException(failure.getMessage(), failure));
    }

    private final class OpenTransaction implements Transaction {

        /** On the fast path, the transaction of the caller. */
        private final jakarta.transaction.@Nullable Transaction suspended;

        private @Nullable Connection connection;
        private boolean isClosed;

        OpenTransaction(jakarta.transaction.@Nullable Transaction suspended) {
            this.suspended = suspended;
        }

        void begin() throws SystemException, NotSupportedException, SQLException {
            manager.setTransactionTimeout(TIMEOUT_SECONDS);
            try {
                manager.begin();
            } finally {
                // The timeout belongs to the thread, and would apply to every later transaction on it.
                manager.setTransactionTimeout(DEFAULT_TIMEOUT);
            }
            connection = dataSource.getConnection();
            // A pool may enlist a connection only at its first statement. This one costs no round trip.
            connection.createStatement().close();
            if (AtomikosConnection.canReplace(connection)) {
                connection = AtomikosConnection.replace(connection);
            }
        }

        @Override
        public Connection connection() {
            return Objects.requireNonNull(connection);
        }

        @Override
        public void flush() throws SQLException {
            try {
                if (manager.getStatus() == Status.STATUS_MARKED_ROLLBACK) {
                    throw new IllegalStateException("The handler's transaction is marked rollback-only. Do not catch"
                            + " exceptions from @Transactional methods, or list them in dontRollbackOn.");
                }
            } catch (SystemException e) {
                throw asSqlException(e);
            }
            flush.run();
        }

        @Override
        public void commit() throws SQLException {
            try {
                jakarta.transaction.Transaction transaction = manager.getTransaction();
                // Registered now, so that it runs after the application's callbacks.
                transaction.registerSynchronization(new OpenCheck(connection().unwrap(BaseConnection.class)));
                // This returns only the handle. A pool warns of one that is still open at the commit.
                closeHandle();
                manager.commit();
                // By default, Atomikos only logs a COMMIT that fails. The next claim finds out what became of it.
                int status = transaction.getStatus();
                if (status != Status.STATUS_COMMITTED && status != Status.STATUS_NO_TRANSACTION) {
                    throw new SQLException("The JTA manager has not confirmed the commit; its log has the cause");
                }
            } catch (RollbackException | HeuristicMixedException | HeuristicRollbackException | SystemException e) {
                throw asSqlException(e);
            }
        }

        /** Only once, because a pool may count the handles of a connection. */
        private void closeHandle() throws SQLException {
            Connection handle = connection;
            connection = null;
            if (handle != null) {
                handle.close();
            }
        }

        @Override
        public void close() throws SQLException {
            if (isClosed) {
                return;
            }
            isClosed = true;
            try {
                closeHandle();
            } finally {
                rollBackAndResume();
            }
        }

        private void rollBackAndResume() throws SQLException {
            try {
                try {
                    if (manager.getStatus() != Status.STATUS_NO_TRANSACTION) {
                        manager.rollback();
                    }
                } finally {
                    if (suspended != null) {
                        manager.resume(suspended);
                    }
                }
            } catch (SystemException | InvalidTransactionException e) {
                throw asSqlException(e);
            }
        }
    }

    /**
     * Refuses a commit that would report success, although it stores nothing. After a swallowed SQL error, PostgreSQL turns
     * COMMIT into ROLLBACK. A connection that is not enlisted has been rolled back by its pool.
     */
    private record OpenCheck(BaseConnection driver) implements Synchronization {

        @Override
        public void beforeCompletion() {
            TransactionState state = driver.getTransactionState();
            if (state != TransactionState.OPEN) {
                throw new IllegalStateException(new SQLException(
                        state == TransactionState.FAILED
                                ? "A callback of the commit has caught an SQL error, which aborted the transaction"
                                : "The DataSource does not enlist its connections in the JTA transaction"));
            }
        }

        @Override
        public void afterCompletion(int status) {}
    }
}
