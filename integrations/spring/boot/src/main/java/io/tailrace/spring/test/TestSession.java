package io.tailrace.spring.test;

import io.tailrace.contract.record.Origin;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.spring.TailraceDatabase;
import io.tailrace.spring.TenantHolder;
import io.tailrace.spring.events.PendingEvents;
import io.tailrace.testing.OrmSession;
import io.tailrace.testing.Run;
import io.tailrace.testing.TestTransactions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Gives access to the connection and entity managers of the current test transaction. If the test has none, each step
 * gets its own, which commits. Serves one test at a time.
 */
final class TestSession implements OrmSession, TestTransactions {
    private static final boolean JPA_PRESENT =
            ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder", TestSession.class.getClassLoader());

    private final DataSource dataSource;
    private final PlatformTransactionManager manager;
    private final @Nullable TenantHolder tenants;
    private final Runnable afterTest;

    /** The watchdog's thread also uses the connection, to cancel a statement. */
    private volatile @Nullable Connection current;

    private boolean markedBeforeRun;
    private boolean inTest;
    private @Nullable String wrongTenant;

    TestSession(TailraceDatabase database, @Nullable TenantHolder tenants, Runnable afterTest) {
        this.dataSource = database.dataSource();
        this.manager = database.transactionManager();
        this.tenants = tenants;
        this.afterTest = afterTest;
    }

    /** Returns a connection that delegates to the transaction of whichever test is running. */
    Connection connection() {
        return (Connection) Proxy.newProxyInstance(
                TestSession.class.getClassLoader(), new Class<?>[] {Connection.class}, (_, method, arguments) -> {
                    try {
                        return method.invoke(target(), arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    private Connection target() {
        Connection connection = current;
        if (connection == null) {
            connection = holder().getConnection();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    current = null;
                    // A test may commit several transactions on one clock.
                    if (!inTest || status != STATUS_COMMITTED) {
                        afterTest.run();
                    }
                }
            });
            current = connection;
        }
        return connection;
    }

    void beginTest() {
        inTest = true;
    }

    void endTest() {
        inTest = false;
        afterTest.run();
    }

    private boolean hasTransaction() {
        return current != null || TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** Bypasses the transaction manager, which may need a tenant. */
    @Override
    public <T> T access(Step<T> step) throws SQLException {
        if (hasTransaction()) {
            return step.run();
        }
        try (Connection connection = dataSource.getConnection()) {
            boolean autoCommit = connection.getAutoCommit();
            connection.setAutoCommit(false);
            current = connection;
            try {
                T result = step.run();
                connection.commit();
                return result;
            } finally {
                current = null;
                connection.rollback();
                connection.setAutoCommit(autoCommit);
            }
        }
    }

    @Override
    public Optional<Run> handle(Origin origin, Step<Optional<Run>> step) throws SQLException {
        if (hasTransaction()) {
            return requireRightTenant(step);
        }
        if (tenants == null) {
            return handleAndCommit(step);
        }
        String earlier = tenants.get();
        try {
            tenants.set(origin.tenantId());
            return handleAndCommit(step);
        } finally {
            tenants.set(earlier);
        }
    }

    private Optional<Run> handleAndCommit(Step<Optional<Run>> step) throws SQLException {
        TransactionStatus status = manager.getTransaction(null);
        try {
            Connection connection = holder().getConnection();
            current = connection;
            Optional<Run> run = requireRightTenant(step);
            if (run.isPresent() && run.get().outcome() == Run.Outcome.COMPLETED) {
                manager.commit(status);
            } else {
                // Only the record of the failure is left. To Spring and the handler's callbacks, this is a rollback.
                connection.commit();
            }
            return run;
        } finally {
            current = null;
            if (!status.isCompleted()) {
                manager.rollback(status);
            }
        }
    }

    /** Fails the test itself, because a test that does not look at its runs would miss a failed one. */
    private Optional<Run> requireRightTenant(Step<Optional<Run>> step) throws SQLException {
        wrongTenant = null;
        Optional<Run> run = step.run();
        if (wrongTenant != null) {
            throw new IllegalStateException(wrongTenant
                    + " Annotate the test with @Transactional(propagation = NOT_SUPPORTED), so that each handler gets its own transaction"
                    + (tenants == null ? ", and declare a TenantHolder bean" : "")
                    + ". For a single tenant, you can instead set it in a @BeforeTransaction method.");
        }
        return run;
    }

    @Override
    public void beforeHandler() {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (JPA_PRESENT && resource instanceof EntityManagerHolder entities) {
                wrongTenant = SessionTenant.mismatch(entities.getEntityManager().getDelegate())
                        .orElse(null);
                if (wrongTenant != null) {
                    throw new IllegalStateException(wrongTenant);
                }
            }
        }
    }

    /** A test may list rows after an expected exception, which a second flush would throw again. */
    @Override
    public void flushBeforeListing() {
        if (TransactionSynchronizationManager.isActualTransactionActive()
                && !status().isRollbackOnly()
                && !PendingEvents.hasFailed()) {
            status().flush();
            PendingEvents.write();
        }
    }

    @Override
    public void flush() {
        TransactionStatus status = status();
        if (RunningCommand.current().isPresent() && !markedBeforeRun && status.isRollbackOnly()) {
            throw new UnexpectedRollbackException("The handler's transaction is marked rollback-only. "
                    + "Do not catch exceptions from @Transactional methods, or list them in noRollbackFor.");
        }
        status.flush();
        PendingEvents.write();
    }

    @Override
    public void clear() {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (JPA_PRESENT && resource instanceof EntityManagerHolder entities) {
                entities.getEntityManager().clear();
            }
        }
        PendingEvents.forget();
        holder().resetRollbackOnly();
        markedBeforeRun = status().isRollbackOnly();
    }

    private TransactionStatus status() {
        return manager.getTransaction(new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY));
    }

    private ConnectionHolder holder() {
        if (TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder holder) {
            return holder;
        }
        throw new IllegalStateException(
                "TailraceTesting needs the test's transaction. Call it from a @Transactional test, on the test's thread.");
    }
}
