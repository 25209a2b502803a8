package io.tailrace.spring.test;

import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.testing.OrmSession;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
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

/** Gives access to the connection and entity managers of the current test transaction. Serves one test at a time. */
final class TestSession implements OrmSession {
    private static final boolean JPA_PRESENT =
            ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder", TestSession.class.getClassLoader());

    private final DataSource dataSource;
    private final PlatformTransactionManager manager;
    private final Runnable afterTest;

    /** The watchdog's thread also uses the connection, to cancel a statement. */
    private volatile @Nullable Connection current;

    private boolean markedBeforeRun;

    TestSession(DataSource dataSource, PlatformTransactionManager manager, Runnable afterTest) {
        this.dataSource = dataSource;
        this.manager = manager;
        this.afterTest = afterTest;
    }

    /** Returns a connection that delegates to the transaction of whichever test is running. */
    Connection connection() {
        return (Connection) Proxy.newProxyInstance(
                TestSession.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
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
                    afterTest.run();
                }
            });
            current = connection;
        }
        return connection;
    }

    @Override
    public void flush() {
        TransactionStatus status = status();
        if (RunningCommand.current().isPresent() && !markedBeforeRun && status.isRollbackOnly()) {
            throw new UnexpectedRollbackException("The handler's transaction is marked rollback-only. "
                    + "Do not catch exceptions from @Transactional methods, or list them in noRollbackFor.");
        }
        status.flush();
    }

    @Override
    public void clear() {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (JPA_PRESENT && resource instanceof EntityManagerHolder entities) {
                entities.getEntityManager().clear();
            }
        }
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
