package io.tailrace.spring;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Commits;
import io.tailrace.spring.events.PendingEvents;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * Runs handlers in Spring transactions, so that their repository writes commit together with the completion of the
 * command or event. The data source must connect to the source database, with the executor's privileges and a socket
 * timeout.
 */
public final class SpringTransactions implements Transactions {
    private static final System.Logger LOG = System.getLogger(SpringTransactions.class.getName());

    private final DataSource dataSource;
    private final PlatformTransactionManager manager;

    /** Creates the adapter. The manager must manage the transactions of this data source. */
    public SpringTransactions(DataSource dataSource, PlatformTransactionManager manager) {
        this.dataSource = dataSource;
        this.manager = manager;
    }

    PlatformTransactionManager manager() {
        return manager;
    }

    DataSource dataSource() {
        return dataSource;
    }

    @Override
    public Transaction begin(DataSource executorPool) {
        Runnable resume = suspendIdleSession();
        try {
            return open(resume);
        } catch (RuntimeException | Error e) {
            resume.run();
            throw e;
        }
    }

    /** Each row decides, because only its transaction shows its callbacks. */
    @Override
    public boolean allowsSharing() {
        return true;
    }

    @Override
    public boolean reportsRollbacks() {
        return true;
    }

    /**
     * Unbinds the {@code EntityManager} that open-in-view has given a caller of the fast path, and returns what binds it
     * again. Outside a transaction even REQUIRES_NEW would reuse it, with the request's tenant and unsaved changes.
     */
    private Runnable suspendIdleSession() {
        if (manager instanceof ResourceTransactionManager resources) {
            Object factory = resources.getResourceFactory();
            if (!(factory instanceof DataSource)
                    && TransactionSynchronizationManager.getResource(factory) instanceof ResourceHolderSupport session
                    && !session.isSynchronizedWithTransaction()) {
                TransactionSynchronizationManager.unbindResource(factory);
                return () -> TransactionSynchronizationManager.bindResource(factory, session);
            }
        }
        return () -> {};
    }

    private Transaction open(Runnable resume) {
        TransactionStatus status = manager.getTransaction(
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
        try {
            if (!TransactionSynchronizationManager.hasResource(dataSource)) {
                throw new IllegalTransactionStateException(
                        "The transaction manager does not use Tailrace's DataSource. "
                                + "Declare a SpringTransactions bean with a matching pair.");
            }
            return new OpenTransaction(status, DataSourceUtils.getConnection(dataSource), resume);

        } catch (RuntimeException e) {
            manager.rollback(status);
            throw e;
        }
    }

    private final class OpenTransaction implements Transaction {
        private final TransactionStatus status;
        private final Connection connection;
        private final SuspensionGuard suspensions = new SuspensionGuard();
        private Runnable resume;
        private boolean committed;
        private @Nullable SQLWarning warnings;
        private @Nullable CommandContext handled;

        OpenTransaction(TransactionStatus status, Connection connection, Runnable resume) {
            this.status = status;
            this.connection = connection;
            this.resume = resume;
            TransactionSynchronizationManager.registerSynchronization(suspensions);
        }

        @Override
        public Connection connection() {
            return connection;
        }

        @Override
        public void flush() {
            // The executor flushes within the handler's call, and commits after it.
            handled = RunningCommand.current().orElse(null);
            requireCommittable();
            status.flush();
        }

        private void requireCommittable() {
            if (status.isRollbackOnly()) {
                throw new UnexpectedRollbackException("The handler's transaction is marked rollback-only. "
                        + "Do not catch exceptions from @Transactional methods, or list them in noRollbackFor.");
            }
        }

        @Override
        public Optional<String> releaseRow() {
            Optional<String> callback = CommitCallbacks.find(manager);
            if (callback.isEmpty()) {
                // Stands for the commit's own flush, which writes what the entities' callbacks changed in the one
                // before.
                flush();
                callback = CommitCallbacks.find(manager);
            }
            // Only now, because a listener of the phase BEFORE_COMMIT may still forward an event with its own headers.
            if (callback.isEmpty() && PendingEvents.hasUnwritten()) {
                PendingEvents.write();
                callback = CommitCallbacks.find(manager);
            }
            Optional<String> suspension = suspensions.objection();
            callback = callback.or(() -> suspension);
            if (callback.isEmpty()) {
                // The executor's own COMMIT would not see a mark that the last flush has set.
                requireCommittable();
                PendingEvents.reset();
                suspensions.onRowReleased();
                if (CommitCallbacks.isJpa(manager)) {
                    HibernateSession.clear(manager);
                }
            }
            return callback;
        }

        @Override
        public void commit() throws SQLException {
            suspensions.onEnd();
            // Registered now, so that it runs after the application's callbacks.
            TransactionSynchronizationManager.registerSynchronization(new CommitListener());
            try {
                commitAsHandler();
            } catch (RuntimeException e) {
                if (!committed) {
                    throw e;
                }
                // The exception's message may contain payload values.
                LOG.log(
                        System.Logger.Level.WARNING,
                        "An after-commit callback threw {0} and is not retried",
                        e.getClass().getName());
            }
            if (!committed) {
                throw new UnexpectedRollbackException(
                        "The handler's transaction was marked rollback-only and rolled back");
            }
            Commits.requireConfirmed(warnings);
        }

        /** Gives the handler's origin to the rows that the commit's callbacks and flush write. */
        private void commitAsHandler() {
            if (handled == null) {
                manager.commit(status);
                return;
            }
            try {
                RunningCommand.within(handled, () -> {
                    manager.commit(status);
                    return status;
                });
            } catch (Exception e) {
                ReflectionUtils.rethrowRuntimeException(e);
            }
        }

        @Override
        public void close() {
            try {
                rollBackIfOpen();
            } finally {
                resume.run();
                resume = () -> {};
            }
        }

        private void rollBackIfOpen() {
            if (!status.isCompleted()) {
                try {
                    evictIfDemoted();
                } finally {
                    manager.rollback(status);
                }
            }
        }

        /** After a switchover, pooled connections still reach the old primary. The driver knows these values without a query. */
        private void evictIfDemoted() {
            try {
                PGConnection driver = connection.unwrap(PGConnection.class);
                if ("on".equals(driver.getParameterStatus("in_hot_standby"))
                        || "on".equals(driver.getParameterStatus("default_transaction_read_only"))) {
                    HikariPools.evictAll(dataSource);
                }
            } catch (SQLException closed) {
                // The pool replaces broken connections by itself.
            }
        }

        /** The driver knows this without a query, unless a wrapper hides it. */
        private boolean mayBeAborted() {
            try {
                return connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED;
            } catch (SQLException hidden) {
                return true;
            }
        }

        private final class CommitListener implements TransactionSynchronization {
            /** Fails if a callback swallowed an SQL error, after which PostgreSQL would silently turn COMMIT into ROLLBACK. */
            @Override
            public void beforeCommit(boolean readOnly) {
                if (mayBeAborted()) {
                    new JdbcTemplate(dataSource).execute("SELECT 1");
                }
            }

            @Override
            public void afterCompletion(int outcome) {
                committed = outcome == STATUS_COMMITTED;
                // Spring returns the connection next, and its pool clears them.
                warnings = Commits.warningsIfOpen(connection);
            }
        }
    }
}
