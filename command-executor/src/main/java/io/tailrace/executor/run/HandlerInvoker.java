package io.tailrace.executor.run;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.GuardedConnection;
import io.tailrace.executor.claim.ManagedConnection;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.CommandInterceptor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.PayloadHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.RunningCommand;
import java.sql.Connection;
import java.sql.SQLException;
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
public final class HandlerInvoker {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerInvoker.class);

    private final HandlerWatchdog watchdog;
    private final List<CommandInterceptor> interceptors;
    private final HandlerContext.ChannelSettings shared;
    private final Duration timeout;
    private final BiConsumer<String, Duration> durations;

    /** @param durations receives the row's name and the duration of each run */
    public HandlerInvoker(
            HandlerWatchdog watchdog,
            SourceConfig source,
            OutboxMode outboxMode,
            Duration timeout,
            ChannelHandlers channelHandlers,
            BiConsumer<String, Duration> durations) {

        this.watchdog = watchdog;
        this.interceptors = channelHandlers.interceptors();
        this.shared = new HandlerContext.ChannelSettings(
                source,
                outboxMode,
                channelHandlers.channel(),
                new PayloadReader(channelHandlers.upcasters(), channelHandlers.codec()));
        this.timeout = timeout;
        this.durations = durations;
    }

    /** Runs a handler in the claim's transaction. */
    HandlerOutcome call(CommandHandler handler, Connection connection, Claim claim) {
        return call(handler, connection, claim, timeout);
    }

    /** @param limit applies if it is shorter than the handler timeout */
    HandlerOutcome call(CommandHandler handler, Connection connection, Claim claim, Duration limit) {
        Duration shorter = limit.compareTo(timeout) < 0 ? limit : timeout;
        GuardedConnection guarded = new GuardedConnection(connection);
        Invocation call = new Invocation(
                handler, HandlerContext.of(claim, guarded.handlerConnection(), handler, shared), connection);
        try {
            return call.run(() -> watchdog.watch(connection, shorter, claim.id(), claim.name()));
        } finally {
            guarded.invalidate();
        }
    }

    /** Runs a handler without a connection and renews its lease. Interceptors are left out, since they may need the transaction. */
    HandlerOutcome callExternal(ExternalHandler handler, Claim claim, ExternalLease lease) {
        Invocation call = new Invocation(handler, HandlerContext.of(claim, null, handler, shared), null);
        Duration limit = timeoutOf(handler);
        Future<?> renewal = watchdog.scheduleRenewal(lease.checkInterval(), lease::renewWhenDue);
        try {
            HandlerOutcome outcome =
                    call.run(() -> lease.attach(watchdog.watch(null, limit, claim.id(), claim.name())));
            // A returned result counts even if the run was interrupted, because the external effect has happened.
            return outcome.result() == null
                    ? outcome
                    : new HandlerOutcome(outcome.result(), null, HandlerWatchdog.AbortReason.NONE, false);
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
    private final class Invocation {

        private final CommandHandler handler;
        private final HandlerContext context;
        private final @Nullable Connection connection;
        private HandlerWatchdog.AbortReason abortReason = HandlerWatchdog.AbortReason.NONE;
        private boolean started;
        private boolean interrupted;

        Invocation(CommandHandler handler, HandlerContext context, @Nullable Connection connection) {
            this.handler = handler;
            this.context = context;
            this.connection = connection;
        }

        HandlerOutcome run(Supplier<HandlerWatchdog.WatchedRun> startTimeout) {
            Result result = null;
            Throwable thrown = null;
            // The thread may be an application's, and serves other rows later: no MDC entry leaks in or out.
            Map<String, String> callerMdc = MDC.getCopyOfContextMap();
            try {
                fillMdc(context);
                LOG.debug("Handler started");
                result = RunningCommand.within(context, () -> {
                    Optional<String> problem = findRejection();
                    return problem.isPresent() ? Result.rejected(problem.get()) : runWithTimeout(startTimeout.get());
                });
                LOG.debug("Handler returned: {}", result.getClass().getSimpleName());
            } catch (Throwable e) {
                // An Error too: one row must not end the worker's thread.
                thrown = e;
            } finally {
                MDC.clear();
                if (callerMdc != null) {
                    MDC.setContextMap(callerMdc);
                }
            }
            return new HandlerOutcome(
                    result,
                    thrown,
                    abortReason,
                    started,
                    interrupted && abortReason == HandlerWatchdog.AbortReason.NONE);
        }

        /** The reason to reject the row without running its handler. */
        private Optional<String> findRejection() throws PayloadUnreadable {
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

        private Result runWithTimeout(HandlerWatchdog.WatchedRun watched) throws Exception {
            long start = System.nanoTime();
            started = true;
            try {
                return proceed(0);
            } catch (InterruptedException e) {
                interrupted = true;
                throw e;
            } finally {
                abortReason = watched.finish();
                interrupted |= watched.isInterruptedExternally();
                durations.accept(context.name(), Duration.ofNanos(System.nanoTime() - start));
            }
        }

        private Result proceed(int index) throws Exception {
            if (connection == null || index == interceptors.size()) {
                return flushed(requireResult(handler, handler.handle(context)));
            }
            CommandInterceptor interceptor = interceptors.get(index);
            return flushed(requireResult(interceptor, interceptor.around(context, () -> proceed(index + 1))));
        }

        /** Buffered writes reach the database while the outer interceptors' context, such as a tenant, still applies. */
        private Result flushed(Result result) throws SQLException {
            if (connection != null && result instanceof Result.Success) {
                ManagedConnection.flush(connection);
            }
            return result;
        }
    }

    private static void fillMdc(HandlerContext context) {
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
            MDC.put(key, SafeText.singleLine(value));
        }
    }
}
