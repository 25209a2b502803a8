package io.tailrace.spring;

import io.tailrace.spring.events.PendingEvents;
import java.util.Optional;
import java.util.Set;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Finds what waits for the end of the thread's transaction. Such a callback must see its own row's context, and run
 * with the commit. Whatever this class cannot inspect counts as a callback. Stateless.
 */
final class CommitCallbacks {
    /** Their subclasses do not count, because those may do more at a commit. */
    private static final Set<Class<?>> JDBC_MANAGERS =
            Set.of(DataSourceTransactionManager.class, JdbcTransactionManager.class);

    /** By name, because JPA is optional. */
    private static final String JPA_MANAGER = "org.springframework.orm.jpa.JpaTransactionManager";

    private CommitCallbacks() {}

    /** Describes the first callback, for the log. Empty only if there is certainly none. */
    static Optional<String> find(PlatformTransactionManager manager) {
        boolean isJpa = isJpa(manager);
        if (!isJpa && !JDBC_MANAGERS.contains(manager.getClass())) {
            return Optional.of("Tailrace does not know what the transaction manager "
                    + manager.getClass().getName() + " does at a commit");
        }
        for (Object listener : ((ConfigurableTransactionManager) manager).getTransactionExecutionListeners()) {
            if (!(listener instanceof TransactionEnds)) {
                return waiting("the TransactionExecutionListener", listener);
            }
        }
        // Its methods say nothing about a synchronization: a listener of the phase AFTER_COMMIT runs in
        // afterCompletion.
        for (TransactionSynchronization callback : TransactionSynchronizationManager.getSynchronizations()) {
            if (!(callback instanceof PendingEvents || callback instanceof SuspensionGuard)) {
                return callback.getClass().getName().startsWith("org.springframework.transaction.event.")
                        ? Optional.of("a @TransactionalEventListener waits for the commit")
                        : waiting("the TransactionSynchronization", callback);
            }
        }
        return isJpa ? HibernateSession.findCallback(manager) : Optional.empty();
    }

    static boolean isJpa(PlatformTransactionManager manager) {
        return manager.getClass().getName().equals(JPA_MANAGER);
    }

    static Optional<String> waiting(String kind, Object callback) {
        return Optional.of(kind + " " + callback.getClass().getName() + " waits for the commit");
    }
}
