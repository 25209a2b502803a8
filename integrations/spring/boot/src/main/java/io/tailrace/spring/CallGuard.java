package io.tailrace.spring;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps the advice of one method from repeating its writes in the row's transaction, and a cache from skipping them. It
 * watches from both ends of the chain of advice, so it needs to know no library of retries. Thread-safe.
 *
 * <p>A call may be repeated while the transaction holds nothing of it. Otherwise the run ends as that call did, because a
 * savepoint cannot undo what an ORM or a callback keeps in memory.
 */
final class CallGuard {
    private static final System.Logger LOG = System.getLogger(CallGuard.class.getName());

    private static final String COUNT_IDS =
            "SELECT count(*) FROM pg_catalog.pg_locks WHERE pid = pg_catalog.pg_backend_pid() AND locktype = 'transactionid'";

    @SuppressWarnings("ThreadLocalUsage") // A handler may pass through two guards, which live as long as it does.
    private final ThreadLocal<@Nullable Calls> running = new ThreadLocal<>();

    private final Set<String> warnings = ConcurrentHashMap.newKeySet();
    private final AdvisedMethod method;
    private final @Nullable PlatformTransactionManager manager;

    /** Without a manager, the guard cannot see buffered writes, and allows no repetition. */
    CallGuard(AdvisedMethod method, @Nullable PlatformTransactionManager manager) {
        this.method = method;
        this.manager = manager;
    }

    MethodInterceptor outermost() {
        return call -> {
            Calls earlier = running.get();
            var calls = new Calls(
                    RunningCommand.current().map(CommandContext::connection).orElse(null));
            running.set(calls);
            try {
                return calls.callAdvice(call);
            } finally {
                running.set(earlier);
            }
        };
    }

    MethodInterceptor innermost() {
        return call -> {
            Calls calls = running.get();
            if (calls != null) {
                return calls.callMethod(call);
            }
            warnOnce(
                    "its advice calls it on another thread, so its writes do not commit with its row; remove that advice");
            return call.proceed();
        };
    }

    /** Calls the method also after a hit, which may stem from another row or from a run that was rolled back. */
    MethodInterceptor withoutHits(MethodInterceptor cache) {
        return call -> {
            Calls calls = running.get();
            int before = calls == null ? 0 : calls.count;
            Object result = cache.invoke(((ProxyMethodInvocation) call).invocableClone());
            return calls == null || calls.count > before ? result : call.proceed();
        };
    }

    private void warnOnce(String problem) {
        if (warnings.add(problem)) {
            LOG.log(System.Logger.Level.WARNING, method + ": " + problem);
        }
    }

    /** The calls of the method in one run. */
    private final class Calls {
        private final @Nullable Connection connection;
        private final int callbacks = countCallbacks();
        private @Nullable Savepoint start;
        private int count;
        private boolean isOver;
        private @Nullable Object returned;
        private @Nullable Throwable thrown;

        /** The connection is null if a test calls the handler outside a run. */
        Calls(@Nullable Connection connection) {
            this.connection = connection;
        }

        @Nullable
        Object callAdvice(MethodInvocation call) throws Throwable {
            // The executor releases this savepoint with its own.
            start = connection == null ? null : connection.setSavepoint();
            try {
                Object result = call.proceed();
                if (!isOver) {
                    return result;
                }
            } catch (Exception e) {
                if (!isOver || thrown == null) {
                    throw e;
                }
            }
            if (thrown != null) {
                throw thrown;
            }
            return returned;
        }

        @Nullable
        Object callMethod(MethodInvocation call) throws Throwable {
            if (count++ > 0 && (isOver || !isUntouched())) {
                isOver = true;
                warnOnce(
                        "its advice may not repeat a call that has changed the row's transaction, so the row's own policy"
                                + " retries it; replace that advice with retry = @Retry, or with a policy in the configuration");
                // An exception would make the advice wait again, and then recover from a failure that is not final.
                return call.getMethod().getReturnType() == Result.class ? Result.success() : null;
            }
            try {
                thrown = null;
                returned = call.proceed();
                return returned;
            } catch (Throwable e) {
                thrown = e;
                throw e;
            }
        }

        /** PostgreSQL gives a savepoint a transaction id at its first write, and locks that id until the release. */
        private boolean isUntouched() {
            if (manager == null || connection == null) {
                return false;
            }
            try {
                TransactionStatus status = manager.getTransaction(
                        new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY));
                if (status.isRollbackOnly() || countCallbacks() != callbacks) {
                    return false;
                }
                status.flush();
                long ids = countIds(connection);
                connection.releaseSavepoint(start);
                start = connection.setSavepoint();
                return countIds(connection) == ids;
            } catch (SQLException | RuntimeException aborted) {
                return false;
            }
        }
    }

    private static long countIds(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(COUNT_IDS)) {
            row.next();
            return row.getLong(1);
        }
    }

    private static int countCallbacks() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                ? TransactionSynchronizationManager.getSynchronizations().size()
                : 0;
    }
}
