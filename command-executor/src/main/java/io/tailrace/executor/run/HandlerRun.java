package io.tailrace.executor.run;

import io.tailrace.contract.OneLine;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.GuardedConnection;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Invokes an application's handler and captures its result or exception. The call is wrapped, outermost first, in the
 * logging context, the role check, the payload check, the timeout and the application's interceptors. Immutable.
 */
public final class HandlerRun {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerRun.class);

    private final RunGuard guard;
    private final List<CommandInterceptor> interceptors;
    private final RunContext.Shared shared;
    private final Duration timeout;
    private final BiConsumer<String, Duration> durations;

    /** @param durations receives the row's name and the duration of each run */
    public HandlerRun(
            RunGuard guard,
            SourceConfig source,
            OutboxMode outboxMode,
            Duration timeout,
            Handling handling,
            BiConsumer<String, Duration> durations) {

        this.guard = guard;
        this.interceptors = handling.interceptors();
        this.shared = new RunContext.Shared(
                source, outboxMode, handling.channel(), new PayloadReader(handling.upcasters(), handling.mapper()));
        this.timeout = timeout;
        this.durations = durations;
    }

    /** Runs a handler in the claim's transaction. */
    Ending call(CommandHandler handler, Connection connection, Claim claim) {
        GuardedConnection guarded = new GuardedConnection(connection);
        Call call = new Call(handler, RunContext.of(claim, guarded.handed(), handler, shared), interceptors);
        try {
            return call.run(() -> guard.watch(connection, timeout, claim.id(), claim.name()));
        } finally {
            guarded.end();
        }
    }

    /** Runs a handler without a connection and renews its lease. Interceptors are left out, since they may need the transaction. */
    Ending callOutside(ExternalHandler handler, Claim claim, Lease lease) {
        Call call = new Call(handler, RunContext.of(claim, null, handler, shared), List.of());
        Duration limit = timeoutOf(handler);
        Future<?> renewal = guard.beside(lease.beat(), lease::renewWhenDue);
        try {
            Ending ending = call.run(() -> lease.guards(guard.watch(null, limit, claim.id(), claim.name())));
            // A returned result counts even if the run was interrupted, because the external effect has happened.
            return ending.result() == null ? ending : new Ending(ending.result(), null, RunGuard.Ended.NOT, false);
        } finally {
            renewal.cancel(false);
        }
    }

    Duration timeoutOf(ExternalHandler handler) {
        return handler.timeout().orElse(timeout);
    }

    static Result requireResult(Object owner, @Nullable Result result) {
        if (result == null) {
            throw new IllegalStateException(owner.getClass().getName() + " returned null; it must return a Result");
        }
        return result;
    }

    /** One call, on the handler's thread. */
    private final class Call {

        private final CommandHandler handler;
        private final RunContext context;
        private final List<CommandInterceptor> chain;
        private RunGuard.Ended ended = RunGuard.Ended.NOT;
        private boolean begun;
        private boolean interrupted;

        Call(CommandHandler handler, RunContext context, List<CommandInterceptor> chain) {
            this.handler = handler;
            this.context = context;
            this.chain = chain;
        }

        Ending run(Supplier<RunGuard.Watched> startTimeout) {
            Result result = null;
            Throwable thrown = null;
            // The thread may be an application's, and serves other rows later: no MDC entry leaks in or out.
            Map<String, String> callers = MDC.getCopyOfContextMap();
            try {
                fillMdc(context);
                LOG.debug("Handler started");
                result = RunningCommand.within(context, () -> {
                    Optional<String> problem = check();
                    return problem.isPresent() ? Result.rejected(problem.get()) : timed(startTimeout.get());
                });
                LOG.debug("Handler returned: {}", result.getClass().getSimpleName());
            } catch (Throwable any) {
                // An Error too: one row must not end the worker's thread.
                thrown = any;
            } finally {
                MDC.clear();
                if (callers != null) {
                    MDC.setContextMap(callers);
                }
            }
            return new Ending(result, thrown, ended, begun, interrupted && ended == RunGuard.Ended.NOT);
        }

        /** The reason to reject the row without running its handler. */
        private Optional<String> check() throws PayloadUnreadable {
            Set<String> roles = handler.roles();
            if (!roles.isEmpty() && Collections.disjoint(roles, context.roles())) {
                return Optional.of("the handler needs one of the roles " + String.join(", ", new TreeSet<>(roles))
                        + ", but the user who " + (context instanceof EventContext ? "published" : "scheduled")
                        + " the row has none of them");
            }
            return handler instanceof PayloadHandler<?> typed ? checkPayload(typed) : Optional.empty();
        }

        private <P> Optional<String> checkPayload(PayloadHandler<P> typed) throws PayloadUnreadable {
            return typed.problemIn(context.payloadAs(typed.payloadType()));
        }

        private Result timed(RunGuard.Watched watched) throws Exception {
            long start = System.nanoTime();
            begun = true;
            try {
                return proceed(0);
            } catch (InterruptedException e) {
                interrupted = true;
                throw e;
            } finally {
                ended = watched.finish();
                interrupted |= watched.isInterruptedByOthers();
                durations.accept(context.name(), Duration.ofNanos(System.nanoTime() - start));
            }
        }

        private Result proceed(int index) throws Exception {
            if (index == chain.size()) {
                return requireResult(handler, handler.handle(context));
            }
            CommandInterceptor interceptor = chain.get(index);
            return requireResult(interceptor, interceptor.around(context, () -> proceed(index + 1)));
        }
    }

    private static void fillMdc(RunContext context) {
        MDC.clear();
        putMdc("rowId", context.id().toString());
        putMdc("name", context.name());
        putMdc("key", context.orderingKey().orElse(null));
        putMdc("attempt", Integer.toString(context.attempt()));
        putMdc("tenant", context.origin().tenantId());
        putMdc("user", context.origin().userId());
        putMdc("correlationId", context.origin().correlationId());
        putMdc("traceparent", context.origin().traceparent());
    }

    private static void putMdc(String key, @Nullable String value) {
        if (value != null) {
            MDC.put(key, OneLine.whole(value));
        }
    }
}
