package io.tailrace.spring;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;

/**
 * Looks the transaction manager up at its first use, so that an entity listener can inject the template. JPA's manager
 * exists only after the listeners. Thread-safe.
 */
final class LateTransactionManager implements PlatformTransactionManager {
    private final Supplier<TailraceDatabase> database;
    private volatile @Nullable PlatformTransactionManager found;

    LateTransactionManager(Supplier<TailraceDatabase> database) {
        this.database = database;
    }

    @Override
    public TransactionStatus getTransaction(@Nullable TransactionDefinition definition) {
        return manager().getTransaction(definition);
    }

    @Override
    public void commit(TransactionStatus status) {
        manager().commit(status);
    }

    @Override
    public void rollback(TransactionStatus status) {
        manager().rollback(status);
    }

    private PlatformTransactionManager manager() {
        PlatformTransactionManager manager = found;
        if (manager == null) {
            manager = database.get().transactionManager();
            TransactionEnds.watch(manager);
            found = manager;
        }
        return manager;
    }
}
