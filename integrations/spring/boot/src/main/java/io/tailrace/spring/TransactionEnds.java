package io.tailrace.spring;

import io.tailrace.spring.events.PendingEvents;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Knows whether the transaction of a thread's connection has ended. Spring does not tell: during the callbacks after a
 * commit or rollback the connection stays bound, and a {@code @Transactional} method even joins its ended transaction.
 * Thread-safe.
 */
final class TransactionEnds implements TransactionExecutionListener {
    private static final TransactionEnds LISTENER = new TransactionEnds();

    private enum Phase {
        OPEN,
        COMMITTING,
        ENDED
    }

    /** By connection holder, of which REQUIRES_NEW gets its own. Weak, because no callback is sure to be the last. */
    private static final ThreadLocal<Map<Object, Phase>> PHASES = ThreadLocal.withInitial(WeakHashMap::new);

    private TransactionEnds() {}

    /** Follows the transactions of a manager, also those that have begun. Ignores one that takes no listeners. */
    static synchronized void watch(@Nullable Object manager) {
        if (manager instanceof Advised) {
            watch(AopProxyUtils.getSingletonTarget(manager));
        } else if (manager instanceof ConfigurableTransactionManager configurable
                && !configurable.getTransactionExecutionListeners().contains(LISTENER)) {
            // The manager's collection may be immutable, or in use by another thread.
            var listeners = new CopyOnWriteArrayList<>(configurable.getTransactionExecutionListeners());
            listeners.add(LISTENER);
            configurable.setTransactionExecutionListeners(listeners);
        }
    }

    /** Whether {@link #beforeCommit} is still to come. False for the transaction of a manager that is not watched. */
    static boolean isOpen(Object connectionHolder) {
        return PHASES.get().get(connectionHolder) == Phase.OPEN;
    }

    static boolean hasEnded(Object connectionHolder, OrmCallback callback) {
        Phase phase = PHASES.get().get(connectionHolder);
        return phase == Phase.ENDED || (phase == Phase.COMMITTING && callback == OrmCallback.AFTER_TRANSACTION);
    }

    /** A holder that the application has bound itself serves several transactions. */
    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        holderOf(transaction).ifPresent(holder -> PHASES.get().put(holder, Phase.OPEN));
    }

    /** The ORM's last flush is still to come and may write, and this listener's {@code afterCommit} would be too late. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
        if (transaction.isNewTransaction()) {
            writePendingEvents();
        }
        holderOf(transaction).ifPresent(holder -> {
            PHASES.get().put(holder, Phase.COMMITTING);
            if (TransactionSynchronizationManager.isSynchronizationActive()) {
                TransactionSynchronizationManager.registerSynchronization(new FirstCallback(holder));
            }
        });
    }

    /** Only here have all listeners of the phase BEFORE_COMMIT had their turn to forward an event. */
    private static void writePendingEvents() {
        try {
            PendingEvents.write();
        } catch (TransactionException e) {
            // Spring would take this type for a failure of the commit itself, and not roll back.
            throw new IllegalStateException("The transaction's application events cannot be written", e);
        }
    }

    @Override
    public void beforeRollback(TransactionExecution transaction) {
        holderOf(transaction).ifPresent(holder -> PHASES.get().put(holder, Phase.ENDED));
    }

    /** Empty for a savepoint, and for a transaction without a JDBC connection. */
    private static Optional<Object> holderOf(TransactionExecution transaction) {
        return transaction.isNewTransaction()
                        && transaction instanceof DefaultTransactionStatus status
                        && status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
                        && jdbc.hasConnectionHolder()
                ? Optional.of(jdbc.getConnectionHolder())
                : Optional.empty();
    }

    private record FirstCallback(Object holder) implements TransactionSynchronization, PriorityOrdered {
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void afterCommit() {
            PHASES.get().put(holder, Phase.ENDED);
        }

        /** A commit that fails calls only this. */
        @Override
        public void afterCompletion(int status) {
            PHASES.get().put(holder, Phase.ENDED);
        }
    }

    /** Watches every manager bean, because several may share the data source, and the template may be created late. */
    static final class ManagerBeans implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (bean instanceof ConfigurableTransactionManager) {
                watch(bean);
            }
            return bean;
        }
    }
}
