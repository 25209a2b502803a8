package io.tailrace.spring;

import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.executor.run.AnswerRows;
import io.tailrace.postgres.WriteWatch;
import io.tailrace.spring.events.PendingEvents;
import java.sql.SQLException;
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
 * <p>A failed call may be repeated while the transaction holds nothing of it. Otherwise the run ends as that call did,
 * because a savepoint cannot undo what an ORM or a callback keeps in memory. A call after a success is no retry: advice may
 * call the method for each tenant.
 */
final class CallGuard {
    private static final System.Logger LOG = System.getLogger(CallGuard.class.getName());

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
            CommandContext row = RunningCommand.current().orElse(null);
            var calls = new Calls(row == null || manager == null ? null : new WriteWatch(row.connection()));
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

    /** Follows each advice of an external handler. A call that the advice repeats must not leave its answer twice. */
    static MethodInterceptor withoutFailedAnswers() {
        return call -> {
            Runnable takeBack = AnswerRows.savepoint();
            boolean succeeded = false;
            try {
                Object result = call.proceed();
                succeeded = !(result instanceof Result returned) || isSuccess(returned);
                return result;
            } finally {
                if (!succeeded) {
                    takeBack.run();
                }
            }
        };
    }

    /** Follows each advice, and sees the failures that it might retry, also those of the advice further in. */
    MethodInterceptor between() {
        return call -> {
            boolean succeeded = false;
            try {
                Object result = call.proceed();
                succeeded = !(result instanceof Result returned) || isSuccess(returned);
                return result;
            } finally {
                Calls calls = running.get();
                if (calls != null && !succeeded) {
                    calls.hasFailed = true;
                }
            }
        };
    }

    private static boolean isSuccess(Result result) {
        return switch (result) {
            case Result.Success _ -> true;
            case Result.Failure _, Result.Unavailable _, Result.Snooze _ -> false;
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
        private final @Nullable WriteWatch writes;
        private final int callbacks = countCallbacks();
        private int count;
        private boolean hasFailed;
        private boolean isOver;
        private @Nullable Object returned;
        private @Nullable Throwable thrown;

        Calls(@Nullable WriteWatch writes) {
            this.writes = writes;
        }

        @Nullable
        Object callAdvice(MethodInvocation call) throws Throwable {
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
            if (count++ > 0 && hasFailed && (isOver || !isUntouched())) {
                isOver = true;
                warnOnce(
                        "its advice may not repeat a call that has changed the row's transaction, so the row's own policy"
                                + " retries it; replace that advice with retry = @Retry, or with a policy in the configuration");
                // An exception would make the advice wait again, and then recover from a failure that is not final.
                return call.getMethod().getReturnType() == Result.class ? Result.success() : null;
            }
            try {
                hasFailed = false;
                thrown = null;
                returned = call.proceed();
                return returned;
            } catch (Throwable e) {
                thrown = e;
                throw e;
            }
        }

        private boolean isUntouched() {
            if (manager == null || writes == null) {
                return false;
            }
            try {
                TransactionStatus status = manager.getTransaction(
                        new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_MANDATORY));
                if (status.isRollbackOnly() || countCallbacks() != callbacks) {
                    return false;
                }
                status.flush();
                PendingEvents.write();
                return !writes.hasWritten();
            } catch (SQLException | RuntimeException aborted) {
                return false;
            }
        }
    }

    private static int countCallbacks() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                ? TransactionSynchronizationManager.getSynchronizations().size()
                : 0;
    }
}
